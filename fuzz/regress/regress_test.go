package regress

import (
	"cmp"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/testutil/overlaytest"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

var (
	keepDir = flag.String("keep", "", "write the edited sources and overlay.json to this absolute `directory`")
	isChild = flag.Bool("child", false, "instead of testing, print the result of the scenario on standard input")
)

// The build with the edits is this test program itself. It thus checks a scenario in the same way, and has no source
// that the cache of go test overlooks.
func TestMain(m *testing.M) {
	flag.Parse()
	if !*isChild {
		os.Exit(m.Run())
	}

	text, err := io.ReadAll(os.Stdin)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Print(run(string(text)))
}

// passed is the result of a scenario that does not fail.
const passed = "passed"

// run returns passed, or the first failure of a scenario. Only a violation that no fault excuses starts with the name
// of its property.
//
// The fuzzer's checks come second, because its monitor stops a run as soon as a member deviates from the fixed code.
// That would hide whether the scenario still reaches the harm that the fix prevents, such as a stale read.
func run(text string) string {
	if result := runWithoutMonitor(text); result != passed {
		return result
	}

	c, err := fuzz.Parse(text)
	if err != nil {
		return "invalid: " + err.Error()
	}
	switch o, err := fuzz.Run(&c); {
	case err != nil:
		return "invalid: " + err.Error()
	case o.Property != "" && o.Excuse == "":
		return o.Property + ": " + o.Detail
	case o.Undecided:
		return "undecided: " + o.Detail
	}
	return passed
}

// runWithoutMonitor checks the properties and the expectations of a scenario. An excused violation passes only if the
// scenario expects it.
func runWithoutMonitor(text string) (result string) {
	defer func() {
		if p := recover(); p != nil {
			result = fmt.Sprintf("panic: %v\n%s", p, debug.Stack())
		}
	}()

	s, err := scenario.Parse(text)
	if err != nil {
		return "invalid: " + err.Error()
	}
	r, err := scenario.Run(s, scenario.Options{})
	if err != nil {
		return "invalid: " + err.Error()
	}

	if r.VerdictName() == linearize.Violation.String() {
		return formatViolation(r)
	}
	for _, e := range r.Expectations {
		if !e.Holds {
			return e.Text + ": " + e.Found
		}
	}
	if !r.OK() && r.Checks().Deciding().Skip == nil { // many fixes are about skipping an action
		return "unexpected verdict: " + r.VerdictName()
	}
	return passed
}

func formatViolation(r *scenario.Result) string {
	if v := r.World.Violation(); v != nil {
		return v.Property + ": " + v.Detail
	}
	if r.Verdict.Result == linearize.Violation {
		return fuzz.Linearizability + ": " + r.Verdict.Reason
	}
	p := linearize.FirstViolated(r.Guarantees)
	return string(p.Name) + ": " + p.Reason
}

// runEdited is run in program, the build with all edits, of which only those of the named scenario are active.
func runEdited(t *testing.T, program, name, text string) string {
	t.Helper()
	child := exec.CommandContext(t.Context(), program, "-child")
	child.Env = append(os.Environ(), overlaytest.Variable+"="+name)
	child.Stdin = strings.NewReader(text)

	out, err := child.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return string(out)
}

// forEachScenario runs test as a subtest for each scenario file.
func forEachScenario(t *testing.T, test func(t *testing.T, name, text string)) {
	files, err := filepath.Glob("*.scenario")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}

	for _, file := range files {
		name := strings.TrimSuffix(file, ".scenario")
		t.Run(name, func(t *testing.T) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			test(t, name, string(text))
		})
	}
}

// writeOverlay applies the edits of all scenarios to copies in dir, and returns the file for go build -overlay.
func writeOverlay(t *testing.T, dir string) string {
	t.Helper()
	bugs := map[string][]overlaytest.Edit{}
	for name, u := range undos {
		bugs[name] = u.edits
	}
	return overlaytest.Write(t, "../..", dir, bugs)
}

func TestPassesWithFix(t *testing.T) {
	forEachScenario(t, func(t *testing.T, _, text string) {
		if !strings.HasPrefix(text, "castaway 1\n# ") {
			t.Error("the second line must be a comment that says why the scenario is kept")
		}
		if result := run(text); result != passed {
			t.Error(result)
		}
	})
}

// ordinaryRun has only common faults. The original bugs went unnoticed in such runs, so every edit must pass it.
const ordinaryRun = `castaway 1
client A mixed k
client B fenced-lock lock precious ttl 1s
at 1s crash leader
at 1.5s settle 1.5s
run 3s
expect settled`

func TestFailsWithoutFix(t *testing.T) {
	program := overlaytest.Build(t, writeOverlay(t, t.TempDir()), ".", "test", "-c", "-vet=off")

	forEachScenario(t, func(t *testing.T, name, text string) {
		if len(undos[name].edits) == 0 || run(text) != passed {
			t.Fatal("first fix what TestScenariosAndEditsMatch or TestPassesWithFix reports")
		}
		if result := runEdited(t, program, "", text); result != passed {
			t.Fatalf("it fails although no edit is active; does every edit depend on INJECTED?\n%s", result)
		}
		if result := runEdited(t, program, name, ordinaryRun); result != passed {
			t.Errorf("its edits break even an ordinary run, so they do more than undo the fix:\n%s", result)
		}

		want := undos[name].failure
		switch result := runEdited(t, program, name, text); {
		case result == passed:
			t.Error(`it no longer reaches its bug: repair it as fuzz/regress/README.md describes`)
		case !regexp.MustCompile("^(?s:" + want + ")").MatchString(result):
			t.Errorf("it fails in another way than undo_test.go states:\n got %s\nwant %s", result, want)
		}
	})
}

func TestScenariosAndEditsMatch(t *testing.T) {
	forEachScenario(t, func(t *testing.T, name, _ string) {
		if u := undos[name]; u.failure == "" || len(u.edits) == 0 {
			t.Error("add the edits that undo its fix, and the failure that they cause, to undo_test.go")
		}
	})
	for name := range undos {
		if _, err := os.Stat(name + ".scenario"); err != nil {
			t.Errorf("%v: add the scenario, or delete its entry in undo_test.go", err)
		}
	}
}

func TestEditsApply(t *testing.T) {
	dir := cmp.Or(*keepDir, t.TempDir())
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	writeOverlay(t, dir)
}

func TestResults(t *testing.T) {
	const (
		put     = "castaway 1\nmembers 1\nbeyond-model\nat 1s client you put k 1\n"
		corrupt = put + "at 1.1s disk S1 corrupt-value k\nat 1.2s client you get k\n"
	)
	for text, want := range map[string]string{
		put + "run 2s\nexpect value k 1":           passed,
		put + "run 2s\nexpect value k 2":           "expect value k 2: ",
		put + "run 2s\nexpect nonsense":            "invalid: ",
		corrupt + "run 2s":                         "unexpected verdict: excused",
		corrupt + "run 2s\nexpect verdict excused": passed,
	} {
		if got := run(text); !strings.HasPrefix(got, want) {
			t.Errorf("%s\n got %s\nwant %s", text, got, want)
		}
	}
}
