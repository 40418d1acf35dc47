# Builds the device as WebAssembly. tools/build-wasm runs this from the repository's root, after it has fetched the
# libraries' sources.
out := build/wasm
src := $(out)/sources
gen := $(out)/generated
sodium := $(src)/libsodium/src/libsodium
# Clang calls this target's name deprecated, but Debian's wasi-libc is installed under it.
cc := $(shell command -v ccache) clang-22 --target=wasm32-wasi -Wno-deprecated

# The linker drops code that the device does not call, so the globs may match more than it needs. These files do not
# compile here; platform.c replaces the first two.
native := base/alloc.c base/assert.c base/ca_bundle.c base/log.c base/io.c base/names.c base/socket.c base/time_zone.c
own := $(filter-out $(native),$(wildcard base/*.c proto/*.c proto/crypto/*.c proto/page/*.c proto/mqtt/*.c client/core/*.c client/core/*/*.c client/core/*/*/*.c client/device/*.c \
	client/wasm/*.c $(addprefix client/mqtt/,connection*.c dialer.c profile.c retry.c)))
schemas := $(wildcard proto/*.proto)
schema_code := $(schemas:%.proto=$(gen)/%.pb-c.c)
libraries := $(gen)/sqlite/sqlite3.c $(wildcard $(src)/jansson/src/*.c) $(src)/protobuf-c/protobuf-c/protobuf-c.c \
	$(sort $(shell find $(sodium) -name '*.c'))
objects_of = $(patsubst %.c,$(out)/objects/%.o,$(1))
objects := $(call objects_of,$(libraries) $(schema_code) $(own))
headers := $(gen)/sqlite/sqlite3.c $(gen)/sodium/version.h $(gen)/jansson_config.h

# The store uses none of this SQL. SQLite's parser must be generated with the same options as its code is compiled with.
unused_sql := $(addprefix -DSQLITE_OMIT_,ALTERTABLE ANALYZE CTE EXPLAIN INTEGRITY_CHECK WINDOWFUNC)

# Every supported browser has these two extensions. With bulk memory, the TLS model applies to errno.
common := -mcpu=mvp -mbulk-memory -msign-ext -ftls-model=local-exec -D_GNU_SOURCE -MD -MP \
	$(addprefix -isystem ,$(gen) $(gen)/proto $(gen)/sodium $(gen)/sqlite $(sodium)/include $(src)/jansson/src $(src)/protobuf-c)
version := $(shell sed -n 's/^project(wardpost VERSION \([^ ]*\) .*)$$/\1/p' CMakeLists.txt)
flags = -Oz -std=gnu23 -I. -DWP_BUG=0 -DWP_VERSION='"$(version)"' -DCLOCK_BOOTTIME=CLOCK_MONOTONIC -Wall -Wextra -Wshadow -Wmissing-prototypes \
	-Werror=implicit-function-declaration
$(out)/objects/$(gen)/proto/%: flags = -Os
$(out)/objects/$(src)/protobuf-c/%: flags = -Os -w -DNDEBUG
$(out)/objects/$(src)/jansson/%: flags = -Os -w -DNDEBUG -DHAVE_STDINT_H
$(out)/objects/$(sodium)/%: flags = -O2 -w -fno-strict-aliasing -fno-strict-overflow -I$(sodium)/include/sodium -DCONFIGURED \
	-DNATIVE_LITTLE_ENDIAN -DHAVE_EXPLICIT_BZERO -D_WASI_EMULATED_SIGNAL
$(out)/objects/$(gen)/sqlite/%: flags = -Oz -w $(unused_sql) $(addprefix -DSQLITE_,OS_OTHER=1 THREADSAFE=0 TEMP_STORE=3 DQS=0 DEFAULT_MEMSTATUS=0 \
	MAX_MMAP_SIZE=0 $(addprefix OMIT_,DEPRECATED LOAD_EXTENSION SHARED_CACHE JSON UTF16 LOCALTIME DESERIALIZE TRACE \
	DATETIME_FUNCS AUTHORIZATION PROGRESS_CALLBACK DECLTYPE COMPILEOPTION_DIAGS INTROSPECTION_PRAGMAS))

# With the stack first, an overflow traps instead of overwriting data.
link := -Wl,--stack-first,-z,stack-size=1048576,--max-memory=536870912,--wrap=free

.DELETE_ON_ERROR:
.SECONDARY:

# Both are named, because make does not remake a missing secondary file for a target that is up to date.
.PHONY: all
all: $(out)/wardpost.wasm $(out)/licenses.txt

# The notices cover the libraries' sources, the headers that the compiler read, and the archives that the linker read.
$(out)/licenses.txt: $(out)/wardpost.wasm tools/notices.py
	{ printf '%s\n' $(src)/sqlite3 $(libraries); sed '\,^$(out)/,d; s/(.*//' $(out)/linked.txt; sed -n 's/:$$//p' $(objects:.o=.d); } >$(out)/inputs.txt
	tools/notices.py inputs <$(out)/inputs.txt >$@

$(out)/wardpost.wasm: $(objects)
	$(cc) -mexec-model=reactor $(link) -Wl,--strip-all,--trace $^ -o $@ >$(out)/linked.txt

$(out)/objects/%.o: %.c client/wasm/wasm.mk | $(headers)
	mkdir -p $(@D)
	$(cc) $(common) $(flags) -c $< -o $@

$(call objects_of,$(own)): | $(schema_code)

$(schema_code) $(schema_code:.c=.h) &: $(schemas)
	mkdir -p $(gen)/proto
	protoc-c --proto_path=proto --c_out=$(gen)/proto $^

# SQLite's own build makes the amalgamation, with a compiler for this machine and tclsh.
$(gen)/sqlite/sqlite3.c: client/wasm/wasm.mk
	rm -rf $(@D)
	mkdir -p $(@D)
	cd $(@D) && { CFLAGS=-O0 sh $(abspath $(src))/sqlite3/configure --disable-tcl && env -u MAKEFLAGS make OPTS='$(unused_sql)' sqlite3.c; } >make.log 2>&1 || \
		{ tail make.log; false; }

$(gen)/sodium/version.h: $(sodium)/../../builds/msvc/version.h
	mkdir -p $(@D)
	sed 's|"export.h"|<sodium/export.h>|' $< >$@

$(gen)/jansson_config.h: $(src)/jansson/src/jansson_config.h.in
	mkdir -p $(@D)
	touch $(@D)/jansson_private_config.h
	sed 's/@json_inline@/inline/; s/@json_have_long_long@/1/; s/@json_have_[a-z_]*@/0/' $< >$@

-include $(objects:.o=.d)
