package simtest

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// ballot counts votes: "ann 3" is ann's third vote, and returns her total.
type ballot struct {
	votes map[string]int
	// bug is "repeated" if a retried vote counts again, "panic" if a third vote panics, and "random" if
	// results are nondeterministic.
	bug string
}

// dice stands in for random numbers, with which a test of the report would be flaky.
var dice atomic.Int64

func (b *ballot) Apply(command string) string {
	var name string
	var n int
	if _, err := fmt.Sscan(command, &name, &n); err != nil {
		return err.Error()
	}
	if b.votes[name] < n || b.bug == "repeated" {
		b.votes[name]++
	}
	if b.bug == "panic" && n == 3 {
		panic("third vote")
	}
	if b.bug == "random" && dice.Add(1)%50 == 0 {
		return "many"
	}
	return fmt.Sprint(b.votes[name])
}

func (b *ballot) Query(name string) string { return fmt.Sprint(b.votes[name]) }

func (b *ballot) Clone() machine.StateMachine { return &ballot{maps.Clone(b.votes), b.bug} }

func (b *ballot) Save() string {
	state, _ := json.Marshal(b.votes) // a map of numbers always works
	return string(state)
}

func (b *ballot) Restore(state string) (machine.StateMachine, error) {
	c := &ballot{bug: b.bug}
	return c, json.Unmarshal([]byte(state), &c.votes)
}

// voter votes continuously, and retries each vote until it gets a response.
var voter = &workload.Commands{
	Command: func(t *raftsim.Turn, n int) string { return fmt.Sprint(t.Name, " ", n) },
	Query:   func(t *raftsim.Turn) string { return t.Name },
}

func election(bug string) func(uint64) raftsim.Config {
	return func(seed uint64) raftsim.Config {
		c := raftsim.DefaultConfig(3)
		c.Seed = seed
		c.Machine = &ballot{votes: map[string]int{}, bug: bug}
		c.Snapshots.Every = 50
		for _, name := range []string{"ann", "bob"} {
			c.Clients = append(c.Clients, raftsim.Client{
				Name: name, Workload: voter, Timeout: 500 * unit.Millisecond, Think: unit.Range{Max: 100 * unit.Millisecond},
			})
		}
		return c
	}
}

// countedOnce checks that no vote counts twice.
func countedOnce(w *raftsim.World) error {
	for _, op := range w.History() {
		command := op.Request.(kv.CommandRequest).Command
		if _, n, isVote := strings.Cut(command, " "); isVote && op.Response != nil && op.Response.(kv.CommandResponse).Result != n {
			return fmt.Errorf("vote %q returned %v", command, op.Response)
		}
	}
	return nil
}

func TestRun(t *testing.T) { Run(t, election(""), Seeds(30), Check(countedOnce)) }

// TestInjected fails, for TestFindings, if BUG names a bug.
func TestInjected(t *testing.T) {
	if bug, ok := os.LookupEnv("BUG"); ok {
		Run(t, election(bug), Seeds(30), Check(countedOnce))
	}
}

// TestIdle fails, for TestNothingTested, if BUG says why its seeds test nothing.
func TestIdle(t *testing.T) {
	text, ok := map[string]string{
		"no client":           "run 1s",
		"no cluster survives": "beyond-model\nclient a manual\nat 1s client a put x 1\nat 2s disk S1 corrupt-value x\nrun 3s",
	}[os.Getenv("BUG")]
	if !ok {
		return
	}
	s, err := scenario.Parse("castaway 1\n" + text)
	if err != nil {
		t.Fatal(err)
	}
	Run(t, func(uint64) raftsim.Config { return s.Config() }, Seeds(1))
}

func TestNothingTested(t *testing.T) {
	for _, reason := range []string{"no client", "no cluster survives"} {
		if out, _ := runInjected(t, reason, "^TestIdle$"); !regexp.MustCompile("nothing was tested: .*" + reason).MatchString(out) {
			t.Errorf("%s:\n%s", reason, out)
		}
	}
}

// runInjected runs TestInjected in a process of its own, which must fail, and returns its output.
func runInjected(t *testing.T, bug, pattern string, flags ...string) (output, temp string) {
	t.Helper()
	temp = t.TempDir()
	self, _ := os.Executable() // unlike os.Args[0], it survives t.Chdir
	cmd := exec.Command(self, append(flags, "-test.run", pattern)...)
	cmd.Env = append(os.Environ(), "BUG="+bug, "TMPDIR="+temp, "TMP="+temp)
	out, err := cmd.CombinedOutput()
	if err == nil {
		t.Fatalf("bug %s is not found:\n%s", bug, out)
	}
	return string(out), temp
}

// Run finds injected bugs, shrinks what it finds to a few actions, and prints a command that repeats
// exactly that seed.
func TestFindings(t *testing.T) {
	for bug, sentence := range map[string]string{
		"repeated": `seed \d+: vote "(ann|bob) \d+" returned \d+ \(countedOnce\)`,
		"panic": `seed \d+: the state machine of S\d panics: third vote \(StateMachineSafety\)\s+Apply\("\w+ 3"\) panics: third vote\s+` +
			`\S+simtest_test.go:\d+: simtest.\(\*ballot\).Apply\s+To reproduce(?s:.*)smallest`,
	} {
		out, temp := runInjected(t, bug, "^TestInjected$")
		t.Log(out)
		if !regexp.MustCompile(`simtest_test\.go:\d+: ` + sentence).MatchString(out) {
			t.Errorf("%s: there is no %s", bug, sentence)
		}
		if n := strings.Count(out, "\n                at "); n > 8 {
			t.Errorf("%s: %d actions are left", bug, n)
		}

		page, err := os.ReadFile(between(out, "HTML report: ", "\n"))
		if err != nil || !strings.Contains(string(page), "Steps to reproduce") {
			t.Errorf("%s: the report is missing: %v", bug, err)
		}

		pattern, seed := between(out, "go test -run '", "'"), between(out, ": seed ", ":")
		seedFlag := "-castaway.seed=" + seed
		if pattern != "^TestInjected$" || !strings.Contains(out, seedFlag+"\n") {
			t.Errorf("%s: the command runs %s, want TestInjected with %s", bug, pattern, seedFlag)
		}
		if again, _ := runInjected(t, bug, pattern, seedFlag); between(again, ": seed ", "Its last") != between(out, ": seed ", "Its last") {
			t.Errorf("%s: alone, the seed shows something else:\n%s", bug, again)
		}
		if pages, _ := filepath.Glob(temp + "/*.html"); len(pages) != 1 {
			t.Errorf("%s: %d pages", bug, len(pages))
		}
	}
}

// TestLateAbort fails, for TestOutputIgnoresCores, if BUG is set. Seed 3 ends the test while higher seeds, which fail
// in other ways, are running.
func TestLateAbort(t *testing.T) {
	check := Check(func(w *raftsim.World) error {
		switch seed := w.Config().Seed; {
		case seed < 3:
			return nil
		case seed%2 == 1:
			panic(fmt.Sprint("seed ", seed))
		}
		return os.ErrInvalid
	})
	switch os.Getenv("BUG") {
	case "Run":
		Run(t, election(""), check)
	case "Scenario":
		Scenario(t, staleRead, check)
	}
}

func TestOutputIgnoresCores(t *testing.T) {
	for _, harness := range []string{"Run", "Scenario"} {
		for _, cores := range []string{"1", "8"} {
			out, _ := runInjected(t, harness, "^TestLateAbort$", "-test.cpu="+cores, "-test.parallel="+cores)
			if !strings.Contains(out, "seed 3: the run panics: seed 3\n") || strings.Count(out, "To reproduce") != 1 ||
				strings.Contains(out, "runs fail") || crashLine.MatchString(out) {
				t.Errorf("%s with %s cores:\n%s", harness, cores, out)
			}
		}
	}
}

// between returns the first text between two others.
func between(text, before, after string) string {
	_, text, _ = strings.Cut(text, before)
	text, _, _ = strings.Cut(text, after)
	return text
}

// restless is a workload whose requests differ from run to run.
type restless struct{}

func (restless) Next(*raftsim.Turn) (kv.Request, bool) {
	return kv.CommandRequest{Command: fmt.Sprint("ann ", rand.Int())}, true
}

func (restless) Clone() raftsim.Workload { return restless{} }

// TestMisused fails, for TestMessages, if BUG names a mistake outside the state machine.
func TestMisused(t *testing.T) {
	bug, ok := os.LookupEnv("BUG")
	if !ok {
		return
	}
	Run(t, func(seed uint64) raftsim.Config {
		c := election("")(seed)
		switch bug {
		case "workload":
			c.Clients[0].Workload = restless{}
		case "no-such-bug", "quorum-miscounted":
			c.Bug = bug
		case "no machine":
			c.Machine = nil
		case "no query", "no command", "lost query":
			c.Clients = []raftsim.Client{{Name: "ann", Manual: true, Timeout: unit.Second}}
			request := kv.CommandRequest{Command: "ann 1", Query: bug != "no query"}
			invoke := action.Invoke{Client: "ann", Member: 1, Request: request}
			c.Schedule = []action.Scheduled{{At: unit.Second, Action: invoke}}
			if bug == "lost query" {
				c.Schedule = append([]action.Scheduled{{Action: action.Crash{Member: 1}}}, c.Schedule...)
			}
		case "event":
			when := action.When{Event: "become-leader", Action: action.Heal{}}
			c.Schedule = []action.Scheduled{{Action: when}}
		}
		return c
	}, Seeds(1), Check(func(*raftsim.World) error {
		if bug == "fatal check" {
			t.Fatal("wrong")
		}
		if bug == "check panics" {
			panic("wrong")
		}
		return nil
	}))
}

func TestMessages(t *testing.T) {
	for _, test := range []struct{ name, bug, want string }{
		{"TestInjected", "random", `Apply is not deterministic(?s:.*)"many"`},
		{"TestMisused", "workload", `not deterministic: two runs are identical for .*\s+first: .*\s+second: `},
		{"TestMisused", "no machine", "Config.Machine is not set"},
		{"TestMisused", "no-such-bug", `setting Config.Bug to "no-such-bug" injects nothing`},
		{"TestMisused", "quorum-miscounted", "injects nothing: use simtest.Bug"},
		{"TestMisused", "no command", `nothing called Apply in 1 run. Calls: Apply 0, Query [1-9]`},
		{"TestMisused", "lost query", `nothing called Apply or Query in 1 run`},
		{"TestQueueVariant", "nanoseconds", clockFinding},
		{"TestQueueVariant", "nil clone", `seed 0: Clone\(\) returns nil\s+To reproduce`},
		{"TestQueueVariant", "late nil clone", `second: Clone\(\) returns nil\n`},
		{"TestQueueVariant", "Clone panics", `seed 0: Clone\(\) panics: no copy\s+\S+audit_test.go:\d+: `},
		{"TestQueueVariant", "Goexit", `Apply\("\w+ 1"\) calls runtime.Goexit.*\s+\S+audit_test.go:.*\s+To reproduce`},
		{"TestQueueVariant", "late Goexit", `simulated clock.*\s+Apply\("\w+ 1"\) calls runtime.Goexit`},
		{"TestMisused", "fatal check", `the run calls runtime.Goexit(?s:.*)simtest_test.go:.*\s+To reproduce`},
		{"TestMisused", "check panics", `seed 0: the run panics: wrong\s+\S+simtest_test.go:.*\s+To reproduce`},
		{"TestMisused", "event", `did you mean "becomes-leader"`},
	} {
		if out, _ := runInjected(t, test.bug, "^"+test.name+"$"); !regexp.MustCompile(test.want).MatchString(out) {
			t.Errorf("%s: there is no %s in\n%s", test.bug, test.want, out)
		} else if crashLine.MatchString(out) {
			t.Errorf("%s: the process has crashed:\n%s", test.bug, out)
		}
	}
}

// TestQueueVariant tests the variant of queue that BUG names, after a call of Run that child processes must skip.
func TestQueueVariant(t *testing.T) {
	variant, ok := os.LookupEnv("BUG")
	if !ok {
		return
	}
	go func() {
		for done := range workerJobs {
			close(done)
		}
	}()
	Run(t, election(""), Seeds(1))
	Run(t, queueConfig(variant), Seeds(1))
}

func TestWarnings(t *testing.T) {
	for _, test := range []struct{ name, bug, want string }{
		{"TestMisused", "no query", "Query"},
		{"TestQueueVariant", "pool", "dependence on the clock"},
		{"TestQueueVariant", "worker", "dependence on the clock"},
		{"TestQueueVariant", "goroutine", ""},
	} {
		child := gotest.Reexec(test.name, 0, gotest.SeedFlag(0), "-test.v")
		child.Env = append(child.Env, "BUG="+test.bug)
		if out, err := child.CombinedOutput(); err != nil || between(string(out), "Not checked: ", ",") != test.want {
			t.Errorf("%s: %v, want a pass that has not checked %q:\n%s", test.bug, err, test.want, out)
		}
	}
}

// With -artifacts, reports are kept with the test's artifacts. With -v, a duplicate takes one line.
func TestArtifacts(t *testing.T) {
	dir := t.TempDir()
	out, _ := runInjected(t, "repeated", "^TestInjected$", "-test.artifacts", "-test.outputdir", dir, "-test.v")
	if !regexp.MustCompile(`seed \d+: countedOnce: a lower seed has already failed`).MatchString(out) {
		t.Errorf("no duplicate is reported by its property alone:\n%s", out)
	}
	if page := between(out, "HTML report: ", "\n"); !strings.HasPrefix(page, dir) {
		t.Errorf("the report is %s, not in %s", page, dir)
	}
}

// A report shows a command as text.
func TestCommandAsText(t *testing.T) {
	c := election("")(0)
	c.Schedule = []action.Scheduled{{Action: action.Invoke{Client: "ann", Request: kv.CommandRequest{Command: "ann 1"}}}}
	if text := scenario.Describe(&c, unit.Second, ""); !strings.Contains(text, `command "ann 1"`) {
		t.Error(text)
	}
}

func TestShrink(t *testing.T) {
	config := election("repeated")(1)
	config.Schedule = []action.Scheduled{
		{At: 500 * unit.Millisecond, Action: action.Transfer{To: 2}},
		{At: unit.Second, Action: action.Pause{Member: action.Leader}},
		{At: 2 * unit.Second, Action: action.Resume{}},
		{At: 3 * unit.Second, Action: action.Crash{Member: 1}},
	}

	small, err := Shrink(config, 10*unit.Second, countedOnce)
	if err != nil {
		t.Fatal(err)
	}

	t.Log(small.Annotated())
	w, err := raftsim.New(small.Config)
	if err != nil {
		t.Fatal(err)
	}

	w.RunUntil(small.Length)
	if countedOnce(w) == nil || len(small.Config.Schedule) > 2 || small.Length > 3*unit.Second {
		t.Errorf("%v in\n%s", countedOnce(w), small)
	}
	if _, err := Shrink(election("")(1), unit.Second, countedOnce); err == nil {
		t.Error("there is nothing to shrink, and no error")
	}
}

// TestSkippedFault fails, for TestFaultThatNeverHappens, if BUG is the time of a fault that needs a leader.
func TestSkippedFault(t *testing.T) {
	at, ok := os.LookupEnv("BUG")
	if !ok {
		at = "1s"
	}
	s, err := scenario.Parse("castaway 1\nclient A register r\nat " + at + " isolate leader\nrun 2s")
	if err != nil {
		t.Fatal(err)
	}
	Run(t, func(seed uint64) raftsim.Config { return s.WithSeed(seed).Config() }, Seeds(3))
}

// TestExcusedFault fails, for TestFaultThatNeverHappens, if BUG is set. Its fault is skipped in the run that passes, and
// excuses a violation in the other.
func TestExcusedFault(t *testing.T) {
	if os.Getenv("BUG") == "" {
		return
	}
	Run(t, func(seed uint64) raftsim.Config {
		s, _ := scenario.Parse(fmt.Sprintf("castaway 1\nbeyond-model\nclient a manual\nat 1s client a put k%d 1\n"+
			"at 2s disk S1 corrupt-value k1\nrun 3s", seed))
		return s.Config()
	}, Seeds(2))
}

func TestFaultThatNeverHappens(t *testing.T) {
	const want = "NO VERDICT: seeds 0, 1, and 2: at 1ms isolate leader: this was skipped because"
	if out, _ := runInjected(t, "1ms", "^TestSkippedFault$"); !strings.Contains(out, want) || strings.Contains(out, "runs passed") {
		t.Error(out)
	}
	if out, _ := runInjected(t, "set", "^TestExcusedFault$"); !strings.Contains(out, "NO VERDICT: seed 0: at 2s disk") {
		t.Error(out)
	}
}
