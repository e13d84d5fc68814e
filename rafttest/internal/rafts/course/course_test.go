package course

import (
	"bytes"
	"math/rand"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/rafttest"
	"github.com/castaway-kv/castaway/rafttest/internal/rafts/peers"
)

// programEnv names the program that a child process runs as its test.
const programEnv = "CASTAWAY_TEST_PROGRAM"

func TestMain(m *testing.M) {
	if os.Getenv(programEnv) == "" {
		m.Run()
		return
	}
	if os.Getenv(programEnv) == "starts only once" && os.Mkdir(os.Getenv("TMPDIR")+"/lock", 0o700) != nil {
		os.Exit(1)
	}
	rafttest.VirtualTime(m)
}

// runProgram runs t in a child process under VirtualTime, and returns its output.
func runProgram(t *testing.T, name string, flags ...string) string {
	t.Helper()
	goruntime.SkipIfUnknown(t)
	child := exec.Command(os.Args[0], append([]string{"-test.v", "-test.run=^" + t.Name() + "$"}, flags...)...)
	child.Env = append(os.Environ(), programEnv+"="+name, "TMPDIR="+t.TempDir())
	output, err := child.CombinedOutput()
	if (err == nil) != bytes.Contains(output, []byte("\nPASS\n")) {
		t.Errorf("%s: the error is %v, after:\n%s", name, err, output)
	}
	return string(output)
}

// retry calls attempt without a pause, until time has passed.
func retry(attempt func()) {
	began := time.Now()
	for time.Since(began) < 20*time.Millisecond {
		attempt()
	}
}

const passes = `\n +2 runs passed[^\n]*\n--- PASS`

var programs = map[string]struct {
	test func(*testing.T)
	want string
}{
	"sleeps under a lock": {func(*testing.T) {
		var mu sync.Mutex
		mu.Lock()
		time.AfterFunc(time.Minute, mu.Unlock)
		mu.Lock()
	}, passes},
	"takes IDs from the clock": {func(t *testing.T) {
		if a, b := time.Now(), time.Now(); a.Equal(b) {
			t.Fail()
		}
	}, passes},
	"retries a request": {func(*testing.T) {
		r := startCluster()
		retry(func() { r.send(0, 1) })
	}, passes},
	"polls":     {func(*testing.T) { retry(func() {}) }, `Warning: course_test.go:\d+ in retry.*--- PASS`},
	"skips":     {func(t *testing.T) { t.SkipNow() }, `--- SKIP`},
	"calls Run": {func(t *testing.T) { rafttest.Run(t, peers.Start("")) }, `2 runs: no violation found.*--- PASS`},

	"fails": {func(t *testing.T) {
		r := startCluster()
		r.send(0, 7)
		r.send(2, 8)
		t.Error("no agreement")
		r.send(2, 9)
	}, `in 2 of 2 further runs.*no agreement.*server 1 has the reply {Index:-7} after calling server 0 with ` +
		`Raft.Probe{Index:7}\s+labrpc_test.go:\d+ .*` +
		`server 1 gets no reply from server 2 to Raft.Probe{Index:8}.*--- FAIL`},
	"panics": {func(*testing.T) {
		startCluster().send(0, 7)
		panic("no entry")
	}, `panics: no entry.*Raft.Probe{Index:7}.*To reproduce.*--- FAIL`},
	"exits":              {func(*testing.T) { os.Exit(0) }, `the process ends.*--- FAIL`},
	"fails in a subtest": {func(t *testing.T) { t.Run("sub", (*testing.T).FailNow) }, `fails with seed 0.*--- FAIL`},
	"deadlocks": {func(*testing.T) {
		startCluster()
		var mu sync.Mutex
		retry(mu.Lock)
	}, `did not end within 3m0s.*holds that mutex.*--- FAIL`},
	"calls pile up": {func(*testing.T) {
		var mu sync.Mutex
		mu.Lock()
		for range 100 {
			go mu.Lock()
		}
		retry(mu.Lock)
	}, `did not end within 10s.*holds that mutex.*--- FAIL`},
	"does not repeat": {func(t *testing.T) {
		time.Sleep(time.Duration(os.Getpid()))
		t.Fail()
	}, `in 0 of 2 further runs.*To try it again.*--- FAIL`},
	"fails differently": {func(t *testing.T) { t.Error(os.Getpid()) }, `in 0 of 2 further runs`},
	"starts only once":  {func(*testing.T) {}, `no verdict.*before the test began`},
}

func TestVerdicts(t *testing.T) {
	if p, ok := programs[os.Getenv(programEnv)]; ok {
		p.test(t)
		return
	}

	for name, p := range programs {
		output := runProgram(t, name, "-castaway.seeds=2")
		if !regexp.MustCompile("(?s)" + p.want).MatchString(output) {
			t.Errorf("%s: want %s:\n%s", name, p.want, output)
		}
	}
}

// A run that does not end by itself gets a report, and counts as a failure only if the test has failed.
func TestUnfinishedRuns(t *testing.T) {
	depth.SkipIfShort(t, "it polls for three virtual minutes, and waits for a stall")
	switch os.Getenv(programEnv) {
	case "fails and polls":
		t.Error("no agreement")
		startCluster()
		time.Sleep(179 * time.Second) // cheaper than polling
		fallthrough
	case "polls":
		for time.Now().Year() > 0 {
		}
	case "is killed":
		self, _ := os.FindProcess(os.Getpid())
		t.Fatal(self.Kill())
	case "stalls with turns":
		var once sync.Once // its mutex is not substituted
		var mu sync.Mutex
		go once.Do(mu.Lock)
		once.Do(mu.Lock)
		return
	}

	wants := map[string]string{
		"polls":             `no verdict.*slowed down.*Warning: course_test.go`,
		"fails and polls":   `did not end within.*no agreement.*To reproduce`,
		"stalls with turns": `schedules were not explored.*--- PASS`,
	}
	if runtime.GOOS != "windows" { // it has no signals
		wants["is killed"] = `no verdict.*signal: killed`
	}
	for name, want := range wants {
		if output := runProgram(t, name, "-castaway.seeds=1"); !regexp.MustCompile("(?s)" + want).MatchString(output) {
			t.Errorf("%s: want %s:\n%s", name, want, output)
		}
	}
}

// A subtest in one alternative of -run does not restrict the other.
func TestAlternatives(t *testing.T) {
	if os.Getenv(programEnv) != "" {
		t.Run("sub", (*testing.T).FailNow)
		return
	}
	for pattern, want := range map[string]string{"|TestOther/x": "fails with seed 0", "/x": "matches none of its subtests"} {
		output := runProgram(t, "subtest", "-castaway.seeds=1", "-test.run="+t.Name()+pattern)
		if !strings.Contains(output, want) {
			t.Errorf("%s: want %q:\n%s", pattern, want, output)
		}
	}
}

// The search finds an order of goroutines that few seeds have, and the printed seed has the same order again.
func TestRareFailureRepeats(t *testing.T) {
	if os.Getenv(programEnv) != "" {
		runtime.GOMAXPROCS(4) // as MIT's testers do
		var mu sync.Mutex
		var all sync.WaitGroup
		var order []int
		for i := range 10 {
			all.Go(func() {
				mu.Lock()
				defer mu.Unlock()
				order = append(order, i, rand.Intn(100))
			})
		}
		all.Wait()
		if order[0] == 5 {
			t.Error("order", order)
		}
		return
	}

	output := runProgram(t, "rare", "-castaway.seeds=200", "-test.short")
	report := regexp.MustCompile(`(?s)(order \[.*?]).*To reproduce.*(-castaway.seed=[1-9]\d*) -test.short `)
	found := report.FindStringSubmatch(output)
	if found == nil {
		t.Fatal(output)
	}
	if again := runProgram(t, "rare", found[2]); !strings.Contains(again, found[1]) {
		t.Errorf("want %s:\n%s", found[1], again)
	}
}

func respawn() { go respawn() }

// The watchdog names a loop even if each of its goroutines ends at once.
func TestBusyLoop(t *testing.T) {
	depth.SkipIfShort(t, "a busy loop takes seconds to detect")
	if os.Getenv(programEnv) != "" {
		respawn()
		time.Sleep(time.Second)
		return
	}
	want := regexp.MustCompile(`(?s)no verdict.*course_test.go:\d+ in respawn.*keeps the CPU busy.*--- FAIL`)
	if output := runProgram(t, "loop", "-castaway.seeds=1"); !want.MatchString(output) {
		t.Error(output)
	}
}
