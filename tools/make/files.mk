# How the files of the site, the npm package and the tools are made.

.PHONY: engine page link-wasm link-generators

WEB_DEPENDENCIES := web/node_modules/.package-lock.json
PACKAGE_DEPENDENCIES := wasm/npm/node_modules/.package-lock.json

%/node_modules/.package-lock.json: %/package.json %/package-lock.json
	@echo "install $(@D)"
	$(Q)npm --prefix $* ci --no-audit --no-fund --prefer-offline --ignore-scripts >/dev/null
	@touch $@

# The engine: all that the site needs from Go. The go command knows best whether anything has changed, so it always
# runs. A file is replaced only if its bytes differ, so that nothing after it is rebuilt needlessly.

SITE_MODULES := $(patsubst %,web/engine/%.wasm,castaway tasks terminal)
STORE_MODULES := wasm/npm/modules/node.wasm wasm/npm/modules/go.js
ENGINE := $(SITE_MODULES) $(STORE_MODULES) web/engine/wasm_exec.js web/engine/bugs web/engine/lessons \
	web/engine/questions web/engine/recordings
SLIM := $(wildcard tools/slim/*.go) internal/goruntime/versions.txt

# The engine has the version that castaway version shows. The other modules have none, so a commit leaves them unchanged.
VERSION = github.com/castaway-kv/castaway/wasm/internal/lab/session.Engine=$$(go version -m bin/slim | awk '$$1 == "mod" { print $$3 }')

engine: $(WEB_DEPENDENCIES) $(ENGINE)

bin/slim: FORCE
	$(Q)go build -o $@ ./tools/slim

link-wasm: bin/slim
	$(Q)tools/scripts/for-wasm go build -buildvcs=false -ldflags='-s -w' -ldflags="./wasm=-s -w -X '$(VERSION)'" \
		-o bin/wasm/ ./wasm ./wasm/{tasks,terminal} ./wasm/internal/lab/questionpage/record

$(patsubst %,bin/wasm/%.wasm,castaway tasks terminal record): bin/wasm/%.wasm: link-wasm
	@linked=bin/wasm/$(*:castaway=wasm); cmp -s $$linked $@ || cp $$linked $@

$(SITE_MODULES): web/engine/%: bin/wasm/% $(SLIM) | web/engine/wasm_exec.js
	@echo "build $@"
	$(Q)bin/slim $< $@

bin/wasm/node.wasm: bin/slim FORCE
	$(Q)tools/scripts/for-wasm --wasi go build -buildvcs=false -buildmode=c-shared -ldflags='-s -w' -o bin/wasm/node ./wasm/node
	@cmp -s bin/wasm/node $@ || cp bin/wasm/node $@

wasm/npm/modules/node.wasm: bin/wasm/node.wasm $(SLIM)
	@echo "build $@"
	$(Q)bin/slim $< $@

web/engine/wasm_exec.js: FORCE
	@mkdir -p $(@D)
	@glue="$$(go env GOROOT)/lib/wasm/wasm_exec.js"; cmp -s "$$glue" $@ || cp -f "$$glue" $@

wasm/npm/modules/go.js: FORCE
	@wasm/npm/scripts/wrap-go | cmp -s - $@ || wasm/npm/scripts/wrap-go >$@

# The figures of the bug pages and the lessons are computed by two programs. One go command builds both, because two at
# once would each compile the simulator. It touches even a program that is up to date, so the rules use copies.
link-generators:
	$(Q)go build -buildvcs=false -ldflags='-s -w' -o bin/generators/linked/ ./teach/internal/{bugsgen,lessonsgen}

bin/generators/bugsgen bin/generators/lessonsgen: link-generators
	@linked=$(@D)/linked/$(@F); cmp -s $$linked $@ || { rm -f $@ && cp $$linked $@; }

# make does not delete a folder after an error, so each is written elsewhere first.
web/engine/bugs: bin/generators/bugsgen $(shell find examples/bugs) | web/engine/wasm_exec.js
	@echo "build $@"
	$(Q)rm -rf $@ $<.out && $< -pages -out $<.out && mv $<.out $@

web/engine/lessons: bin/generators/lessonsgen $(shell find examples/histories/puzzles) | web/engine/wasm_exec.js
	@echo "build $@"
	$(Q)rm -rf $@ $<.out && $< -pages $<.out && mv $<.out $@

# Go's glue for Node has room for only a small environment.
web/engine/questions: bin/wasm/record.wasm | web/engine/wasm_exec.js
	@echo "build $@"
	$(Q)rm -rf $@ $<.out && mkdir $<.out
	$(Q)env -i "$$(node -p process.execPath)" "$$(go env GOROOT)/lib/wasm/wasm_exec_node.js" $< $<.out
	$(Q)mv $<.out $@

web/engine/recordings: web/engine/castaway.wasm web/engine/lessons web/build/recorder.ts web/src/engine/opening.ts
	@echo "build $@"
	$(Q)rm -rf $@ bin/recordings && mkdir bin/recordings && node web/build/recorder.ts bin/recordings && mv bin/recordings $@

# The site.

page: web/dist/index.html

web/src/lessons/texts.ts: teach/lessons/en $(wildcard teach/lessons/en/*.md teach/exercises/*.task)
	$(Q)go generate ./teach/internal/lessonsgen

# The site shows the guides, and the source files that they link to. The last build tells which those are.
SOURCE_PAGES := $(subst /dot-,/.,$(shell find web/dist/docs/source -name '*.html' 2>/dev/null))
DOCS := $(shell find docs *.md) $(wildcard $(SOURCE_PAGES:web/dist/docs/source/%.html=%))

# Modification times don't show that a file was deleted, or that the target of a dead link has appeared. This list does.
LIST_WITH_GIT := git ls-files --cached --others --deleted --exclude-standard
LIST_WITHOUT_GIT := find . \( -name .git -o -name node_modules -o -path ./bin -o -path './web/dist*' -o -path ./web/engine \
	-o -path ./web/shots -o -path ./wasm/npm/dist -o -path ./wasm/npm/modules \) -prune -o -type f -print

bin/file-names: FORCE
	@mkdir -p $(@D)
	@$(if $(HAS_GIT),$(LIST_WITH_GIT),$(LIST_WITHOUT_GIT)) | sort >$@.new
	@cmp -s $@.new $@ || cp $@.new $@

web/dist/index.html: bin/file-names $(WEB_DEPENDENCIES) $(ENGINE) $(DOCS) tools/scripts/notices.mjs \
		$(shell find web/{*.html,vite.config.ts,tsconfig.json,public,src,build} wasm/npm/src examples teach report/figure -type f ! -name '*.go') \
		$(wildcard etcdtest/internal/programs/testdata/front/*)
	@echo "build web/dist"
	$(Q)$(WEB) build -- --logLevel warn
	$(Q)node tools/scripts/notices.mjs site >web/dist/THIRD_PARTY_NOTICES.txt
	@touch $@

# The command embeds the site compressed, and serves it that way. The folder appears only when it is complete.
EMBEDDED_SITE := web/dist-gzip

$(EMBEDDED_SITE): web/dist/index.html
	@echo "build $@"
	$(Q)rm -rf $@ bin/$(@F)
	$(Q)cp -R web/dist bin/$(@F)
	$(Q)gzip -rn bin/$(@F)
	$(Q)mv bin/$(@F) $@

# The npm package. Most tests don't need the module of its entry castaway/test, which takes long to build. Their archive
# may lack it, so only `make npm` copies that to the name of a release.

ETCD_MODULE := wasm/npm/modules/etcd.wasm.gz
TEST_ARCHIVE := bin/npm/for-tests.tgz
RELEASE_ARCHIVE = bin/castaway-$(shell node -p 'require("./wasm/npm/package.json").version').tgz

$(TEST_ARCHIVE): $(STORE_MODULES) $(PACKAGE_DEPENDENCIES) LICENSE go.mod web/tsconfig.json tools/scripts/notices.mjs \
		$(shell find wasm/npm/{src,scripts,modules/*ts,*.json,*.md})
	@echo "build wasm/npm/dist"
	$(Q)rm -rf wasm/npm/dist
	$(Q)$(PACKAGE) build
	$(Q)cp LICENSE wasm/npm
	$(Q)node tools/scripts/notices.mjs npm >wasm/npm/THIRD_PARTY_NOTICES.txt
	$(Q)mkdir -p $(@D) && cd $(@D) && mv "$$(npm pack --silent "$(CURDIR)/wasm/npm")" $(@F)

# The package's tests exchange data with the command. This copy has no site, so they need not wait for one.
TEST_COMMAND := bin/npm/castaway

$(TEST_COMMAND): FORCE
	$(Q)go build -buildvcs=false -ldflags='-s -w' -o $@ ./cmd/castaway

# The tag omits gRPC's debug pages, whose templates would keep the linker from removing unused methods.
$(ETCD_MODULE): bin/slim FORCE
	@echo "build $@"
	$(Q)tools/scripts/for-wasm go build -tags grpcnotrace -ldflags='-s -w' -o bin/wasm/ ./wasm/etcd
	$(Q)bin/slim bin/wasm/etcd bin/wasm/etcd.wasm
	$(Q)gzip -dc $@ 2>/dev/null | cmp -s - bin/wasm/etcd.wasm || gzip -nc bin/wasm/etcd.wasm >$@

# Tools are pinned in their own module, so that their dependencies don't affect ours.

LINT := bin/tools/golangci-lint
VET := bin/tools/vet
BENCHSTAT := bin/tools/benchstat

$(LINT): MAIN := github.com/golangci/golangci-lint/v2/cmd/golangci-lint
$(BENCHSTAT): MAIN := golang.org/x/perf/cmd/benchstat
$(VET): MAIN := ./vet
$(LINT) $(VET) $(BENCHSTAT): tools/lint/go.mod tools/lint/go.sum
	@echo "build $@"
	$(Q)cd tools/lint && go build -ldflags='-s -w' -o ../../$@ $(MAIN)

TESTREPORT := bin/tools/testreport

$(TESTREPORT): FORCE
	$(Q)go build -o $@ ./tools/testreport
