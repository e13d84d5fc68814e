# The npm package in wasm/npm.

PACKAGE_NPM := npm --prefix wasm/npm
PACKAGE_NODE_MODULES := wasm/npm/node_modules/.package-lock.json
PACKAGE_NPM_WITH_BROWSER = CHROMIUM="$$(command -v "$(CHROMIUM)")" $(PACKAGE_NPM) run --silent
BROWSER_TESTS = $(PACKAGE_NPM_WITH_BROWSER) test:browser --
# What the package's entry for the store needs. The site needs it too.
STORE_MODULES := wasm/npm/modules/node.wasm wasm/npm/modules/go.js
# The module of the entry castaway/test. It is compressed, because everybody who installs the package gets it.
ETCD_MODULE := wasm/npm/modules/etcd.wasm.gz

# Most tests don't need $(ETCD_MODULE), which takes long to build. Their archive may lack it, so it has a directory and a
# name of its own. Only `make npm` copies it to the name of a release.
TEST_ARCHIVE := bin/npm/for-tests.tgz
RELEASE_ARCHIVE = bin/castaway-$(shell node -p 'require("./wasm/npm/package.json").version').tgz

pack-npm: $(STORE_MODULES) $(PACKAGE_NODE_MODULES) FORCE
	@echo "build wasm/npm/dist"
	$(Q)rm -rf wasm/npm/dist
	$(Q)$(PACKAGE_NPM) run --silent build
	$(Q)cp LICENSE wasm/npm
	$(Q)node tools/scripts/notices.mjs npm >wasm/npm/THIRD_PARTY_NOTICES.txt
	$(Q)mkdir -p $(dir $(TEST_ARCHIVE))
	$(Q)cd $(dir $(TEST_ARCHIVE)) && mv "$$(npm pack --silent "$(CURDIR)/wasm/npm")" $(notdir $(TEST_ARCHIVE))

wasm/npm/modules/%.wasm: bin/slim FORCE
	@echo "build $@"
	$(Q)tools/scripts/go-wasm build -ldflags='-s -w' -o bin/$*-whole.wasm ./wasm/$*
	$(Q)bin/slim bin/$*-whole.wasm bin/$*.wasm
	@cmp -s bin/$*.wasm $@ || cp bin/$*.wasm $@

# The tag omits gRPC's debug pages, whose templates would keep the linker from removing unused methods.
$(ETCD_MODULE): bin/slim FORCE
	@echo "build $@"
	$(Q)tools/scripts/go-wasm build -tags grpcnotrace -ldflags='-s -w' -o bin/etcd-whole.wasm ./wasm/etcd
	$(Q)bin/slim bin/etcd-whole.wasm bin/etcd.wasm
	$(Q)gzip -dc $@ 2>/dev/null | cmp -s - bin/etcd.wasm || gzip -nc bin/etcd.wasm >$@

wasm/npm/modules/go.js: FORCE
	@wasm/npm/scripts/wrap-go | cmp -s - $@ || wasm/npm/scripts/wrap-go >$@

$(PACKAGE_NODE_MODULES): wasm/npm/package.json wasm/npm/package-lock.json
	@echo "install wasm/npm/node_modules"
	$(Q)$(PACKAGE_NPM) ci --no-audit --no-fund --prefer-offline >/dev/null
	@touch $@
