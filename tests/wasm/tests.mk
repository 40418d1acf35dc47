# Links the portable unit tests with the objects of wardpost.wasm. tools/test-wasm runs this.
include client/wasm/wasm.mk

tests := $(wildcard $(addprefix tests/unit/client/test_,device_*.c client_connection.c client_retry.c \
	$(patsubst %,agent_%.c,authenticity core lease lost order rollback time)))
support := $(call objects_of,tests/wasm/support.c tests/support/test.c tests/unit/client/agent_rig.c tests/unit/client/fake_host.c \
	tests/unit/client/rig_home.c $(src)/cmocka/src/cmocka.c)

test_flags := -O1 -w -I. -Itests/wasm/include -I$(src)/cmocka/include -DWP_BUG=0 -D_UINTPTR_T_DEFINED -include stdint.h -D_WASI_EMULATED_SIGNAL
$(out)/objects/tests/%: flags = $(test_flags) -std=gnu23 -DWP_VERSION='"$(version)"' -include tests/wasm/support.h
$(out)/objects/$(src)/cmocka/%: flags = $(test_flags) -DHAVE_SIGNAL_H -DHAVE_STRINGS_H -DHAVE_INTTYPES_H -DHAVE_STRUCT_TIMESPEC
$(support) $(call objects_of,$(tests)): tests/wasm/tests.mk | $(schema_code)

.PHONY: programs
programs: $(tests:%.c=$(out)/%.wasm)
	printf '%s\n' $^ >$(out)/tests/programs

$(out)/tests/%.wasm: $(out)/objects/tests/%.o $(support) $(filter-out %/exports.o,$(objects))
	mkdir -p $(@D)
	$(cc) $(link) -Wl,--strip-debug $^ -lwasi-emulated-signal -o $@

-include $(patsubst %.o,%.d,$(support) $(call objects_of,$(tests)))
