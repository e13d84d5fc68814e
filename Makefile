# Castaway. `make` lists what there is to do.

SHELL := bash
.SHELLFLAGS := -euo pipefail -c
.DELETE_ON_ERROR:
.DEFAULT_GOAL := help

# What a caller may set.
CHROMIUM ?= $(or $(firstword $(shell command -v chromium chromium-browser google-chrome)),chromium)
FUZZTIME ?= 10s
BENCH ?= .
PROGRAMS ?= 10000
SITE ?=
RUNS ?= 1000
SEEDS ?= 20000
ARGS ?=
PLATFORMS ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64 windows/arm64

# Builds print one line per step. V=1 also prints the commands.
Q := $(if $(V),,@)

NPM := npm --prefix web
NODE_MODULES := web/node_modules/.package-lock.json
LINT := bin/tools/golangci-lint
PAGE := web/dist/index.html
WASM := web/engine/castaway.wasm web/engine/wasm_exec.js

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

# Git refuses to read a checkout that belongs to somebody else, such as one mounted into a
# container. Without git, a build has no version, but it succeeds.
ifneq ($(shell git rev-parse HEAD >/dev/null 2>&1 && echo yes),yes)
GOFLAGS += -buildvcs=false
endif

PAGE_SOURCES := $(shell find web/*.html web/vite.config.ts web/tsconfig.json web/public web/src web/build web/engine examples web/lessons -type f 2>/dev/null)

.PHONY: help
help: ## List the targets.
	@awk -F ':.*## ' '/^##: / { print "\n" substr($$0, 5) } /^[a-z0-9-]+:.*## / { printf "  %-15s %s\n", $$1, $$2 }' Makefile

##: Build and run:

.PHONY: build
build: $(PAGE) ## Build bin/castaway with the page inside.
	@echo "build bin/castaway"
	$(Q)go build -tags page -o bin/castaway ./cmd/castaway

.PHONY: play
play: build ## Build everything and serve the playground on loopback (ARGS: flags of castaway play).
	bin/castaway play $(ARGS)

.PHONY: web
web: $(PAGE) ## Build the page in web/dist.

$(PAGE): $(WASM) $(NODE_MODULES) $(PAGE_SOURCES)
	@echo "build web/dist"
	$(Q)$(NPM) run --silent build -- --logLevel warn
	@touch $@

.PHONY: site
site: $(PAGE) ## Write the pages as a static folder, and as one file, to bin/site (SITE: its address, for link previews).
	@echo "build bin/site"
	$(Q)$(NPM) run --silent build:single
	$(Q)node tools/scripts/site.mjs bin/site
ifneq ($(SITE),)
	@if command -v "$(CHROMIUM)" >/dev/null; then \
		CHROMIUM="$$(command -v "$(CHROMIUM)")" $(NPM) run --silent previews -- "$(CURDIR)/bin/site"; \
	else \
		echo "without Chromium, previews of all pages show the same picture"; \
	fi
	node tools/scripts/addresses.mjs bin/site "$(SITE)"
endif

.PHONY: wasm
wasm: $(WASM) ## Build the engine for the browser.

# The go command knows best whether anything changed; a file is replaced only
# when its bytes differ, so that the page isn't built again for nothing.
web/engine/castaway.wasm: FORCE
	@mkdir -p bin $(@D)
	@echo "build $@"
	$(Q)go build -o bin/slim ./tools/slim
	$(Q)tools/scripts/go-wasm build -ldflags="-s -w -X '$(ENGINE)=$(VERSION)'" -o bin/castaway-whole.wasm ./wasm
	$(Q)bin/slim bin/castaway-whole.wasm bin/castaway.wasm
	@cmp -s bin/castaway.wasm $@ || cp bin/castaway.wasm $@

web/engine/wasm_exec.js: FORCE
	@mkdir -p $(@D)
	@cmp -s "$$(go env GOROOT)/lib/wasm/wasm_exec.js" $@ || cp "$$(go env GOROOT)/lib/wasm/wasm_exec.js" $@

.PHONY: FORCE
FORCE:

.PHONY: clean
clean: ## Remove what was built; installed packages stay.
	rm -rf bin/compat bin/etcdtest.test bin/rafts.test bin/castaway bin/castaway.wasm bin/castaway-whole.wasm bin/slim \
		bin/dist bin/installed bin/parts bin/site web/dist web/dist-single $(WASM)

##: Check:

.PHONY: test
test: ## Run the tests, and say what was left out and how long each part took (COMPLETE=1: all of them).
	@MAKE="$(MAKE)" CHROMIUM="$(CHROMIUM)" tools/scripts/test

.PHONY: lint
lint: $(LINT) $(NODE_MODULES) ## Check formatting, lint, and that go.mod is tidy.
	go mod tidy -diff
	$(LINT) run ./...
	GOOS=js GOARCH=wasm $(LINT) run ./wasm/...
	cd tools/compat && go mod tidy -diff && ../../$(LINT) run ./...
	$(NPM) run --silent lint

.PHONY: fmt
fmt: $(LINT) $(NODE_MODULES) ## Format Go and TypeScript.
	$(LINT) fmt
	$(NPM) run --silent format

.PHONY: vet
vet: ## Vet the Go code, natively and for the browser; lint leaves out what tools write.
	go vet ./...
	GOOS=js GOARCH=wasm go vet ./wasm/...

# Property tests get a fixed seed, so that a commit passes every time or never; go test ./... generates new cases.
# Most tests have small heaps, and a higher GOGC saves them many collections. The timeout only ends a test that hangs.
GO_TEST := RAPID_SEED=1 go test -vet=off -timeout 30m -exec 'env GOGC=400'

# $(call quick,FLAGS) are flags that reduce the depth of tests, unless COMPLETE is set.
quick = $(if $(COMPLETE),,$(1))

# Some tests run go test themselves, whose vetting analyzes every dependency first.
GOFLAGS += $(call quick,-vet=off)

.PHONY: test-go
test-go: ## Test the Go packages that have no target of their own, and follow the guides from an empty directory.
	$(Q)$(GO_TEST) $(call quick,-short -skip '^Test(TestingPage|Nondeterministic)$$') \
		$$(go list ./... | grep -Ev '/castaway/(etcdtest|rafttest|fuzz)(/|$$)')

# The runs of a campaign depend on the number of jobs.
.PHONY: test-campaign
test-campaign: ## Run a fuzz campaign of 20,000 runs with a fixed seed.
	$(Q)go run ./cmd/castaway fuzz --seeds 20000 --seed 1 --jobs 2 --quiet

.PHONY: test-fuzz
test-fuzz: ## Test the fuzzer and the shrinker, with some hundred runs of a campaign.
	$(Q)$(GO_TEST) -short $(call quick,-skip '^TestShrink(Hidden|EditedMessages)$$') ./fuzz/...

.PHONY: test-install
test-install: ## Install into bin/installed, and check that the binary offers the playground.
	$(Q)GOBIN="$(CURDIR)/bin/installed" $(MAKE) --no-print-directory install
	$(Q)bin/installed/castaway --help | grep '^  play '

# The race detector sees nothing in a run, a search or a repair by one goroutine.
.PHONY: test-race
test-race: ## Run the tests of concurrent packages under the race detector.
	@tools/scripts/need "the race detector" gcc gcc libc6-dev
	$(Q)$(GO_TEST) -race -skip '^Test(Readme|RepairEveryDamage|RoundTripOf.*|PlantedCheckerBugs)$$|^TestScripts$$/^fuzz-(shrink|resume)$$' \
		./cmd/castaway ./server ./server/api ./server/apiv2 ./linearize/model
	$(Q)$(GO_TEST) -race ./linearize -rapid.checks=10

.PHONY: test-hashes
test-hashes: ## Run 20 random configurations natively, on 32 bits and in wasm, and compare their hashes.
	$(Q)tools/scripts/same-hash 20

.PHONY: test-compat
test-compat: ## Run random programs and clients made for etcd on the real etcd and on ours, and etcd's Raft core in our replicas.
	@[ -z "$(COMPLETE)" ] || LEFT_OUT= tools/scripts/need "testing etcd's client for Python" python3-etcd3 || true # only Debian has it
	@[ -z "$(COMPLETE)" ] || LEFT_OUT= tools/scripts/need "testing the v2 API with Python" python3-etcd || true
	@tools/scripts/need "testing the v2 API with curl" curl || true # the tests skip it
	$(Q)cd tools/compat && RAPID_CHECKS=300 $(GO_TEST) $(call quick,-short -skip '^TestMigration$$') . ./etcdraft

.PHONY: test-etcdtest
test-etcdtest: ## Test programs that use etcd's client against simulated clusters with faults.
	$(Q)$(GO_TEST) -short ./etcdtest/...

.PHONY: test-rafttest
test-rafttest: ## Test small Rafts of our own, with and without mistakes, as those of students are tested.
	$(Q)$(GO_TEST) -short $(call quick,-skip '^TestGrade$$|^TestExamples$$/service|^TestMistakes$$/^(channels|peers)$$') \
		./rafttest/...

.PHONY: test-web
test-web: $(PAGE) ## Type-check the page, run its unit tests, and build it.
	$(NPM) run --silent typecheck
	$(NPM) run --silent test

.PHONY: e2e
e2e: build site ## Test the page from end to end in Chromium (CHROMIUM: its path; ARGS: for playwright test).
	@tools/scripts/need "testing the page in a browser" "$(CHROMIUM)" chromium
	CHROMIUM="$$(command -v "$(CHROMIUM)")" $(NPM) run --silent e2e -- $(ARGS)

.PHONY: e2e-main
e2e-main: build site ## Test only the page's main functions in Chromium.
	@tools/scripts/need "testing the page in a browser" "$(CHROMIUM)" chromium
	CHROMIUM="$$(command -v "$(CHROMIUM)")" $(NPM) run --silent e2e -- --grep @main $(ARGS)

.PHONY: film
film: build ## Make the README's pictures, and that of link previews, from the page.
	@tools/scripts/need "this target" "$(CHROMIUM)" chromium
	CHROMIUM="$$(command -v "$(CHROMIUM)")" $(NPM) run --silent screenshots

.PHONY: bench
bench: build ## Run the benchmarks (BENCH: which); print the page's download and the time to its first picture.
	@tools/scripts/need "this target" "$(CHROMIUM)" chromium
	go test -run '^$$' -bench '$(BENCH)' -benchmem ./...
	@echo "the judge in wasm:"
	GOOS=js GOARCH=wasm go test -exec="'$(CURDIR)/tools/scripts/in-node'" -run '^$$' -bench 'With(Log|outLog)/clients=(16|64)/.*operations=10000$$' ./linearize
	@echo "seeking in a million events, in wasm:"
	GOOS=js GOARCH=wasm go test -exec="'$(CURDIR)/tools/scripts/in-node'" -run '^$$' -bench 'Seek|StepBack' ./raftsim
	@CHROMIUM="$$(command -v "$(CHROMIUM)")" $(NPM) run --silent bench

.PHONY: bench-web
bench-web: build ## Measure the page in Chromium against its bars.
	@tools/scripts/need "this target" "$(CHROMIUM)" chromium
	@CHROMIUM="$$(command -v "$(CHROMIUM)")" $(NPM) run --silent bench

.PHONY: bench-server
bench-server: build ## Measure castaway serve in turn with a real etcd.
	cd tools/compat && go build -o ../../bin/etcd go.etcd.io/etcd/server/v3 && go build -o ../../bin/serverbench ./serverbench
	bin/serverbench -etcd bin/etcd $(ARGS)

# kube-apiserver takes about ten minutes to compile for the first time.
.PHONY: kubernetes-programs
kubernetes-programs:
	go build -o bin/compat/castaway ./cmd/castaway
	cd tools/compat && go build -o ../../bin/compat/etcd go.etcd.io/etcd/server/v3 && go build -o ../../bin/compat/ go.etcd.io/etcd/etcdctl/v3 go.etcd.io/etcd/etcdutl/v3
	cd tools/compat/kubernetes && go build -o ../../../bin/compat/ \
		-ldflags "-X k8s.io/component-base/version.gitVersion=$$(go list -m -f '{{.Version}}' k8s.io/kubernetes)" k8s.io/kubernetes/cmd/kube-apiserver

.PHONY: kubernetes
kubernetes: kubernetes-programs ## Run a real kube-apiserver on castaway serve and on castaway cluster.
	cd tools/compat/kubernetes && go test -v -count=1 -timeout 1h -skip TestCost $(ARGS)

.PHONY: bench-kubernetes
bench-kubernetes: kubernetes-programs ## Measure castaway serve and a real etcd in turn under kube-apiserver.
	cd tools/compat/kubernetes && go test -v -count=1 -timeout 2h -run TestCost -rounds 5 $(ARGS)

.PHONY: bench-applications
bench-applications: ## Measure etcd's client against simulated clusters: medians beside their bars.
	go test -c -o bin/etcdtest.test ./etcdtest
	bin/etcdtest.test -test.run '^TestSpeed$$' -speed 5

.PHONY: bench-rafttest
bench-rafttest: ## Measure how soon the usual mistakes in a Raft are found: medians beside their bars.
	@mkdir -p bin
	go test -c -o bin/rafts.test ./rafttest/internal/rafts
	cd rafttest/internal/rafts && ../../../../bin/rafts.test -test.run '^TestSpeed$$' -speed

.PHONY: rafts
rafts: ## Make 2,000 runs of each of our own small Rafts, and find every mistake in them.
	go test ./rafttest/internal/rafts -count=1 -timeout 3h -castaway.seeds=2000

.PHONY: bench-memory
bench-memory: ## Measure the memory and the restarts of castaway serve with 1,000,000 keys, in turn with a real etcd.
	@$(MAKE) --no-print-directory bench-server ARGS="-large -rounds 3 $(ARGS)"

.PHONY: applications
applications: ## Run the programs of docs/test/etcd-clients.md with 1,000 seeds each, and the wrong ones as the page shows them.
	go test ./etcdtest/programs -count=1 -timeout 3h -castaway.seeds=1000

.PHONY: crash
crash: ## Cut the power of a server under load 1,000 times, and let its disk fail as often.
	go test ./server -run 'PowerCuts|FailingDisk' -crashes 1000 -timeout 1h

.PHONY: bench-engine
bench-engine: $(WASM) ## Measure the engine under Node: its memory over an hour of play, frames and seeks.
	node web/e2e/engine.mjs

.PHONY: hashes
hashes: ## Compare the hashes of RUNS random configurations natively, on 32 bits and in wasm.
	tools/scripts/same-hash $(RUNS)

.PHONY: harsh
harsh: ## Make SEEDS runs with every fault there is.
	go test ./raftsim -run '^TestStressSeeds$$' -count=1 -timeout 3h -seeds $(SEEDS)

.PHONY: compat
compat: ## Run PROGRAMS random programs on the real etcd and on ours.
	cd tools/compat && go test . -run '^TestPrograms$$' -v -count=1 -timeout 3h -rapid.checks=$(PROGRAMS)

.PHONY: compat-v2
compat-v2: ## Compare the v2 API with that of etcd 3.5 on RUNS random programs (ARGS=-update records its answers).
	cd tools/compat && go test . -run '^TestV2' -v -count=1 -timeout 3h -etcd35 -rapid.checks=$(RUNS) $(ARGS)

.PHONY: bench-compat
bench-compat: ## Measure etcd's store and ours in turn and print the medians of ten.
	@mkdir -p bin
	cd tools/compat && go test . ./raft -run '^$$' -bench '$(BENCH)' -timeout 1h -rounds 10 | tee ../../bin/bench-compat.txt | go run ./medians

.PHONY: campaign-compat
campaign-compat: ## Make RUNS runs of each campaign with etcd's Raft core in our replicas, and with ours.
	cd tools/compat && go test ./peer -run '^TestCampaigns$$' -v -count=1 -timeout 3h -runs $(RUNS)

.PHONY: fuzz
fuzz: ## Search for ten minutes for runs that break something, with everything there is.
	go run ./cmd/castaway fuzz --for 10m

.PHONY: campaign
campaign: ## Search until interrupted, and add up in bin/campaign what was run over time.
	@mkdir -p bin && go build -o bin/castaway-fuzz ./cmd/castaway
	nice -n 19 bin/castaway-fuzz fuzz --out bin/campaign

.PHONY: mutants
mutants: ## Measure how soon each known bug is found: the table of docs/learn/bugs.md.
	go run ./cmd/castaway fuzz score

.PHONY: fuzz-targets
fuzz-targets: ## Run every target of Go's own fuzzer for FUZZTIME.
	tools/scripts/fuzz $(FUZZTIME)

##: Install:

.PHONY: install
install: $(PAGE) ## Install castaway, with the playground inside, where go install puts programs (GOBIN: elsewhere).
	@echo "install $$(go list -f '{{.Target}}' ./cmd/castaway)"
	$(Q)go install -tags page ./cmd/castaway

.PHONY: dist
dist: $(PAGE) ## Write release archives and their checksums to bin/dist (PLATFORMS: for which).
	$(Q)tools/scripts/dist $(PLATFORMS)

.PHONY: install-deps
install-deps: $(LINT) $(NODE_MODULES) ## Install all that the other targets need: the linter, the page's packages, and programs from Debian.
	@tools/scripts/need "the race detector" gcc gcc libc6-dev
	@tools/scripts/need "testing the page in a browser" "$(CHROMIUM)" chromium
	@tools/scripts/need "testing etcd's client for Python" python3-etcd3
	@tools/scripts/need "testing the v2 API with Python" python3-etcd
	@tools/scripts/need "testing the v2 API with curl" curl

# Versions are pinned in a module of their own, so that the linter's hundred
# dependencies don't choose the versions of ours.
$(LINT): tools/lint/go.mod tools/lint/go.sum
	@echo "build $@"
	$(Q)cd tools/lint && go build -ldflags='-s -w' -o ../../$@ github.com/golangci/golangci-lint/v2/cmd/golangci-lint

$(NODE_MODULES): web/package.json web/package-lock.json
	@echo "install web/node_modules"
	$(Q)$(NPM) ci --no-audit --no-fund --prefer-offline >/dev/null
	@touch $@
