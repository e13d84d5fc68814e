package generate

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// actionTypes returns the names of the types that implement action.Action, read from its source.
func actionTypes(t *testing.T) (names []string) {
	t.Helper()
	files, err := filepath.Glob("../../raftsim/action/*.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		source, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range source.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && f.Recv != nil && f.Name.Name == "retarget" {
				names = append(names, f.Recv.List[0].Type.(*ast.Ident).Name)
			}
		}
	}
	if len(names) < 20 {
		t.Fatalf("found only %v: where are the actions?", names)
	}
	return names
}

// Whoever adds a fault must also let the search draw it, scenarios say it, and the page offer it.
func TestEveryFault(t *testing.T) {
	menus, err := os.ReadFile("../../web/src/lab/stage/menu-items.ts")
	if err != nil {
		t.Fatal(err)
	}
	type example struct {
		action.Action
		members int
	}
	drawn := map[string]example{
		"SetWallClock": {action.SetWallClock{Member: 1, By: unit.Second}, 1}, // it changes nothing, so the search does not draw it
		"CorruptValue": {action.CorruptValue{Member: 1, Key: "a"}, 1},        // no replication survives it
	}
	for seed := range uint64(2000) {
		c := Case(&Profiles[seed%uint64(len(Profiles))], NewSource(seed))
		for _, s := range c.Config.Schedule {
			members := c.Config.Members
			if r, ok := s.Action.(action.Reconfigure); ok && len(r.Add)+len(r.AddLearner) == 0 {
				members = action.MaxIDs // it may name members that an earlier change adds
			}
			drawn[strings.TrimPrefix(fmt.Sprintf("%T", s.Action), "action.")] = example{s.Action, members}
		}
	}
	exec, err := os.ReadFile("../../raftsim/exec.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range actionTypes(t) {
		if !strings.Contains(string(exec), "case action."+name+":") {
			t.Errorf("action.%s is never executed: add a case to World.exec in raftsim/exec.go", name)
		}
		switch name {
		case "Invoke", "StartWatch", "StopWatch", "AskProgress": // what clients do is no fault
			continue
		case "ForceNewCluster", "SaveSnapshot", "RestoreSnapshot": // what follows is excused, so that the search would learn nothing
			continue
		case "Calm": // Settle does the same, and more
			continue
		case "When", "Each", "Split": // they combine faults, which the search does by itself
			continue
		}
		a, ok := drawn[name]
		if !ok {
			t.Errorf("action.%s is never drawn: add it to the table faults in faults.go, and run this test again", name)
			continue
		}
		if parsed, err := scenario.ParseAction(a.String(), a.members); err != nil || parsed.String() != a.String() {
			t.Errorf("a scenario can't say %q: add it to raftsim/scenario/action_*.go (read as %v, %v)", a, parsed, err)
		}
		if word := menuWord(a.Action); !strings.Contains(string(menus), word) {
			t.Errorf("action.%s: no menu in web/src/lab/stage/menu-items.ts has %q", name, word)
		}
	}
}

// menuWord returns the word that tells the action from others in the page's menus.
func menuWord(a action.Action) string {
	words := strings.Fields(a.String())
	if words[0] == "disk" || words[0] == "clock" {
		return words[2] // behind the member's name
	}
	return words[0]
}
