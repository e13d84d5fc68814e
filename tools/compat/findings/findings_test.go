package findings

import (
	"flag"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var only = flag.String("only", "", "rerun just the finding with this name, and print its failures")

// A finding is a row of docs/findings.md.
type finding struct {
	name     string // its test is Test<name>
	module   string
	control  string // its control is Test<control>Control
	symptoms []string
	fault    string // the kind that etcdtest must report, if the bug needs a fault
}

const (
	raftModule    = "github.com/hashicorp/raft"
	etcdModule    = "go.etcd.io/etcd/client/v3"
	goMicroModule = "github.com/go-micro/plugins/v4/sync/etcd"
)

var (
	blocksOthers      = []string{"a failed Lock still blocks other clients"}
	expiredWaiterWins = []string{"a waiter wins although its lease has expired"}
)

var findings = []finding{
	{"RaftCommit", raftModule, "RaftCommit", []string{"a follower applies an entry that was never committed"}, ""},
	{"Sponge", "github.com/go-dev-frame/sponge", "Hold", []string{"a second client takes a lock that is still held"}, ""},
	{"Limiters", "github.com/mennanov/limiters", "FailedLock", blocksOthers, "lost-response"},
	{"Kvtools", "github.com/kvtools/etcdv3", "FailedLock", blocksOthers, "lost-response"},
	{"GoMicroLock", goMicroModule, "FailedLock", blocksOthers, "lost-response"},
	{"GoMicroStatus", goMicroModule, "Status", []string{"a replaced leader is never told"}, "lease-outage"},
	{"Gocron", "github.com/go-co-op/gocron-etcd-elector", "Campaign", []string{"the only candidate never becomes the leader"}, "lost-request"},
	{"Gocsi", "github.com/dell/gocsi", "FailedLock", []string{"TryLock panics: TryMutex: TryLock panic"}, "lost-response"},

	{"Election", etcdModule, "Waiter", expiredWaiterWins, "program-pause"},
	{"RWMutex", etcdModule, "Waiter", expiredWaiterWins, "program-pause"},
	{"Recipes", etcdModule, "Compaction", []string{"Dequeue panics: runtime error: invalid memory address", "Wait passes a barrier that is still held"}, "compaction"},
	{"Unlock", etcdModule, "Unlock", []string{"an old Unlock releases a later acquisition"}, "late-write"},
	{"RaftSnapshot", raftModule, "RaftSnapshot", []string{"a follower installs the same snapshot over and over"}, ""},
}

// dirs returns the packages that test the finding. etcdtest can only test etcd clients.
func (f finding) dirs() []string {
	if f.module == raftModule {
		return []string{"direct"}
	}
	return []string{"simulated", "direct"}
}

func TestFindings(t *testing.T) {
	selected := selectFindings(t)
	binaries := map[string]string{"simulated": build(t, "simulated"), "direct": build(t, "direct")}

	for _, f := range selected {
		for _, dir := range f.dirs() {
			want := f.symptoms
			if dir == "simulated" && f.fault != "" {
				want = append([]string{" " + f.fault + ": "}, want...)
			}

			t.Run(f.name+"/"+dir, func(t *testing.T) {
				t.Parallel()

				bug := runTest(t, binaries[dir], dir, "Test"+f.name)
				if !bug.failedWith(want...) {
					t.Errorf("the test should fail with %q:\n%s", want, bug.output)
				} else if *only != "" {
					t.Logf("the bug appears as expected:\n%s", bug.output)
				}

				if control := runTest(t, binaries[dir], dir, "Test"+f.control+"Control", "-test.v"); !control.passed() {
					t.Errorf("the control should pass:\n%s", control.output)
				}
			})
		}
	}
}

func selectFindings(t *testing.T) []finding {
	if *only == "" {
		return findings
	}
	i := slices.IndexFunc(findings, func(f finding) bool { return f.name == *only })
	if i < 0 {
		t.Fatalf("no finding is named %q; see docs/findings.md for the names", *only)
	}
	return findings[i : i+1]
}

// build compiles a package's tests once, because go test would link them again for each run.
func build(t *testing.T, dir string) string {
	binary := filepath.Join(t.TempDir(), dir+".test")
	if output, err := exec.Command("go", "-C", dir, "test", "-c", "-o", binary).CombinedOutput(); err != nil {
		t.Fatalf("building %s: %v\n%s", dir, err, output)
	}
	return binary
}

type result struct {
	output    string
	hasFailed bool
}

func runTest(t *testing.T, binary, dir, test string, flags ...string) result {
	command := exec.CommandContext(t.Context(), binary, append(flags, "-test.run=^"+test+"$", "-test.timeout=10m")...)
	command.Dir = dir
	output, err := command.CombinedOutput()
	return result{string(output), err != nil}
}

func (r result) failedWith(texts ...string) bool {
	isMissing := func(text string) bool { return !strings.Contains(r.output, text) }
	return r.hasFailed && !slices.ContainsFunc(texts, isMissing)
}

// passed needs the output of -test.v, because a test binary also succeeds if no test has the requested name.
func (r result) passed() bool {
	return !r.hasFailed && strings.Contains(r.output, "--- PASS: ")
}

func TestWrongResultsAreRejected(t *testing.T) {
	for _, r := range []result{{"symptom, fault", false}, {"symptom", true}, {"panic: no etcd", true}} {
		if r.failedWith("symptom", "fault") {
			t.Errorf("%+v counts as the bug", r)
		}
	}
	for _, r := range []result{{"testing: warning: no tests to run\nPASS", false}, {"--- PASS: TestA/b\nFAIL", true}} {
		if r.passed() {
			t.Errorf("%+v counts as a passing control", r)
		}
	}
}
