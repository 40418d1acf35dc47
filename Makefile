# Developer commands. Each target calls a script in tools/ or tests/, or CMake.
.DEFAULT_GOAL := help
.PHONY: help setup build manual install deb test-install test-packages test-samba demo demo-sign-in demo-stop test test-superseded test-web bench-web bench-console bench-report bench-deadlines bench-backup bench-bridge bench-direct bench-history bench-signing screenshots check soak chaos ward-day asan tsan goals fuzz coverage lint format fresh-machine clean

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
PROGRAMS = $(DEMO_PROGRAMS) wardpost-bench wardpost-check wardpost_shared manuals

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-15s %s\n", $$1, $$2 }' Makefile

setup: ## install missing packages (Debian 12 and 13, as root or with sudo)
	@tools/setup develop

build: ## install missing packages, then build the programs into build/release/bin and the web app into build/web
	@tools/setup build
	@tools/build release $(PROGRAMS)
	@tools/build-web

manual: ## build the manual as a searchable site, build/manual/index.html; fails on a broken link
	@tools/setup install
	@tools/manual/build_site.py

install: build manual ## install under PREFIX=/usr/local (DESTDIR=DIR for packaging); see deploy/README.md
	@tools/build release wardpost-call
	@DESTDIR="$(DESTDIR)" cmake --install build/release --prefix "$(PREFIX)"

deb: build manual ## build Debian packages for this machine's release into build/deb, and check them with lintian
	@tools/setup deb
	@tools/build release wardpost-call
	@tools/build-deb
	@lintian --allow-root --fail-on error build/deb/*wardpost*.deb

demo: ## start a playground, send to someone who is offline, kill the router, see the message arrive (ROUTERS=3: kill a leader)
	@tools/demo estimate
	@tools/setup build
	@tools/build release $(DEMO_PROGRAMS)
	@tools/build-web
	@ROUTERS=$(ROUTERS) tools/demo

demo-sign-in: ## start a playground with single sign-on, history and shared phones, and a test provider
	@tools/demo estimate
	@tools/setup sign-in
	@tools/build release $(DEMO_PROGRAMS)
	@tools/build-web
	@tools/demo sign-in

demo-stop: ## stop the demo cluster
	@tools/demo stop

test: ## a test for each guarantee, under 10 minutes on two cores once built (EFFORT=ci: every suite, with lint, sanitizers and fuzzing)
	@tools/setup $(if $(filter ci soak,$(EFFORT)),develop,test)
	@tools/test $(EFFORT)

test-superseded: build ## the programs of 0.1.0 to 0.3.0 beside the current ones; CI only opens recordings of what they stored
	@tools/setup test
	@tools/build-released
	@WP_BUILD=build/release WP_EFFORT=ci tools/e2e build/log/superseded 4 -m superseded tests/compat
	@WP_EFFORT=ci WP_RELEASE=0.2.0 tools/test-web upgrade
	@WP_EFFORT=ci WP_RELEASE=0.3.0 tools/test-web upgrade

test-web: build manual ## the web app in Chromium against real playgrounds (ONLY=NAME: one file of client/web/test, or matching titles)
	@tools/setup test
	@tools/test-web "$(ONLY)"

bench-web: build ## the web app's download size and opening time against 0.4.0, and a search of 10,000 messages
	@tools/setup test
	@tools/build-released 0.4.0-web
	@node client/web/test/benchmark.mjs

bench-console: build ## whether the console's lists open within 2 s with 50,000 users
	@tools/setup test
	@node client/web/test/benchmark-console.mjs

bench-report: build ## whether the report of response times opens within 2 s for 100,000 STATs; ONLY=archive or live
	@tools/setup test
	@WP_BUILD=build/release /usr/bin/python3 tests/perf/report.py $(ONLY)

bench-direct: build ## the time to the other screen on the direct and the routed path
	@tools/setup test
	@node client/web/test/benchmark-direct.mjs

bench-deadlines: build ## how late 1,000 STAT deadlines fire under load, and the routine rate beside them (AGAINST=DIR: alternate with the programs in DIR)
	@tools/setup test
	@WP_BUILD=build/release /usr/bin/python3 tests/perf/deadlines.py $(if $(AGAINST),--against "$(AGAINST)")

bench-backup: build ## time and memory of a backup for 5,000 and 50,000 users, and its effect on latency
	@tools/setup test
	@WP_BUILD=build/release /usr/bin/python3 tests/perf/backup.py

bench-bridge: build ## the bridge's rates for HTTPS and MLLP, against MQTT with as many in flight
	@tools/setup test
	@tools/build release lockstep
	@WP_BUILD=build/release /usr/bin/python3 tests/perf/bridge.py

bench-history: build ## the time from choosing a PIN to the open pages, with 1,000 messages of history
	@tools/setup test
	@node client/web/test/benchmark-history.mjs

bench-signing: ## the time to take in 10,000 signed messages against 0.3.0, and the signatures of a team message
	@tools/setup test
	@tools/build release intake test_agent_signatures
	@WP_BUILD=build/release /usr/bin/python3 tests/perf/signing.py

screenshots: build ## every screen of the web app into build/screenshots, and the manual's into docs/images
	@tools/setup test
	@node client/web/test/screenshots.mjs
	@WP_SCREENSHOTS="$(CURDIR)/build/screenshots" tools/test-web console
	@cp build/screenshots/console-cluster.png build/screenshots/console-trace.png docs/images

check: ## unit tests, layers and the simulator in the release build (AREA=router: build and run one folder of tests/unit, or sim)
	@tools/setup test
	@tools/test quick $(AREA)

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
	@$(if $(CALM)$(HISTORY),true,tools/build-released 0.4.0 0.4.0-web)
	@WP_BUILD=build/release /usr/bin/python3 tests/day/day.py --minutes $(MINUTES) $(if $(SEED),--seed $(SEED)) $(if $(CALM),--calm) $(if $(HISTORY),--history)

asan: ## all unit and end-to-end tests under AddressSanitizer and UBSan
	@tools/setup test
	@tools/test asan

tsan: ## routers and gateways under ThreadSanitizer, about a minute once built
	@tools/setup test
	@tools/test tsan

goals: ## measure the performance goals as ratios, RUNS=3 rounds of 20 minutes and 40 minutes of long runs (ONLY=NAME: one measurement; AGAINST=DIR: another baseline)
	@tools/setup test
	@tools/build release $(PROGRAMS)
	@$(if $(AGAINST),true,tools/build-released --optimized)
	@tools/fetch-nats
	@WP_BUILD="$(or $(WP_BUILD),build/release)" /usr/bin/python3 tests/perf/goals.py --runs $(RUNS) $(if $(AGAINST),--against "$(AGAINST)") $(ONLY)

fuzz: ## run each fuzz target for MINUTES=10, two at a time
	@tools/setup develop
	@tools/fuzz $(MINUTES)

coverage: ## line and branch coverage, into build/coverage/report (long)
	@tools/setup develop
	@tools/coverage

lint: ## run the linters on every file that tools/lint-exempt.txt does not list
	@tools/setup develop
	@tools/lint

format: ## reformat the C and web files that `make lint` checks, then run the linters
	@tools/setup develop
	@tools/lint --fix

fresh-machine: ## run `make demo` and `make test` on clean Debian 12 and 13 systems (needs root; slow)
	@tools/setup develop
	@tools/fresh-machine

test-install: deb ## install, run and recover a cluster by the manual, under a real systemd (needs root; ONLY=NAME: matching stages)
	@tools/setup develop
	@tools/test-packages cluster "$(ONLY)"

test-packages: deb ## install, use, upgrade and purge the packages on clean Debian 12 and 13 systems (needs root; slow)
	@tools/setup develop
	@tools/test-packages fresh

test-samba: ## sync with a Samba domain controller in a network namespace (needs root)
	@tools/setup samba
	@tools/build release wardpost-router wardpost-gateway wardpostctl
	@WP_BUILD=build/release tests/samba/run

clean: demo-stop ## remove every build and the demo's playground
	@rm -rf build playground
