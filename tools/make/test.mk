# The parts of `make test`.

# With a release of Go that is not supported yet, UNKNOWN_GO has its name, and tests of Go's internals are skipped.
GO_VERSIONS := internal/goruntime/versions.txt
GO_RELEASE := $(shell go env GOVERSION | grep -Eo 'go[0-9]+\.[0-9]+')
export UNKNOWN_GO := $(if $(shell grep -F "$(GO_RELEASE)." $(GO_VERSIONS)),,$(GO_RELEASE))

test-all:
	@MAKE="$(MAKE)" CHROMIUM="$(CHROMIUM)" tools/scripts/test

# Property tests get a fixed seed, so that a commit passes every time or never; go test ./... generates new cases.
# The timeout only ends a test that hangs.
GO_TEST := RAPID_SEED=1 go test -vet=off -timeout 30m

# $(call quick,FLAGS) are flags that reduce the depth of tests, unless COMPLETE is set.
quick = $(if $(COMPLETE),,$(1))

# $(call named,NAMES) is a pattern for the tests with these names, which lack the prefix Test.
named = ^Test($(subst $() ,|,$(strip $(1))))$$

# These tests and subtests take long, and run only with COMPLETE. A name applies to all packages.
LONG_TESTS := TestingPage Nondeterministic Published SameVerdicts RepairEveryDamage RandomOrders RandomMessageMoves \
	SafeAnswersAreNotRefuted ShrinkHidden ShrinkEditedMessages Migration.* Reduction Grade Variants \
	HarmlessDeviationIsAWarning
LONG_SCRIPTS := ^TestScripts$$/^fuzz-(shrink|resume)$$
LONG_RAFTS := ^TestExamples$$/service|^Test(Mistakes|Raft)$$/^peers$$
SKIP_LONG := $(call quick,-skip '$(call named,$(LONG_TESTS))|$(LONG_SCRIPTS)|$(LONG_RAFTS)')

# Some tests run go test themselves, whose vetting analyzes every dependency first.
GOFLAGS += $(call quick,-vet=off)

test-go: ## The Go packages that have no part of their own, and the first steps of the guides.
	@SKIPPED_FILE= $(NEED) "the pytest example" python3-etcd3 python3-etcd3 python3-pytest || true # only Debian has it
	@SKIPPED_FILE= $(NEED) "the pytest example" python3-pytest || true # the test skips it
	$(Q)$(GO_TEST) $(call quick,-short) $(SKIP_LONG) \
		$$(go list ./... | grep -Ev '/castaway/(internal/)?(etcdtest|rafttest|fuzz)(/|$$)') ./fuzz/simtest

# The runs of a campaign depend on the number of jobs.
test-campaign: ## 10,000 fuzz runs with a fixed seed.
	$(Q)go run ./cmd/castaway fuzz --seeds 10000 --seed 1 --jobs 2 --quiet

test-fuzz: ## The fuzzer and the shrinker.
	$(Q)$(GO_TEST) -short $(SKIP_LONG) ./fuzz ./internal/fuzz/...

test-install: ## make install, into bin/installed, and the licence notices for that program and its site.
	$(Q)GOBIN="$(CURDIR)/bin/installed" $(MAKE) --no-print-directory install
	$(Q)bin/installed/castaway --help | grep '^  play '
	$(Q)bin/installed/castaway-as/etcd --version | grep '^etcd Version: '
	$(Q)grep -q '^preact ' web/dist/THIRD_PARTY_NOTICES.txt
	$(Q)node tools/scripts/notices.mjs "$$(go env GOOS)/$$(go env GOARCH)" >bin/installed/notices
	$(Q)go version -m bin/installed/castaway | awk 'NR == FNR { listed[$$0]; next } \
		$$1 == "dep" && !($$2 " " $$3 in listed) { print "no licence notice for " $$2; exit 1 }' bin/installed/notices -

CONCURRENT := ./cmd/... ./server ./server/embed ./internal/server/{admission,api,apiv2} \
	./linearize ./linearize/{crosscheck,kvcheck,model}

# These tests are slow with the race detector. The soak test race runs them.
SLOW_WITH_RACE := Readme ClientExamples RepairEveryDamage LongHistory WindowsAgainstPorcupine RoundTripOf.* \
	InjectedCheckerBugs StrangersHaveFewPlaces ModelsAgainstBruteForce LongerValidHistories LongConcurrentHistory \
	Verdicts VerdictsWithUnreadableDumps RightVersionsPass MistakesAreFound SingleEndpoint ShardsEqualOneRun
SKIP_WITH_RACE := -skip '$(call named,$(SLOW_WITH_RACE))|$(LONG_SCRIPTS)'

test-race: ## The concurrent packages, with the race detector.
	@$(NEED) "the race detector" gcc gcc libc6-dev
	$(Q)RAPID_CHECKS=10 $(GO_TEST) -race $(SKIP_WITH_RACE) $(CONCURRENT)
	$(Q)$(GO_TEST) -race $(SKIP_WITH_RACE) -short ./etcdtest -castaway.seeds=3

test-hashes: ## Equal hashes on 64 bits, on 32 bits and in wasm.
	$(Q)tools/scripts/same-hash 20

# The examples compare their hashes with the recorded ones, and ./wasm compares those of the slimmed engine with them.
test-runtime: ## What depends on the version of Go: hashes, slim, stack traces, virtual time and net/http.
	@go version
	$(Q)$(GO_TEST) ./examples
	$(Q)$(GO_TEST) -short ./wasm ./tools/slim ./internal/goruntime ./etcdtest ./internal/server/api \
		./rafttest/sync ./rafttest/internal/{failure,locks,virtual}
	$(Q)GODEBUG=tracebacklabels=1 $(GO_TEST) -short ./rafttest/internal/rafts \
		-run '^Test(LongHeldLock|Mistakes)$$/mutex' # as in a module that declares go 1.27

test-other-go: ## The part runtime, with each supported release of Go but the installed one. It downloads them.
	$(Q)for version in $$(grep -vF "$(GO_RELEASE)." $(GO_VERSIONS)); do \
		env -u GOROOT GOTOOLCHAIN=$$version $(MAKE) --no-print-directory test PART=runtime; \
	done

test-compat: ## The store, the server and the Raft core, compared with etcd's.
	@[ -z "$(COMPLETE)" ] || SKIPPED_FILE= $(NEED) "testing etcd's client for Python" python3-etcd3 || true # only Debian has it
	@[ -z "$(COMPLETE)" ] || SKIPPED_FILE= $(NEED) "testing the v2 API with Python" python3-etcd || true
	@$(NEED) "testing the v2 API with curl" curl || true # the tests skip it
	$(Q)cd tools/compat && RAPID_CHECKS=300 $(GO_TEST) $(call quick,-short) $(SKIP_LONG) . ./etcdraft ./hosts
	$(Q)cd tools/compat && $(GO_TEST) -short ./libraries -castaway.seeds=3

test-etcdtest: ## etcd clients against simulated clusters with faults.
	$(Q)$(GO_TEST) -short $(SKIP_LONG) ./etcdtest/... ./internal/etcdtest/...

test-rafttest: ## Small Rafts with and without known mistakes.
	$(Q)$(GO_TEST) -short $(SKIP_LONG) ./rafttest/...

test-web: $(PAGE) ## The playground's types, unit tests and build.
	$(NPM) run --silent typecheck
	$(NPM) run --silent test

test-npm: pack-npm ## The npm package: its types, its tests, and the packed package in empty projects.
	$(PACKAGE_NPM) run --silent typecheck
	$(PACKAGE_NPM) run --silent test -- --exclude 'test/{etcd,tools}/**' $(ARGS)

test-npm-browser: pack-npm ## The packed package in a Vite project, in Chromium (ARGS: for vitest).
	@$(NEED_BROWSER)
	$(Q)$(BROWSER_TESTS) --passWithNoTests $(ARGS)

test-npm-etcd: npm ## The npm entry castaway/test, its guide, and the archive under Jest, publint and attw.
	$(Q)tools/scripts/go-wasm build -tags grpcnotrace ./server/... ./internal/server/...
	$(PACKAGE_NPM) run --silent test -- test/etcd/ $(ARGS)

test-e2e: build site ## All tests of the playground in Chromium (CHROMIUM: its path; ARGS: for playwright test).
	@$(NEED_BROWSER)
	$(Q)$(NPM_WITH_BROWSER) e2e -- $(ARGS)

test-e2e-main: override ARGS += --grep @main
test-e2e-main: test-e2e ## The playground's main functions in Chromium.
	@true
