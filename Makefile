# The developer's commands. The work stands in tools/ (set-up, build, test, demo) and in CMake; this file names it.
.DEFAULT_GOAL := help
.PHONY: help setup build install demo demo-stop test check soak asan peers goals compare fuzz coverage format tidy fresh-machine clean

EFFORT ?= full
MINUTES ?= 10
RUNS ?= 1
ROUTERS ?= 1
PREFIX ?= /usr/local
DESTDIR ?=
PROGRAMS = wardpost-router wardpost-gateway wardpostctl wardpost wardpost-bench wardpost-check wardpost_shared manuals
SOURCES = $(shell git ls-files '*.c' '*.h')

help: ## this list
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-14s %s\n", $$1, $$2 }' Makefile

setup: ## install what is missing (Debian 12 and 13, as root or with sudo)
	@tools/setup develop

build: ## set up, then build the programs into build/release/bin
	@tools/setup build
	@tools/build release $(PROGRAMS)

install: build ## install below PREFIX=/usr/local (DESTDIR=DIR for a package): deploy/README.md
	@DESTDIR="$(DESTDIR)" cmake --install build/release --prefix "$(PREFIX)"

demo: build ## start a playground, send to someone who is offline, kill the router, see the message arrive (ROUTERS=3: kill a leader)
	@ROUTERS=$(ROUTERS) tools/demo

demo-stop: ## stop what `make demo` left running
	@tools/demo stop

test: ## everything that proves the product, some 11 minutes once built (EFFORT=ci: all of it under sanitizers too, never skips)
	@tools/setup $(if $(filter ci,$(EFFORT)),develop,test)
	@tools/test $(EFFORT)

check: ## the quick part: unit tests and layers, release build
	@tools/setup test
	@tools/test quick

soak: ## faults of every kind for a cluster under load, MINUTES=10 (tests/chaos); counts add up in build/soak/totals.json
	@tools/setup test
	@tools/build release
	@WP_BUILD="$(CURDIR)/build/release" /usr/bin/python3 tests/chaos/chaos.py --minutes $(MINUTES) --totals build/soak/totals.json

asan: ## unit and end-to-end tests under AddressSanitizer and UBSan
	@tools/setup test
	@tools/test asan

peers: ## RabbitMQ, NATS and Wardpost under the same load and the same kills, about 10 minutes (RUNS=n: n times as many; root)
	@tools/setup peers
	@tools/build release $(PROGRAMS)
	@WP_BUILD=build/release /usr/bin/python3 tests/chaos/peers/peers.py --runs $(RUNS)

goals: build ## the goals for throughput and latency on this machine, RUNS=5 runs of 3 minutes (AGAINST=DIR: in turn with another build's bin; TRIES=N: of a run, while the host is busy)
	@tools/setup test
	@WP_BUILD=build/release /usr/bin/python3 tests/perf/goals.py --runs $(if $(filter command line,$(origin RUNS)),$(RUNS),5) $(if $(AGAINST),--against "$(AGAINST)") $(if $(TRIES),--tries $(TRIES))

compare: ## throughput and latency of Wardpost, NATS, RabbitMQ and mosquitto side by side, RUNS=3 rounds of 11 minutes (root)
	@tools/setup peers
	@tools/build release $(PROGRAMS)
	@WP_BUILD=build/release /usr/bin/python3 tests/compare/compare.py --runs $(if $(filter command line,$(origin RUNS)),$(RUNS),3)

fuzz: ## fuzz every target anew, MINUTES=10 each, two at a time
	@tools/setup develop
	@tools/fuzz $(MINUTES)

coverage: ## line and branch coverage, into build/coverage/report (long)
	@tools/setup develop
	@tools/coverage

format: ## clang-format every source
	@tools/setup develop
	@clang-format -i $(SOURCES)

tidy: ## clang-tidy over every source
	@tools/setup develop
	@tools/build release
	@git ls-files '*.c' | grep -v '^tests/' | xargs -P 2 -n 8 clang-tidy --quiet -p build/release --extra-arg=-Wno-ignored-optimization-argument

fresh-machine: ## prove `make demo` and `make test` on a new Debian 12 and a new Debian 13 (root, long)
	@tools/setup develop
	@tools/fresh-machine

clean: demo-stop ## remove every build and the demo's playground
	@rm -rf build playground
