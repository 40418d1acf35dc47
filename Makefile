# The developer's commands. The work stands in tools/ (set-up, build, test, demo) and in CMake; this file names it.
.DEFAULT_GOAL := help
.PHONY: help setup build install demo demo-stop test check soak chaos asan tsan peers goals compare fuzz coverage lint format fresh-machine clean

EFFORT ?= full
AREA ?=
MINUTES ?= 10
RUNS ?= 1
ROUTERS ?= 1
PREFIX ?= /usr/local
DESTDIR ?=
PROGRAMS = wardpost-router wardpost-gateway wardpostctl wardpost wardpost-bench wardpost-check wardpost_shared manuals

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

test: ## every suite, about 15 minutes once built (EFFORT=ci: also lint, fresh fuzzing and more under sanitizers; never skips)
	@tools/setup $(if $(filter ci soak,$(EFFORT)),develop,test)
	@tools/test $(EFFORT)

check: ## unit tests, layers and the simulator in the release build (AREA=router: build and run one folder of tests/unit, or sim)
	@tools/setup test
	@tools/test quick $(AREA)

soak: ## every suite with the large counts and all end-to-end tests under sanitizers (about an hour), then make chaos
	@tools/setup develop
	@tools/test soak
	@$(MAKE) --no-print-directory chaos

chaos: ## faults of every kind for a cluster under load, MINUTES=10 (tests/chaos); counts add up in build/soak/totals.json
	@tools/setup test
	@tools/build release
	@WP_BUILD="$(CURDIR)/build/release" /usr/bin/python3 tests/chaos/chaos.py --minutes $(MINUTES) --totals build/soak/totals.json

asan: ## all unit and end-to-end tests under AddressSanitizer and UBSan
	@tools/setup test
	@tools/test asan

tsan: ## routers and gateways under ThreadSanitizer, about a minute once built
	@tools/setup test
	@tools/test tsan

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

lint: ## run the linters on every file that tools/lint-exempt.txt does not list
	@tools/setup develop
	@tools/lint

format: ## the same, after reformatting those C files
	@tools/setup develop
	@tools/lint --fix

fresh-machine: ## prove `make demo` and `make test` on a new Debian 12 and a new Debian 13 (root, long)
	@tools/setup develop
	@tools/fresh-machine

clean: demo-stop ## remove every build and the demo's playground
	@rm -rf build playground
