foreach(part text edit chat)
  wp_unit_test(test_person_${part} SOURCES unit/client/test_person_${part}.c LINK wp_person)
endforeach()
