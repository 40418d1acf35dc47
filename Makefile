# Developer commands. Each target calls a script in tools/ or tests/, or CMake.
.DEFAULT_GOAL := help
BENCH_ALIASES = $(addprefix bench-,web console report direct deadlines backup bridge history signing)
.PHONY: demo test build check lint deb portable image demo-stop demo-sign-in install optimized manual setup format test-web screenshots coverage clean help soak chaos ward-day asan tsan fuzz test-cuts test-install test-packages test-portable test-image test-samba fresh-machine bench goals $(BENCH_ALIASES)

EFFORT ?= short
AREA ?=
ONLY ?=
MINUTES ?= 10
SEED ?=
RUNS ?= 3
ROUTERS ?= 1
PREFIX ?= /usr/local
DESTDIR ?=
DEMO_PROGRAMS = wardpost-router wardpost-gateway wardpost-bridge wardpostctl wardpost

# $(call build_with_web,PRESET TARGET...): the web app's build has long serial steps, so it runs beside the programs' build.
build_with_web = printf '%s\n' tools/build-web 'tools/build $(1)' | xargs -P 2 -L 1 env

##@ To begin with (each target installs the Debian packages that it needs)

demo: ## start a playground, send to someone who is offline, kill the router, see the message arrive (ROUTERS=3: kill a leader)
	@tools/demo estimate
	@tools/setup build
	@$(call build_with_web,demo $(DEMO_PROGRAMS))
	@ROUTERS=$(ROUTERS) tools/demo

test: ## a test for each guarantee (EFFORT=ci: what CI runs; EFFORT=full: every suite, about an hour)
	@tools/setup $(if $(filter ci full soak,$(EFFORT)),develop,test)
	@tools/test $(EFFORT)

build: ## build the programs into build/release/bin and the web app into build/web
	@tools/setup build
	@$(call build_with_web,release programs)

check: ## unit tests, layers and the simulator in the release build (AREA=router: build and run one folder of tests/unit, or sim)
	@tools/setup test
	@tools/test quick $(AREA)

lint: ## run the linters on every file that tools/lint-exempt.txt does not list (DEEP=1: full path analysis, for a release)
	@tools/setup develop
	@tools/lint $(if $(DEEP),--deep)

deb: optimized manual ## build Debian packages for this machine's release into build/deb, and check them with lintian
	@tools/setup deb
	@tools/build optimized wardpost-call
	@tools/build-deb
	@lintian --allow-root --fail-on error build/deb/*wardpost*.deb

##@ Running and installing

demo-stop: ## stop the demo cluster
	@tools/demo stop

demo-sign-in: ## start a playground with single sign-on, history and shared phones, and a test provider
	@tools/demo estimate
	@tools/setup sign-in
	@$(call build_with_web,demo $(DEMO_PROGRAMS))
	@tools/demo sign-in

install: optimized manual ## install under PREFIX=/usr/local (DESTDIR=DIR for packaging); see deploy/README.md
	@tools/build optimized wardpost-call
	@DESTDIR="$(DESTDIR)" cmake --install build/optimized --prefix "$(PREFIX)"

optimized: ## build the programs with link-time optimization into build/optimized/bin, as packages and benchmarks do
	@tools/setup build
	@$(call build_with_web,optimized programs)

manual: ## build the manual as a searchable site, build/manual/index.html; fails on a broken link
	@tools/setup install
	@tools/manual/build_site.py

portable: ## build a tarball for x86-64 Linux with glibc 2.34 or later into build/portable (needs Debian 12 and micromamba)
	@tools/build-portable check
	@tools/setup portable
	@$(MAKE) --no-print-directory optimized manual
	@tools/build optimized wardpost-call
	@tools/build-portable

image: portable ## build an OCI image from that tarball, for docker load or podman load, and copy a Compose file beside it
	@tools/build-image

##@ Developing

setup: ## install missing packages (Debian 12 and 13, as root or with sudo)
	@tools/setup develop

format: ## reformat the C and web files that `make lint` checks, then run the linters
	@tools/setup develop
	@tools/lint --fix

test-web: build manual ## the web app in Chromium against real playgrounds (ONLY=NAME: one file of client/web/test, or matching titles)
	@tools/setup test
	@tools/test-web "$(ONLY)"

screenshots: build ## every screen of the web app into build/screenshots, and the manual's into docs/images
	@tools/setup test
	@node client/web/test/screenshots.mjs
	@WP_SCREENSHOTS="$(CURDIR)/build/screenshots" tools/test-web console
	@cp build/screenshots/console-cluster.png build/screenshots/console-trace.png docs/images

coverage: ## line and branch coverage, into build/coverage/report (long)
	@tools/setup develop
	@tools/coverage

clean: demo-stop ## remove every build and the demo's playground
	@rm -rf build playground

help: ## list the targets
	@awk -F ':.*## ' '/^##@ / { printf "%s%s\n", gap, substr($$0, 5); gap = "\n" } /^[a-z-]+:.*## / { printf "  make %-15s %s\n", $$1, $$2 }' Makefile

##@ Long tests

soak: ## every suite with the large counts and all end-to-end tests under sanitizers (about an hour), then make chaos
	@tools/setup develop
	@tools/test soak
	@$(MAKE) --no-print-directory chaos

chaos: ## inject random faults into a cluster under load for MINUTES=10; totals accumulate in build/soak/totals.json
	@tools/setup test
	@tools/build release
	@WP_BUILD="$(CURDIR)/build/release" /usr/bin/python3 tests/chaos/chaos.py --minutes $(MINUTES) --totals build/soak/totals.json

ward-day: MINUTES = 20
ward-day: build ## one day in a hospital for MINUTES=20, checked by what its people see (SEED=N: repeat a day's choices; CALM=1: no faults, and the last resort must get nothing; HISTORY=1: a calm day that new phones must then show)
	@tools/setup test
	@$(if $(CALM)$(HISTORY),true,tools/build-released 0.6.0 0.6.0-web)
	@WP_BUILD=build/release /usr/bin/python3 tests/day/day.py --minutes $(MINUTES) $(if $(SEED),--seed $(SEED)) $(if $(CALM),--calm) $(if $(HISTORY),--history)

asan: ## all unit and end-to-end tests under AddressSanitizer and UBSan
	@tools/setup test
	@tools/test asan

tsan: ## routers and gateways under ThreadSanitizer, about a minute once built
	@tools/setup test
	@tools/test tsan

fuzz: ## run each fuzz target for MINUTES=10, two at a time
	@tools/setup develop
	@tools/fuzz $(MINUTES)

test-cuts: ## play every story with a cut after each packet, of which the full suite plays a sample (an hour of CPU time)
	@tools/setup build
	@tools/build release wardpost-sim
	@ls tests/stories/*.story | grep -v /hour- | xargs -P "$$(nproc)" -n 1 build/release/tests/wardpost-sim story --cuts --quick

test-install: deb ## install, run and recover a cluster by the manual, under a real systemd (needs root; ONLY=NAME: matching stages)
	@tools/setup develop
	@tools/test-packages cluster "$(ONLY)"

test-packages: deb ## install, use, upgrade and purge the packages on clean Debian 12 and 13 systems (needs root and micromamba; slow)
	@tools/setup develop
	@tools/test-packages fresh

test-portable: portable ## run the tarball on glibc 2.34, on a bare Debian 13, and with the playbook under systemd (needs root)
	@tools/setup develop
	@tests/portable/run tarball
	@tools/test-packages portable

test-image: image ## run the image's demo, and a cluster of containers through a rolling restart, under runc (needs root)
	@tools/setup develop
	@tests/portable/run image

test-samba: ## sync with a Samba domain controller in a network namespace (needs root)
	@tools/setup samba
	@tools/build release wardpost-router wardpost-gateway wardpostctl
	@WP_BUILD=build/release tests/samba/run

fresh-machine: ## run `make demo` and `make test` on clean Debian 12 and 13 systems (needs root and micromamba; slow)
	@tools/setup develop
	@tools/fresh-machine

##@ Measuring

bench: ## run the benchmark ONLY=NAME, or list them (ONLY="NAME OPTION...": with options)
	@tools/bench $(ONLY) $(if $(AGAINST),--against "$(AGAINST)")

# Other names of `make bench ONLY=NAME`. Only bench-report reads ONLY, and only bench-deadlines reads AGAINST.
$(BENCH_ALIASES): bench-%:
	@tools/bench $* $(if $(filter report,$*),$(ONLY)) $(if $(and $(filter deadlines,$*),$(AGAINST)),--against "$(AGAINST)")

goals: ## measure the performance goals as ratios, RUNS=3 rounds of 35 minutes and 45 minutes of long runs (ONLY=NAME: one measurement; AGAINST=DIR: another baseline)
	@tools/setup test
	@tools/build optimized programs
	@$(if $(AGAINST),true,tools/build-released 0.5.0-optimized)
	@tools/fetch-debian-13 nats-server
	@WP_BUILD="$(or $(WP_BUILD),build/optimized)" /usr/bin/python3 tests/perf/goals.py --runs $(RUNS) $(if $(AGAINST),--against "$(AGAINST)") $(ONLY)
