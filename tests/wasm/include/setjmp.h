/* WebAssembly has no longjmp. cmocka uses it to leave a failed test, which here ends the program instead. */
#ifndef WP_TESTS_WASM_SETJMP_H
#define WP_TESTS_WASM_SETJMP_H

typedef int jmp_buf[1];

#define setjmp(place) 0
#define longjmp(place, value) __builtin_trap()

#endif
