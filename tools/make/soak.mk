# The parts of `make soak`. RUNS replaces the number of runs, seeds or programs of a part.

# The parts that use SEED get a new one each time, which their command shows. Set it to repeat a run. Property tests
# and those of crashes choose their own.
SEED := $(or $(SEED),$(shell echo $$((RANDOM << 15 | RANDOM))))
SEEDS = -castaway.first-seed=$(SEED) -castaway.seeds

FUZZTIME ?= 10s
FIREFOX ?= $(or $(shell command -v firefox),firefox-esr)

SOAK_TEST = go test -count=1 -timeout 3h

soak-fuzz: ## Run the fuzzer for ten minutes (ARGS: other flags of castaway fuzz).
	go run ./cmd/castaway fuzz --seed $(SEED) $(or $(ARGS),--for 10m)

soak-campaign: ## Run the fuzzer until interrupted, resuming the campaign in bin/campaign.
	go build -o bin/castaway-fuzz ./cmd/castaway
	nice -n 19 bin/castaway-fuzz fuzz --out bin/campaign

soak-mutants: ## Run the fuzzer and the tests against 100 mutants (ARGS: flags and packages; see go doc ./tools/mutate).
	go run ./tools/mutate -n $(or $(RUNS),100) $(ARGS)

# Without the main package in -coverpkg, the program would write no counters.
soak-coverage: ## Show in bin/coverage/index.html which statements a one-minute campaign never executes.
	rm -rf bin/coverage && mkdir -p bin/coverage
	GOCOVERDIR=bin/coverage go run -coverpkg ./raft,./replica/...,./kv/...,./cmd/castaway ./cmd/castaway fuzz --for 1m
	go tool covdata textfmt -i bin/coverage -o bin/coverage/profile
	go tool cover -html bin/coverage/profile -o bin/coverage/index.html

soak-go-fuzz: ## Run each native Go fuzz target for FUZZTIME.
	tools/scripts/fuzz $(FUZZTIME)

soak-release: ## Publish the module to a local proxy, and follow the guides with go get and go install.
	$(SOAK_TEST) ./internal/install -run '^TestPublished$$' -release

soak-race: ## Run all tests of the concurrent packages with the race detector.
	@$(NEED) "the race detector" gcc gcc libc6-dev
	$(SOAK_TEST) -race $(CONCURRENT)
	$(SOAK_TEST) -race -short ./etcdtest

soak-stress: ## Run 20,000 simulations with all kinds of faults.
	$(SOAK_TEST) ./raftsim -run '^TestStressSeeds$$' $(SEEDS)=$(or $(RUNS),20000)

soak-hashes: ## Compare the hashes of 1,000 runs on 64 bits, on 32 bits and in wasm.
	tools/scripts/same-hash $(or $(RUNS),1000) $(SEED)

soak-crash: ## Inject 1,000 power failures and disk errors into a server under load.
	$(SOAK_TEST) ./server -run 'PowerLoss|FailingDisk' -crashes $(or $(RUNS),1000)

soak-server: bin/compat/castaway bin/compat/serverbench ## Run castaway serve for ten minutes with abusive clients and kill -9.
	cd bin/compat && ./serverbench -castaway ./castaway -soak 10m $(ARGS)

soak-tabs: pack-npm ## Kill the tab that owns a store 100 times in Chromium, and check the history.
	@$(NEED_BROWSER)
	RUNS=$(or $(RUNS),100) $(BROWSER_TESTS) kills

soak-firefox: pack-npm ## Run the npm package's browser tests in Firefox, with 20 closed owner tabs (FIREFOX: its path).
	@$(NEED) "testing the npm package in Firefox" "$(FIREFOX)" firefox-esr
	FIREFOX="$$(command -v "$(FIREFOX)")" RUNS=$(or $(RUNS),20) $(BROWSER_TESTS) $(ARGS)

soak-etcdtest: ## Run the programs of docs/test/etcd-clients.md with 1,000 seeds each, and under Explore.
	$(SOAK_TEST) ./etcdtest/internal/programs -skip Guide -explore -castaway.schedules=$(or $(RUNS),1000)
	$(SOAK_TEST) ./etcdtest/internal/programs $(SEEDS)=$(or $(RUNS),1000)
	$(SOAK_TEST) ./etcdtest -run TestRightVersionsPass $(SEEDS)=$(or $(RUNS),1000)

soak-long-runs: ## Serve real clients for hours and by the thousand within a memory limit, then check 50 long runs with faults.
	for name in 30m 60m 24h watches burst connections; do \
		(cd internal/etcdtest/simserver && $(SOAK_TEST) -run '^TestScale$$' -scale $$name); \
	done
	$(SOAK_TEST) ./internal/etcdtest/simserver -run '^TestLongRun' $(SEEDS)=$(or $(RUNS),50)

soak-determinism: ## Check that programs under etcdtest have the same hash in 200 runs of each seed.
	$(SOAK_TEST) ./etcdtest -run '^Test(Counter|Lock|Watch|Replay)$$' $(SEEDS)=10 -repeats $(or $(RUNS),200)

soak-rafttest: ## Run our small Rafts, etcd's and hashicorp's with 2,000 seeds, and find every injected mistake.
	$(SOAK_TEST) ./rafttest/internal/rafts -run '^TestRaft$$' $(SEEDS)=$(or $(RUNS),2000)
	$(SOAK_TEST) ./rafttest/internal/rafts ./rafttest/internal/rafts/practical -skip '^TestRaft$$'
	cd tools/compat && $(SOAK_TEST) ./libraries $(SEEDS)=$(or $(RUNS),2000)

soak-compat: ## Run 10,000 random programs on etcd and on our store, and 2,000 with users and tokens.
	cd tools/compat && $(SOAK_TEST) . -v -run '^Test(Auth)?Programs$$' -rapid.checks=$(or $(RUNS),10000)

soak-faults: ## Apply the same faults to three etcd processes and to the simulation, and compare what clients get.
	cd tools/compat && $(SOAK_TEST) . -v -run '^TestFaults$$' -all-faults

soak-v2: ## Compare the v2 API with etcd 3.5 on 1,000 random programs (ARGS=-update records its responses).
	cd tools/compat && $(SOAK_TEST) . -v -run '^TestV2' -etcd35 -rapid.checks=$(or $(RUNS),1000) $(ARGS)

soak-etcd-raft: ## Fuzz our Raft core, etcd's, and mixed clusters with 1,000 runs per profile.
	cd tools/compat && $(SOAK_TEST) ./etcdraft -v -run '^TestCampaigns$$' -seed $(SEED) -runs $(or $(RUNS),1000)

soak-kubernetes: kubernetes-programs ## Run a real kube-apiserver on castaway serve and on castaway cluster.
	cd tools/compat/kubernetes && $(SOAK_TEST) -v $(ARGS)

bin/compat/castaway: FORCE
	$(Q)go build -o $@ ./cmd/castaway

bin/compat/serverbench: FORCE
	$(Q)cd tools/compat && go build -o ../../$@ ./serverbench

bin/compat/etcd: FORCE
	$(Q)cd tools/compat && go build -o ../../$@ go.etcd.io/etcd/server/v3

# The first build of kube-apiserver takes about ten minutes.
kubernetes-programs: bin/compat/castaway bin/compat/etcd
	cd tools/compat && go build -o ../../bin/compat/ go.etcd.io/etcd/etcdctl/v3 go.etcd.io/etcd/etcdutl/v3
	cd tools/compat/kubernetes && go build -o ../../../bin/compat/ \
		-ldflags "-X k8s.io/component-base/version.gitVersion=$$(go list -m -f '{{.Version}}' k8s.io/kubernetes)" \
		k8s.io/kubernetes/cmd/kube-apiserver

soak-npm-kills: pack-npm ## Kill Node 100 times while it writes to a directory.
	KILLS=$(or $(RUNS),100) $(PACKAGE_NPM) run --silent test -- package.test -t kills

soak-npm-tools: npm ## Use the npm package with TypeScript 5, webpack, esbuild, Vite 7 and React. It downloads them.
	@$(NEED_BROWSER)
	$(PACKAGE_NPM_WITH_BROWSER) test -- test/tools/ $(ARGS)
