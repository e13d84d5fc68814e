# `make` lists the targets. The parts of test, bench, soak and generate are in tools/make.

SHELL := bash
.SHELLFLAGS := -euo pipefail -c
.DELETE_ON_ERROR:
.DEFAULT_GOAL := help

# Variables that a caller may set. PART is only taken from the command line.
PART :=
CHROMIUM ?= $(or $(firstword $(shell command -v chromium chromium-browser google-chrome)),chromium)
SITE ?=
ARGS ?=
PLATFORMS ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64 windows/arm64

# Builds print one line per step. V=1 also prints the commands.
Q := $(if $(V),,@)

NPM := npm --prefix web
NODE_MODULES := web/node_modules/.package-lock.json
LINT := bin/tools/golangci-lint
VET := bin/tools/vet
BENCHSTAT := bin/tools/benchstat
NEED := tools/scripts/need
PAGE := web/dist/index.html
MODULES := $(patsubst %,web/engine/%.wasm,castaway search tasks terminal)
WASM := $(MODULES) web/engine/wasm_exec.js
# What is linted for js/wasm too. Two packages are only vetted, because the linter would analyze gRPC once more.
JS_PACKAGES = $$(GOOS=js GOARCH=wasm go list -f '{{.Dir}}' ./wasm/... | grep -Ev '/(etcd|etcdhost)$$')
BUG_PAGES := web/engine/bugs

# The engine in the browser has the version that castaway version shows; to read it there
# would cost 7 kB to download. Every program of this module has it.
ENGINE := github.com/castaway-kv/castaway/wasm/internal/session.Engine
VERSION = $$(go version -m bin/slim | awk '$$1 == "mod" { print $$3 }')

# What is built and tested depends on each go.mod alone, whatever go.work is around.
export GOWORK := off

# Go and npm keep what they download and build in the home directory. Some containers have
# none that can be written.
ifneq ($(shell test -w "$$HOME" && echo yes),yes)
export HOME := $(CURDIR)/bin/.home
endif

# Debug information is slow to compile. All targets omit it, so that they share the build cache.
# Stack traces and profiles do not need it; for a debugger, use go build.
export GOFLAGS := -gcflags=all=-dwarf=false $(shell go env GOFLAGS)

# Fewer garbage collections trade memory for CPU time: the compiler needs about a third less. Benchmarks and servers
# keep the default.
build install test lint: export GOGC := 400
lint: export GOMEMLIMIT := 4GiB

# Git refuses to read a checkout that belongs to somebody else, such as one mounted into a
# container. Without git, a build has no version, but it succeeds.
ifneq ($(shell git rev-parse HEAD >/dev/null 2>&1 && echo yes),yes)
GOFLAGS += -buildvcs=false
endif

PAGE_SOURCES := $(shell find web/*.html web/vite.config.ts web/tsconfig.json web/public web/src web/build web/engine wasm/npm/src examples internal/teach internal/kv/figure -type f 2>/dev/null)

NEED_BROWSER = $(NEED) "running the playground in a browser" "$(CHROMIUM)" chromium
NPM_WITH_BROWSER = CHROMIUM="$$(command -v "$(CHROMIUM)")" $(NPM) run --silent

# $(call parts,TARGET) lists the parts of a target.
parts = awk -F ':.*\#\# ' '/^$(1)-[a-z0-9-]+:.*\#\# / { sub("$(1)-", "", $$1); printf "  %-14s %s\n", $$1, $$2 }' tools/make/$(1).mk

.PHONY: help play build install dist npm site test lint fmt generate bench soak clean install-deps FORCE

help: ## List the targets.
	@awk -F ':.*## ' '/^##: / { print "\n" substr($$0, 5) } /^[a-z-]+:.*## / { printf "  %-14s %s\n", $$1, $$2 }' Makefile
	@printf '\n%s\n' "test, bench, soak and generate take PART=name. PART=help lists the names. V=1 prints commands."

##: Build and run:

play: build ## Build everything and serve the playground on loopback (ARGS: flags of castaway play).
	bin/castaway play $(ARGS)

build: $(PAGE) ## Build bin/castaway, including the playground.
	@echo "build bin/castaway"
	$(Q)go build -tags page -o bin/castaway ./cmd/castaway

install: $(PAGE) ## Install castaway, with the playground inside, where go install puts programs (GOBIN: elsewhere).
	@echo "install $$(go list -f '{{.Target}}' ./cmd/castaway)"
	$(Q)go install -tags page ./cmd/castaway
	$(Q)target=$$(go list -f '{{.Target}}' ./cmd/castaway); mkdir -p "$$target-as" && ln -sf ../castaway "$$target-as/etcd"

dist: $(PAGE) ## Write release archives and their checksums to bin/dist (PLATFORMS: for which).
	$(Q)tools/scripts/dist $(PLATFORMS)

npm: wasm/npm/modules/etcd.wasm.gz ## Build the npm package, and pack it into bin.
	$(Q)$(MAKE) --no-print-directory pack-npm
	@echo "write $(RELEASE_ARCHIVE)"
	$(Q)cp $(TEST_ARCHIVE) $(RELEASE_ARCHIVE)

site: $(PAGE) ## Write the static site and its single-file version to bin/site (SITE: its URL, for link previews).
	@echo "build bin/site"
	$(Q)$(NPM) run --silent build:single
	$(Q)node tools/scripts/site.mjs bin/site
ifneq ($(SITE),)
	@if command -v "$(CHROMIUM)" >/dev/null; then \
		$(NPM_WITH_BROWSER) previews -- "$(CURDIR)/bin/site"; \
	else \
		echo "without Chromium, previews of all pages show the same picture"; \
	fi
	node tools/scripts/addresses.mjs bin/site "$(SITE)"
endif

##: Develop:

test: test-$(or $(PART),all) ## Run the tests (COMPLETE=1: in full depth, as CI does).

lint: $(LINT) $(VET) $(NODE_MODULES) ## Check formatting, run the linters and go vet, and check that go.mod is tidy.
	go mod tidy -diff
	go test -vet=off ./internal/sourcetest -run 'Hidden|LineLength|StandardTerms'
	$(LINT) run ./...
	GOOS=js GOARCH=wasm GOFLAGS="$$(tools/scripts/go-wasm env GOFLAGS)" $(LINT) run ./server/internal/files $(JS_PACKAGES)
	GOOS=js GOARCH=wasm $(VET) ./wasm/etcd ./wasm/internal/etcdhost
	GOOS=windows $(VET) ./...
	GOOS=darwin $(VET) ./...
	cd tools/compat && go mod tidy -diff && ../../$(LINT) run ./...
	$(NPM) run --silent lint
	cd wasm/npm && ../../web/node_modules/.bin/biome check .

fmt: $(LINT) $(NODE_MODULES) ## Format Go and TypeScript.
	$(LINT) fmt
	$(NPM) run --silent format
	cd wasm/npm && ../../web/node_modules/.bin/biome check --write .

generate: generate-$(or $(PART),code) ## Regenerate the generated files.

bench: bench-$(or $(PART),go) ## Run benchmarks and summarize them with benchstat.

soak: soak-$(or $(PART),fuzz) ## Run a long test; by default, the fuzzer for ten minutes.

clean: ## Remove build output, but keep installed tools and fuzz campaigns.
	rm -rf bin/{bench,compat,coverage,dist,installed,npm,parts,site,slim,castaway*,tasks*} web/dist web/dist-single $(WASM) $(BUG_PAGES)
	rm -rf bin/*.wasm wasm/npm/{dist,LICENSE,THIRD_PARTY_NOTICES.txt,modules/*.wasm*,modules/go.js}

install-deps: $(LINT) $(NODE_MODULES) ## Install the linter, npm packages and Debian packages ahead of time.
	@$(NEED) "the race detector" gcc gcc libc6-dev
	@$(NEED_BROWSER)
	@$(NEED) "testing etcd's client for Python" python3-etcd3
	@$(NEED) "the pytest example" python3-pytest
	@$(NEED) "testing the v2 API with Python" python3-etcd
	@$(NEED) "testing the v2 API with curl" curl

include tools/make/*.mk

# PART=help, or an unknown part.
test-% bench-% soak-% generate-%:
	@[ "$*" = help ] || echo "there is no PART=$*; choose one of these:"
	@$(call parts,$(@:-$*=))
	@[ "$*" = help ]

web/src/lessons/texts.ts: internal/teach/lessons/en $(wildcard internal/teach/lessons/en/*.md)
	$(Q)go generate ./tools/lessonsgen

# The figures of the bug pages come from the simulator, which has changed if the engine has.
$(BUG_PAGES): web/engine/castaway.wasm $(wildcard examples/bugs/* wasm/internal/bugpage/*.go internal/kv/figure/*.go internal/teach/markdown/*.go)
	@echo "build $@"
	$(Q)go run ./wasm/internal/bugsgen -pages -out $@
	@touch $@

$(PAGE): $(WASM) $(STORE_MODULES) $(BUG_PAGES) $(NODE_MODULES) $(PAGE_SOURCES)
	@echo "build web/dist"
	$(Q)$(NPM) run --silent build -- --logLevel warn
	$(Q)node tools/scripts/notices.mjs site >web/dist/THIRD_PARTY_NOTICES.txt
	@touch $@

# The go command knows best whether anything changed; a file is replaced only
# when its bytes differ, so that the playground is not rebuilt needlessly.
web/engine/castaway.wasm: PACKAGE := ./wasm
web/engine/search.wasm: PACKAGE := ./wasm/search
web/engine/tasks.wasm: PACKAGE := ./wasm/tasks
web/engine/terminal.wasm: PACKAGE := ./wasm/terminal
$(MODULES): web/engine/%.wasm: bin/slim FORCE
	@mkdir -p $(@D)
	@echo "build $@"
	$(Q)tools/scripts/go-wasm build -ldflags="-s -w -X '$(ENGINE)=$(VERSION)'" -o bin/$*-whole.wasm $(PACKAGE)
	$(Q)bin/slim bin/$*-whole.wasm bin/$*.wasm
	@cmp -s bin/$*.wasm $@ || cp bin/$*.wasm $@

bin/slim: FORCE
	$(Q)go build -o $@ ./tools/slim

web/engine/wasm_exec.js: FORCE
	@mkdir -p $(@D)
	@cmp -s "$$(go env GOROOT)/lib/wasm/wasm_exec.js" $@ || cp "$$(go env GOROOT)/lib/wasm/wasm_exec.js" $@

# Tools are pinned in their own module, so that their dependencies don't affect ours.
$(LINT): PACKAGE := github.com/golangci/golangci-lint/v2/cmd/golangci-lint
$(BENCHSTAT): PACKAGE := golang.org/x/perf/cmd/benchstat
$(VET): PACKAGE := ./vet
$(LINT) $(VET) $(BENCHSTAT): tools/lint/go.mod tools/lint/go.sum
	@echo "build $@"
	$(Q)cd tools/lint && go build -ldflags='-s -w' -o ../../$@ $(PACKAGE)

$(NODE_MODULES): web/package.json web/package-lock.json
	@echo "install web/node_modules"
	$(Q)$(NPM) ci --no-audit --no-fund --prefer-offline >/dev/null
	@touch $@
