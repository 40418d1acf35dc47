/* Included before every test that is compiled to WebAssembly. */
#ifndef WP_TESTS_WASM_SUPPORT_H
#define WP_TESTS_WASM_SUPPORT_H

char *mkdtemp(char *pattern); /* NOLINT(readability-redundant-declaration): only glibc declares it. */

#endif
