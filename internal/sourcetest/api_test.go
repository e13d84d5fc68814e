package sourcetest

import (
	"go/token"
	"go/types"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Reasons for a public package other than a guide.
const (
	// inAPI means that its types appear in the API of a package that a guide uses, directly or not.
	inAPI = "in an API"
	// embedsFiles means that it only embeds the files of its top-level folder, which no other package can do.
	embedsFiles = "embeds files"
)

// publicPackages lists all packages that users can import, each with a guide that uses it or another reason.
var publicPackages = map[string]string{
	"etcdtest":             "docs/test/etcd-clients.md",
	"etcdtest/faults":      "docs/test/etcd-clients.md",
	"examples":             embedsFiles,
	"fuzz":                 inAPI,
	"fuzz/simtest":         "docs/test/state-machines.md",
	"kv":                   "docs/serve/embed.md",
	"kv/auth":              inAPI,
	"kv/lease":             inAPI,
	"kv/machine":           "docs/test/state-machines.md",
	"kv/mvcc":              inAPI,
	"kv/watch":             inAPI,
	"linearize":            "docs/test/histories.md",
	"linearize/crosscheck": "docs/test/histories.md",
	"linearize/guarantee":  "docs/test/histories.md",
	"linearize/history":    "docs/test/histories.md",
	"linearize/kvcheck":    "docs/test/histories.md",
	"linearize/model":      "docs/test/histories.md",
	"linearize/report":     "docs/test/histories.md",
	"raft":                 inAPI,
	"raftsim":              "docs/test/state-machines.md",
	"raftsim/action":       "docs/test/state-machines.md",
	"raftsim/check":        "docs/test/state-machines.md",
	"raftsim/random":       inAPI,
	"raftsim/record":       inAPI,
	"raftsim/scenario":     "docs/test/state-machines.md",
	"raftsim/timeline":     "docs/test/state-machines.md",
	"raftsim/trace":        "docs/test/state-machines.md",
	"raftsim/unit":         "docs/test/state-machines.md",
	"raftsim/workload":     "docs/test/state-machines.md",
	"rafttest":             "docs/teach/your-raft.md",
	"rafttest/sync":        "docs/teach/your-raft.md",
	"replica":              inAPI,
	"replica/wal":          inAPI,
	"server":               "docs/serve/embed.md",
	"server/embed":         "docs/serve/embed.md",
	"web":                  embedsFiles,
}

const maxPublicPackages = 40

func isInternal(importPath string) bool { return strings.Contains(importPath, "/internal/") }

func TestPublicPackagesAreListed(t *testing.T) {
	if len(publicPackages) > maxPublicPackages {
		t.Errorf("there are %d public packages; the limit is %d", len(publicPackages), maxPublicPackages)
	}
	for _, p := range readModule(t, token.NewFileSet()) {
		if p.files[0].Name.Name != "main" && !isInternal(p.path()) && publicPackages[p.dir] == "" {
			t.Errorf("%s is public: make it internal or, if users need it, add it to publicPackages", p.dir)
		}
	}
}

// Each public package is needed, and its API mentions no type that users can't name.
func TestPublicAPI(t *testing.T) {
	var needed []string
	for dir, reason := range publicPackages {
		if reason != inAPI {
			needed = append(needed, dir)
		}
		use := regexp.MustCompile(`\b` + dir + "[\"`]|\\b" + path.Base(dir) + `\.[A-Z]`)
		if path.Ext(reason) == ".md" && !use.MatchString(read(t, reason)) {
			t.Errorf("%s does not use %s", reason, dir)
		}
	}

	imports := exports(t, token.NewFileSet(), slices.Collect(maps.Keys(publicPackages))...)
	for i := 0; i < len(needed); i++ {
		p, err := imports.Import(module + "/" + needed[i])
		if err != nil {
			t.Fatal(err)
		}
		for _, declaration := range exportedDeclarations(p) {
			types.TypeString(declaration.Type(), func(mentioned *types.Package) string {
				switch dir, isOurs := strings.CutPrefix(mentioned.Path(), module+"/"); {
				case isInternal(mentioned.Path()):
					t.Errorf("%s: %s has a type of %s", needed[i], declaration.Name(), dir)
				case isOurs && !slices.Contains(needed, dir):
					needed = append(needed, dir)
				}
				return ""
			})
		}
	}

	for dir := range publicPackages {
		if !slices.Contains(needed, dir) {
			t.Errorf("no public API has a type of %s: make it internal", dir)
		}
	}
}

// exportedDeclarations returns the exported functions, variables, types, methods and fields of p.
func exportedDeclarations(p *types.Package) (list []types.Object) {
	for _, name := range p.Scope().Names() {
		object := p.Scope().Lookup(name)
		if _, isConstant := object.(*types.Const); isConstant || !object.Exported() {
			continue
		}
		list = append(list, object)
		if name, isType := object.(*types.TypeName); !isType || name.IsAlias() {
			continue
		}

		for method := range object.Type().(*types.Named).Methods() {
			list = append(list, method)
		}
		if s, isStruct := object.Type().Underlying().(*types.Struct); isStruct {
			for field := range s.Fields() {
				list = append(list, field)
			}
		} else {
			list = append(list, types.NewVar(token.NoPos, p, name, object.Type().Underlying()))
		}
	}
	return slices.DeleteFunc(list, func(o types.Object) bool { return !o.Exported() })
}
