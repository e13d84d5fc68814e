# The parts of `make bench`. Raw results stay in bin/bench, for comparisons with benchstat.

BENCH ?= .
# benchstat needs six samples for a confidence interval.
ROUNDS ?= 6

# $(call measure,COMMAND) runs a command that prints benchmark results ROUNDS times, and summarizes them. Each
# implementation runs once per round, so they alternate.
define measure
	@mkdir -p bin/bench
	$(Q)for ((round = 0; round < $(ROUNDS); round++)); do ($(1)); done | tee bin/bench/$(@:bench-%=%).txt
	$(Q)$(BENCHSTAT) -col /impl bin/bench/$(@:bench-%=%).txt
endef

GO_BENCH = go test -run '^$$' -benchmem -timeout 1h

bench-go: $(BENCHSTAT) ## The Go benchmarks (BENCH: a regular expression; ARGS: packages; ROUNDS: samples).
	$(call measure,$(GO_BENCH) -bench '$(BENCH)' $(or $(ARGS),-short ./...))

bench-wasm: $(BENCHSTAT) ## The checker, the levels and the exercises, compiled to wasm.
	$(call measure,GOOS=js GOARCH=wasm $(GO_BENCH) -exec="'$(CURDIR)/tools/scripts/in-node'" \
		-bench 'Exercise|Level|With(out)?Log/clients=(16|64)/.*operations=10000$$' \
		./linearize/kvcheck ./teach/exercises ./teach/level)

bench-web: build site ## The playground in Chromium: download, start-up, frame times and memory.
	$(Q)$(WITH_BROWSER) $(WEB) bench

bench-npm: $(TEST_ARCHIVE) bin/compat/castaway $(BENCHSTAT) ## The npm package in Chromium and Node, beside its peers, and reopening a large store.
	$(Q)$(WITH_BROWSER) $(PACKAGE) bench -- $(ROUNDS)
	$(Q)rm -rf bin/compat/reopen
	$(call measure,node wasm/npm/bench/node.js bin/compat && node wasm/npm/bench/reopen.js bin/compat/castaway bin/compat/reopen)

bench-compat: $(BENCHSTAT) ## The store and the Raft core, compared with etcd's (BENCH: a regular expression).
	$(call measure,cd tools/compat && $(GO_BENCH) -bench '$(BENCH)' . ./etcdraft)

bench-server: $(BENCHSTAT) bin/compat/castaway bin/compat/etcd bin/compat/serverbench ## castaway serve, compared with etcd (ARGS="-keys 1000000 -value 256": a large store; ARGS=-abuse=.: abusive clients).
	$(call measure,cd bin/compat && ./serverbench -castaway ./castaway -etcd ./etcd $(ARGS))

bench-kubernetes: $(BENCHSTAT) kubernetes-programs ## castaway serve and etcd under kube-apiserver.
	$(call measure,cd tools/compat/kubernetes && go test -count=1 -timeout 1h -run 'Cost|Envtest' -cost $(ARGS))
