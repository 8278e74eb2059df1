# Everything a newcomer types. Needed beforehand: Python 3.11 or later with venv, and make.
SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help
# Some images set it. The tests start hundreds of processes, each of which would compile the store again.
unexport PYTHONDONTWRITEBYTECODE

PYTHON ?= python3
NODES ?= 1
DRILLS ?= backup increments sample clients crashes histories cassandra5 late_columns repair restore join five_nodes releases firefox camera invoices lost_store unattended labs datacenters growth machines stateful testcontainers
VENV := .venv
BIN := $(VENV)/bin
INSTALLED := $(VENV)/.installed
MERMAID := tests/support/mermaid
AXE := tests/support/axe
PREACT := store_manager/web/static/vendor/preact.js
CLASS_ARCHIVE := .lab/jars/classes.jsa
SITE := build/docs
SITE_VENV := build/docs-venv
SHOPS := benchmarks/shops
PEERS := build/peers

.PHONY: help
help:  ## Show these commands
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | awk -F ':.*## ' '{printf "  make %-13s %s\n", $$1, $$2}'

.PHONY: run
run: $(INSTALLED)  ## Start the store on a real Cassandra of its own (NODES=3 for three nodes)
	@exec $(BIN)/store-manager run --nodes $(NODES) --die-with-parent

.PHONY: setup
setup: $(INSTALLED)  ## Make this machine a shop's server, for its tablets (ARGS="--address 192.168.1.20")
	@exec $(BIN)/store-manager setup $(ARGS)

.PHONY: reset
reset: $(INSTALLED)  ## Remove the data of `make run`; on a terminal, ask first if it has sales
	@$(BIN)/store-manager reset --ask-if-sold

FOR_TESTS := $(INSTALLED) $(MERMAID)/node_modules $(AXE)/node_modules
PYTEST := $(BIN)/python -m pytest --numprocesses=2

.PHONY: test
test: $(FOR_TESTS)  ## Run the quick tests on a real Cassandra (TESTS=… for any tests, quick or slow; ARGS=… for pytest)
	@$(PYTEST) $(if $(TESTS),,--tier=quick) $(ARGS) $(TESTS)

.PHONY: test-all
test-all: $(FOR_TESTS) $(if $(TESTS),,$(CLASS_ARCHIVE))  ## Run all tests, also those of every page and of nodes that fail
	@$(PYTEST) $(ARGS) $(TESTS)

.PHONY: test-pages
test-pages: $(PREACT)  ## Run the unit tests of the pages' JavaScript (needs Node.js)
	@$(call WITH_NODE,node --require ./tests/js/setup.cjs --test --test-reporter=dot tests/js/*.test.js)

.PHONY: chaos
chaos: $(INSTALLED)  ## Sell while servers and nodes die and hang, check every promise, and measure what callers notice, beside the driver's defaults (only the former: ARGS="--orders 100000")
	@$(BIN)/python -m benchmarks.chaos $(ARGS)
	@$(if $(ARGS),,$(BIN)/python -m benchmarks.failover --faults all --sides store plain)

.PHONY: failover
failover: $(INSTALLED)  ## Measure what callers notice while nodes fail (ARGS="--short", or --faults all --json FILE)
	@$(BIN)/python -m benchmarks.failover $(ARGS)

.PHONY: bench
bench: $(INSTALLED)  ## Measure how fast one product sells, against other ways to sell it (ARGS="--seconds 10")
	@$(BIN)/python -m benchmarks.hot_product $(ARGS)

.PHONY: bench-http
bench-http: $(INSTALLED)  ## Measure the CPU time of each call, beside two small servers (ARGS="--profile 'list 100 products'")
	@$(BIN)/python -m benchmarks.http_cost $(ARGS)

.PHONY: bench-peers
bench-peers: $(INSTALLED) $(PEERS)/python/.installed $(PEERS)/vendure/.installed  ## Measure the store beside version 1.0.0, Vendure and bare Flask (needs PostgreSQL and npm; ARGS=--short)
	@$(BIN)/python -m benchmarks.comparison $(ARGS)

.PHONY: bench-scale
bench-scale: $(INSTALLED)  ## Count the work of the busiest of 3, 6 and 9 nodes for each sale, and plot it (ARGS="--nodes 3,4 --sales 20")
	@$(BIN)/python -m benchmarks.scaling $(ARGS)

.PHONY: bench-growth
bench-growth: $(INSTALLED)  ## Measure a chain's reports and backups at 3 and 30 months, beside version 1.1.0 (ARGS=--audit)
	@$(BIN)/python -m benchmarks.growth $(ARGS)

.PHONY: bench-till
bench-till: $(INSTALLED)  ## Measure scans and reopenings of the till with 20,000 products (needs Chromium)
	@$(BIN)/python -m benchmarks.till $(ARGS)

.PHONY: bench-million
bench-million: $(INSTALLED)  ## Sell one product a million times, and measure whether that made it slow (ARGS="--sales 20000")
	@$(BIN)/python -m benchmarks.million_sales $(ARGS)

.PHONY: schema-drill
schema-drill: $(INSTALLED)  ## Change the schema by twenty at once, among faults and under load (ARGS="--short")
	@$(BIN)/python -m benchmarks.schema_drill $(ARGS)

.PHONY: drill
drill: $(INSTALLED) $(AXE)/node_modules  ## Practise what takes long, before a release (DRILLS=restore for one of tests/drills)
	@# A process has one connection to the database, so each drill gets its own process.
	@trap 'exit 130' INT; failed=''; for drill in $(DRILLS); do $(BIN)/python -m pytest $(ARGS) tests/drills/drill_$$drill.py || failed+=" $$drill"; done; \
	  test -z "$$failed" || { echo "error: these drills failed:$$failed" >&2; exit 1; }

.PHONY: containers
containers:  ## Check compose/: three nodes, one that is replaced, a fourth that joins, a store that stops with a request under way
	@bash .ci/run containers

.PHONY: lint
lint: $(INSTALLED) lint-pages  ## Check style, types and the way of the imports
	@$(BIN)/ruff check .
	@$(BIN)/ruff format --check .
	@$(BIN)/mypy
	@$(BIN)/lint-imports

.PHONY: lint-pages
lint-pages: $(INSTALLED) node_modules  ## Check style and types of the pages' JavaScript (needs Node.js)
	@$(call WITH_NODE,$(BIN)/python -m tests.support.openapi build/openapi.json && npm run --silent lint)

.PHONY: docs
docs: $(SITE_VENV)/.installed $(MERMAID)/node_modules  ## Make the documentation a site with search, in English and French
	@test -d $(MERMAID)/node_modules || echo "Without npm, the site shows diagrams as text"
	@for language in en fr; do \
	  $(SITE_VENV)/bin/sphinx-build -q -W --keep-going -t $$language -c docs -d $(SITE)/.doctrees/$$language . $(SITE)/$$language; \
	done
	@echo '<meta http-equiv="refresh" content="0; url=en/docs/README.html">' > $(SITE)/index.html
	@echo "Open $(SITE)/index.html"

.PHONY: screenshots
screenshots: $(INSTALLED)  ## Renew the pictures of the documentation (needs Chromium; stop `make run` first)
	@$(BIN)/python -m docs.screenshots $(ARGS)

.PHONY: postman
postman: $(INSTALLED)  ## Make the Postman collection out of Swagger (needs Node.js)
	@cd docs/postman && npm ci --ignore-scripts --no-progress --loglevel=error
	@$(BIN)/python docs/postman/generate.py

LOCK := CUSTOM_COMPILE_COMMAND="make lock" $(BIN)/pip-compile --quiet --generate-hashes --strip-extras --allow-unsafe \
  --no-emit-index-url --no-emit-trusted-host --no-emit-find-links --no-emit-options
DOCS_EXTRA := import tomllib; print(*tomllib.load(open("pyproject.toml", "rb"))["project"]["optional-dependencies"]["docs"], sep="\n")

.PHONY: lock
lock: $(INSTALLED)  ## Renew requirements*.lock after a change of pyproject.toml
	@$(LOCK) --all-build-deps --extra=jmx --output-file=requirements.lock pyproject.toml
	@$(LOCK) --all-build-deps --extra=lab --extra=management --extra=parquet --extra=dev --constraint=requirements.lock --output-file=requirements-dev.lock pyproject.toml
	@$(BIN)/python -c '$(DOCS_EXTRA)' | $(LOCK) --output-file=requirements-docs.lock -
	@echo 'psycopg[binary,pool]' | $(LOCK) --output-file=$(SHOPS)/bare_server.lock -
	@echo saxonche | $(LOCK) --output-file=tests/drills/saxon.lock -

.PHONY: venv
venv: $(INSTALLED)  ## Install the locked packages into .venv

# Mermaid is for the test of the diagrams and for the site, axe for the tests of the pages: they are skipped without it.
$(MERMAID)/node_modules $(AXE)/node_modules: %/node_modules: %/package-lock.json
	@command -v npm >/dev/null || exit 0; cd $* && npm ci --ignore-scripts --no-progress --loglevel=error && touch node_modules \
	  || echo "$(notdir $*) could not be installed (see above); check the network, then try again" >&2

node_modules: package-lock.json
	@command -v npm >/dev/null || exit 0; npm ci --ignore-scripts --no-progress --loglevel=error && touch node_modules

# Without Node.js a check is skipped, except in CI.
WITH_NODE = if command -v npm >/dev/null; then $(1); else echo "make $@ needs Node.js: skipped" >&2; test -z "$${CI:-}"; fi

$(PREACT): store_manager/vendor.py
	@$(CHECK_PYTHON)
	@$(PYTHON) -m store_manager.vendor && touch $@

$(PEERS)/python/.installed: $(SHOPS)/bare_server.lock | $(INSTALLED)
	@rm -rf $(@D)
	@$(BIN)/python -m pip install --quiet --disable-pip-version-check --require-hashes --no-deps --target $(@D) -r $<
	@touch $@

$(PEERS)/vendure/.installed: $(SHOPS)/vendure_server/package-lock.json
	@mkdir -p $(@D) && cp $(<D)/{package.json,package-lock.json,.npmrc} $(@D)
	@cd $(@D) && npm ci --ignore-scripts --no-progress --loglevel=error
	@touch $@

# All tests together start some twenty nodes. Making it takes as long as it saves in one run; it is there for all later ones.
$(CLASS_ARCHIVE): store_manager/lab/jars.lock $(INSTALLED)
	@echo "Preparing Cassandra's classes, so that its nodes start sooner"
	@$(BIN)/python -m store_manager.lab.archives .lab || echo "Without that, the tests take longer (see above)" >&2

define CHECK_PYTHON
$(PYTHON) -c 'import sys; sys.exit(sys.version_info < (3, 11))' \
  || { echo "error: Python 3.11 or later is needed; name it: make $(MAKECMDGOALS) PYTHON=python3.11" >&2; exit 1; }; \
$(PYTHON) -c 'import ensurepip, venv' 2>/dev/null \
  || { echo "error: this Python has no venv module; on Debian: apt-get install python3-venv" >&2; exit 1; }
endef

$(SITE_VENV)/.installed: requirements-docs.lock
	@$(CHECK_PYTHON)
	@$(PYTHON) -m venv --clear $(SITE_VENV)
	@$(SITE_VENV)/bin/python -m pip install --quiet --disable-pip-version-check --require-hashes -r requirements-docs.lock \
	  || { echo "error: the packages could not be installed (see above); check the network and the disk, then try again" >&2; exit 1; }
	@touch $@

# The lock is its own constraint, too: an older pip takes the newest release of what is also wanted with an extra, which
# is not the locked one, and refuses it.
$(INSTALLED): requirements-dev.lock pyproject.toml | $(PREACT)
	@$(CHECK_PYTHON)
	@$(BIN)/python -c 'import pip, sys; sys.exit(sys.prefix == sys.base_prefix)' 2>/dev/null || $(PYTHON) -m venv --clear $(VENV) \
	  || { echo "error: $(VENV) could not be made (see above); check the disk, then try again" >&2; exit 1; }
	@echo "Installing the locked Python packages"
	@$(BIN)/python -m pip install --disable-pip-version-check --require-hashes -r requirements-dev.lock -c requirements-dev.lock \
	  | awk '/^Collecting/ { n++; printf "\r  %d packages found", n; fflush() } /^Installing/ { printf "\n  installing"; fflush() } END { print "" }' \
	  || { echo "error: the packages could not be installed (see above); check the network and the disk, then try again" >&2; exit 1; }
	@$(BIN)/python -m pip install --quiet --disable-pip-version-check --no-deps --no-build-isolation -e . 2> $(VENV)/install.log \
	  || { cat $(VENV)/install.log >&2; echo "error: the project could not be installed into $(VENV) (see above)" >&2; exit 1; }
	@touch $@
