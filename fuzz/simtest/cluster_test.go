package simtest

import (
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// fakeT is a test whose failure doesn't fail the real one.
type fakeT struct {
	strings.Builder
	cleanups []func()
	failed   bool
}

func (f *fakeT) Cleanup(cleanup func())          { f.cleanups = append(f.cleanups, cleanup) }
func (f *fakeT) Failed() bool                    { return f.failed }
func (f *fakeT) Helper()                         {}
func (f *fakeT) Logf(format string, args ...any) { _, _ = fmt.Fprintf(f, format+"\n", args...) }
func (f *fakeT) Name() string                    { return "TestFake" }
func (f *fakeT) Output() io.Writer               { return f }

func (f *fakeT) Fatalf(format string, args ...any) {
	f.Logf(format, args...)
	f.failed = true
	runtime.Goexit()
}

// runFake runs test and its cleanup functions, whose reports go to a temporary directory of t.
func runFake(t *testing.T, test func(TB)) *fakeT {
	t.Setenv("TMPDIR", t.TempDir())
	f := &fakeT{}
	done := make(chan struct{})
	go func() {
		defer close(done)
		defer func() { f.failed = recover() != nil || f.failed }()
		defer func() {
			for _, cleanup := range f.cleanups {
				defer cleanup()
			}
		}()
		test(f)
	}()
	<-done
	return f
}

// replayHash returns the hash with which a saved scenario runs.
func replayHash(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	s, err := scenario.Parse(string(text))
	if err != nil {
		t.Fatalf("%v in\n%s", err, text)
	}
	result, err := scenario.Run(s, scenario.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return result.Hash()
}

func TestRequests(t *testing.T) {
	t.Parallel()
	c := New(t, 3)
	var got []string
	note := func(results ...any) { got = append(got, strings.TrimSpace(fmt.Sprintln(results...))) }

	note(c.Get("k"))
	note(c.CompareAndSwap("k", 0, "a"))
	note(c.CompareAndSwap("k", 0, "b"))
	note(c.Via(c.Leader()%3 + 1).Get("k"))
	note(c.CompareAndSwap("k", 2, "c"))
	note(c.Delete("k"))
	note(c.CompareAndSwap("k", 3, "d"))
	want := []string{"0 <nil>", "true <nil>", "false <nil>", "a 2 <nil>", "true <nil>", "<nil>", "false <nil>"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// A crash after a write has committed leaves its outcome unknown, while a member that is down refuses it.
func TestUnknownOutcome(t *testing.T) {
	t.Parallel()
	c := New(t, 3)
	leader := c.Leader()
	c.Do(action.When{Event: "op-arrived", Action: action.RequestFault{Fault: action.Drop, Response: true}})
	var unknown error
	c.Go(func() { unknown = c.Put("k", "unknown") })
	c.Sleep(100 * time.Millisecond)
	c.Crash(leader)
	c.Wait()
	refused := c.Via(leader).Put("k", "refused")

	c.Recover()
	value, _, err := c.Get("k")
	if !errors.Is(unknown, ErrUnknownOutcome) || refused == nil || errors.Is(refused, ErrUnknownOutcome) ||
		value != "unknown" {
		t.Errorf("the puts return %v and %v, and then the value is %q (%v)", unknown, refused, value, err)
	}
}

func TestOverlap(t *testing.T) {
	t.Parallel()
	c := New(t, 3)
	swaps := 0
	for range 3 {
		c.Go(func() {
			c.Go(func() { // a function can start another
				if swapped, _ := c.CompareAndSwap("k", 0, "mine"); swapped {
					swaps++
				}
			})
		})
	}
	c.Wait()

	if h := c.World().History(); swaps != 1 || h[2].Call > h[0].Return {
		t.Errorf("%d swaps succeed in %v", swaps, h)
	}
}

func neverWritten(w *raftsim.World) error {
	if w.CommittedStore().Revision() > 1 {
		return errors.New("a key\nwas written")
	}
	return nil
}

func TestEndOfTest(t *testing.T) {
	put := func(c *Cluster) { _ = c.Put("k", "v") }
	lostWrite := func(c *Cluster) {
		put(c)
		c.Crash(c.Leader())
		c.Sleep(time.Second)
	}
	challenge, _ := bugs.Find("quorum-miscounted")
	withBallot := Configure(func(c *raftsim.Config) { c.Machine = &ballot{votes: map[string]int{}} })
	slowClocks := Configure(func(c *raftsim.Config) {
		c.Timing = raftsim.Timing{Election: unit.Range{Min: 20 * unit.Second, Max: 40 * unit.Second}, Heartbeat: 5 * unit.Second}
	})
	const replays = `(?s:.*)The run \(hash \w+\)(?s:.*)To replay it: castaway run`

	for name, test := range map[string]struct {
		options []Option
		drive   func(*Cluster)
		passes  bool
		want    string
	}{
		"recovery":    {nil, lostWrite, true, "the cluster recovered(?s:.*)2 operations; porcupine agrees"},
		"only faults": {nil, func(c *Cluster) { c.Crash(0) }, true, "the cluster recovered"},
		"only an unknown outcome": {nil, func(c *Cluster) {
			c.Partition(c.Leader())
			put(c)
		}, false, "nothing was tested.*got no response"},
		"unknown outcome and a read": {nil, func(c *Cluster) {
			c.Partition(c.Leader())
			put(c)
			c.Recover()
			_, _, _ = c.Get("k")
		}, true, "1 of them without a response"},
		"retry until healed": {nil, func(c *Cluster) {
			c.Partition(1)
			c.Go(func() {
				for c.Via(1).Put("k", "v") != nil {
					c.Sleep(time.Millisecond)
				}
			})
		}, true, "porcupine agrees"},
		"late faults": {nil, func(c *Cluster) {
			c.Go(func() {
				c.Sleep(time.Second)
				c.Crash(1)
				c.Crash(2)
			})
		}, true, "the cluster recovered.*\n.*1 operation; porcupine agrees\n"},
		"scheduled faults": {[]Option{Configure(func(c *raftsim.Config) {
			c.Schedule = []action.Scheduled{{At: 5 * unit.Second, Action: action.Crash{Member: action.Leader}}}
		})}, func(*Cluster) {}, true, "the cluster recovered.*\n.*1 operation; porcupine agrees\n"},
		"state machine": {[]Option{withBallot}, func(c *Cluster) {
			_, _ = c.Send(kv.CommandRequest{Command: "ann 1"})
		}, true, "2 operations; porcupine agrees"},

		"idle":         {nil, func(c *Cluster) { c.Sleep(time.Second) }, false, "nothing was tested.*no request"},
		"only repairs": {nil, (*Cluster).Heal, false, "nothing was tested.*no fault"},
		"all refused":  {nil, func(c *Cluster) { _ = c.Put("", "v") }, false, "nothing was tested.*key is not provided"},
		"empty side":   {nil, func(c *Cluster) { c.Partition(1, 2, 3) }, false, "isolate S1 S2 S3: this had no effect"},
		"Restart(0)": {nil, func(c *Cluster) {
			lostWrite(c)
			c.Restart(0)
		}, false, "the leader is running: name a member"},
		"promoted voter": {nil, func(c *Cluster) {
			c.Do(action.Reconfigure{Promote: []action.Target{1}})
		}, false, "promote S1: this had no effect"},
		"impossible fault": {nil, func(c *Cluster) {
			c.Crash(1)
			c.Crash(1)
		}, false, "skipped.*crash S1" + replays},
		"trigger that never fires": {nil, func(c *Cluster) {
			put(c)
			c.Do(action.When{Event: "becomes-leader", Action: action.Heal{}})
		}, false, "NO VERDICT.*never happened"},
		"no such member": {nil, func(c *Cluster) { _, _, _ = c.Via(4).Get("k") }, false, "S4"},
		"no request":     {nil, func(c *Cluster) { _, _ = c.Send(nil) }, false, "request"},
		"pointer":        {nil, func(c *Cluster) { _, _ = c.Send(&kv.PutRequest{Key: "k"}) }, false, "PutRequest{…} is a pointer"},
		"nested pointer": {nil, func(c *Cluster) {
			_, _ = c.Send(kv.TxnRequest{Success: []kv.Request{&kv.PutRequest{Key: "k"}}})
		}, false, "can't be a pointer"},
		"wiped majority": {nil, func(c *Cluster) {
			put(c)
			c.Do(action.Wipe{Member: 1})
			c.Do(action.Wipe{Member: 2})
		}, false, "nothing has replaced S1, which can't start.*waits for a majority"},
		"no machine": {nil, func(c *Cluster) { _, _ = c.Send(kv.CommandRequest{}) }, false, "Machine is not set"},
		"too long":   {[]Option{slowClocks}, func(c *Cluster) { c.Sleep(1<<63 - 1) }, false, "one simulated hour"},
		"Wait in Go": {nil, func(c *Cluster) { c.Go(c.Wait) }, false, "calls Wait"},

		"assertion in Go": {nil, func(c *Cluster) {
			c.Go(func() { c.Sleep(time.Minute) })
			c.Go(func() {
				put(c)
				c.t.Fatalf("my assertion")
			})
		}, false, "my assertion" + replays},
		"panic in Go": {nil, func(c *Cluster) {
			c.Go(func() { panic("my panic") })
		}, false, `my panic\s+\S+cluster_test.go:\d+` + replays},
		"check": {[]Option{Check(neverWritten)}, put, false, "neverWritten is violated" + replays},

		"bug":          {[]Option{Bug("quorum-miscounted")}, put, false, "bug quorum-miscounted(?s:.*)first committed"},
		"challenge":    {[]Option{Bug(challenge.Code())}, put, false, "CommittedIsDurable(?s:.*)bug hidden-"},
		"rule":         {[]Option{Bug("rule quorum true")}, lostWrite, false, replays},
		"unknown bug":  {[]Option{Bug("quorum-miscount")}, put, false, `did you mean "quorum-miscounted"`},
		"empty bug":    {[]Option{Bug("")}, put, false, "unknown bug"},
		"unknown rule": {[]Option{Bug("rule nonsense true")}, put, false, "nonsense"},
		"no lock":      {[]Option{Bug("lock-without-fencing")}, put, false, "isn't injected.*fenced-lock"},
		"no lost sync": {[]Option{Bug("lying-fsync")}, put, false, "isn't injected.*a lost sync"},
		"Config.Bug": {
			[]Option{Configure(func(c *raftsim.Config) { c.Bug = "quorum-miscounted" })}, put, false, "injects nothing",
		},
		"Check(nil)":       {[]Option{Check(nil)}, put, false, "is nil"},
		"Configure(nil)":   {[]Option{Configure(nil)}, put, false, "is nil"},
		"nil option":       {[]Option{nil}, put, false, "is nil"},
		"Setup":            {[]Option{Setup("client A fenced-lock m d"), Setup("client W watch d")}, lostWrite, true, "porcupine agrees"},
		"Setup's replay":   {[]Option{Setup("batch 2\nclient A lock m d"), Check(neverWritten)}, put, false, replays},
		"typo in Setup":    {[]Option{Setup("\nclient A lok m d")}, put, false, `Setup: .*did you mean "lock".*\n +client A lok m d`},
		"action in Setup":  {[]Option{Setup("at 5s crash S1")}, put, false, `only settings and clients, not "at"`},
		"members in Setup": {[]Option{Setup("members 5")}, put, false, `not "members"`},
		"Seeds":            {[]Option{Seeds(2)}, put, false, "doesn't take Seeds"},
	} {
		t.Run(name, func(t *testing.T) {
			f := runFake(t, func(t TB) { test.drive(New(t, 3, test.options...)) })
			if f.failed == test.passes || !regexp.MustCompile(test.want).MatchString(f.String()) {
				t.Errorf("failed: %v, want %s in\n%s", f.failed, test.want, f)
			}
		})
	}
}

// A second goroutine is stopped before it changes anything, whichever method it calls.
func TestSecondGoroutine(t *testing.T) {
	for name, call := range map[string]func(*Cluster){
		"Put":     func(c *Cluster) { _ = c.Put("k", "v") },
		"Crash":   func(c *Cluster) { c.Crash(1) },
		"Sleep":   func(c *Cluster) { c.Sleep(time.Second) },
		"Go":      func(c *Cluster) { c.Go(func() {}) },
		"Wait":    (*Cluster).Wait,
		"Recover": (*Cluster).Recover,
	} {
		f := runFake(t, func(t TB) {
			c := New(t, 3)
			var once sync.Once
			c.World().Driver().Derive(func(*raftsim.World, any) any { // runs in the middle of Get
				var wg sync.WaitGroup
				once.Do(func() { wg.Go(func() { call(c) }) })
				wg.Wait()
				return nil
			})
			_, _, _ = c.Get("k")
		})
		if out := f.String(); !strings.HasPrefix(out, "simtest: two goroutines") || strings.Contains(out, "client c2") {
			t.Errorf("%s: %s", name, out)
		}
	}
}

// A run whose rules were changed in Go can't be replayed from its text, so the report must not offer that.
func TestNoReplayOfCustomRules(t *testing.T) {
	f := runFake(t, func(t TB) {
		b, _ := bugs.Find("quorum-miscounted")
		New(t, 3, Configure(func(c *raftsim.Config) {
			b.Apply(c)
			c.Bug = ""
		}))
	})
	if out := f.String(); !strings.Contains(out, "HTML report") || strings.Contains(out, "castaway run") {
		t.Error(out)
	}
}

// Whatever a test has done, its scenario replays with the hash of the test's own run.
func TestReplayHasSameHash(t *testing.T) {
	text := rapid.OneOf(
		rapid.Map(rapid.SliceOfN(rapid.Byte(), 0, 4), func(b []byte) string { return string(b) }),
		rapid.StringOfN(rapid.SampledFrom([]rune("k-#'\"\\ \n\r“\u00a0\u202e")), 0, 4, -1),
	)
	rapid.Check(t, func(r *rapid.T) {
		// Draw first, because the fake test runs in another goroutine.
		var steps []func(*Cluster)
		for range rapid.IntRange(1, 12).Draw(r, "steps") {
			key, value, member := text.Draw(r, "key"), text.Draw(r, "value"), rapid.IntRange(0, 3).Draw(r, "member")
			steps = append(steps, rapid.SampledFrom([]func(*Cluster){
				func(c *Cluster) { _ = c.Via(member).Put(key, value) },
				func(c *Cluster) { _, _, _ = c.Via(member).Get(key) },
				func(c *Cluster) { _, _ = c.CompareAndSwap(key, 0, value) },
				func(c *Cluster) { _ = c.Delete(key) },
				func(c *Cluster) { _, _ = c.Send(kv.RangeRequest{Key: key, End: value}) },
				func(c *Cluster) { _, _ = c.Send(kv.LeaseGrantRequest{TTL: 1}) },
				func(c *Cluster) { c.Partition(max(1, member)) },
				func(c *Cluster) { c.Crash(member) },
				(*Cluster).Heal,
			}).Draw(r, "step"))
		}

		var c *Cluster
		f := runFake(t, func(t TB) {
			c = New(t, 3)
			for i, step := range steps {
				c.Go(func() { step(c) })
				c.Sleep(time.Duration(i%3) * 4 * time.Millisecond)
			}
			c.Wait()
			t.Fatalf("the end")
		})

		want := fmt.Sprintf("%016x", c.world.Hash())
		if out := f.String(); between(out, "(hash ", ")") != want || replayHash(t, between(out, "castaway run ", "\n")) != want {
			r.Fatalf("want the hash %s in\n%s", want, out)
		}
	})
}

// appendProperty is the guide's test with rapid.
func appendProperty(options ...Option) func(*rapid.T) {
	return func(t *rapid.T) {
		c := New(t, 3, options...)
		t.Repeat(map[string]func(*rapid.T){
			"fault": func(t *rapid.T) { c.Do(c.Faults().Draw(t, "fault")) },
			"append": func(t *rapid.T) {
				for _, member := range rapid.SliceOfN(rapid.IntRange(1, 3), 1, -1).Draw(t, "members") {
					c.Go(func() {
						if value, revision, err := c.Via(member).Get("log"); err == nil {
							_, _ = c.Via(member).CompareAndSwap("log", revision, value+"x")
						}
					})
					c.Sleep(30 * time.Millisecond)
				}
			},
		})
	}
}

// backgroundClients is the guide's argument for Setup.
const backgroundClients = `
	step-budget 1
	client A B mixed k keys 2 compact 5% leases 10% ttl 1s timeout 300ms retries 2
	client C D fenced-lock lock data ttl 1s timeout 300ms
	client W watch k --prefix --rev 1 window 1 progress timeout 200ms think 20ms..200ms`

func TestBackgroundClientsPass(t *testing.T) {
	t.Parallel()
	guide, _ := os.ReadFile("../../docs/test/simulated-cluster.md")
	if !strings.Contains(string(guide), "simtest.Setup(`"+backgroundClients+"`)") {
		t.Error("the guide has other clients")
	}
	rapid.Check(t, appendProperty(Setup(backgroundClients)))
}

// Setup starts from the same defaults as New, and rapid doesn't override what it sets.
func TestSetupKeepsSettings(t *testing.T) {
	t.Parallel()
	plain, commented := New(t, 3), New(t, 3, Setup("# nothing"))
	plain.Crash(1)
	commented.Crash(1)
	if got, want := new(commented.toCase()).String(), new(plain.toCase()).String(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}

	rapid.Check(t, func(t *rapid.T) {
		c := New(t, 1, Setup("batch 2\nsnapshots every 7"))
		if err := c.Put("k", "v"); err != nil || c.config.Batch != 2 || c.config.Snapshots.Every != 7 {
			t.Fatal(err, c.config.Batch, c.config.Snapshots)
		}
	})
}

// A correct cluster of any size survives the generated faults, and a read after Recover sees every acknowledged write.
// The run replays from its text.
func TestFaultsAreSurvivable(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		c := New(t, rapid.IntRange(1, 5).Draw(t, "members"))
		var acknowledged []string
		t.Repeat(map[string]func(*rapid.T){
			"fault": func(t *rapid.T) { c.Do(c.Faults().Draw(t, "fault")) },
			"sleep": func(*rapid.T) { c.Sleep(200 * time.Millisecond) },
			"crash": func(*rapid.T) { c.Crash(c.Leader()) },
			"reboot": func(*rapid.T) {
				old := c.Leader()
				c.Crash(old)
				c.Restart(old)
			},
			"recover": func(*rapid.T) { c.Recover() },
			"put": func(*rapid.T) {
				key := fmt.Sprint(c.world.Now())
				c.Go(func() {
					if c.Put(key, "v") == nil {
						acknowledged = append(acknowledged, key)
					}
				})
			},
		})

		c.Recover()
		for _, key := range acknowledged {
			if value, _, err := c.Get(key); value != "v" {
				t.Fatalf("%s is %q: %v", key, value, err)
			}
		}

		text := new(c.toCase()).String()
		if s, _ := replayScenario(text, c.world); s == nil {
			_, err := scenario.Parse(text)
			t.Fatalf("this doesn't replay (%v):\n%s", err, text)
		}
	})
}

// TestProperty fails, for TestPropertyFailures and TestKnownBugs, if BUG names a mistake or a known bug.
func TestProperty(t *testing.T) {
	bug, ok := os.LookupEnv("BUG")
	if !ok {
		return
	}

	putThen := func(then func(*rapid.T, string)) func(*rapid.T) {
		return func(t *rapid.T) {
			c := New(t, 3)
			for _, value := range rapid.SliceOf(rapid.String()).Draw(t, "values") {
				_ = c.Put("k", value)
				then(t, value)
			}
		}
	}
	drawInGo := func(then func(*Cluster)) func(*rapid.T) {
		return func(t *rapid.T) {
			c := New(t, 3)
			c.Go(func() {
				_ = c.Put("k", "v")
				switch amount := rapid.IntRange(0, 100).Draw(t, "amount"); {
				case amount == 0:
					t.Skip()
				case amount > 10:
					t.Fatalf("overdrawn by %d", amount)
				}
			})
			then(c)
		}
	}
	property, ok := map[string]func(*rapid.T){
		"draw in Go":       drawInGo((*Cluster).Wait),
		"draw in recovery": drawInGo(func(*Cluster) {}),
		"assertion": putThen(func(t *rapid.T, value string) {
			if value != "" {
				t.Errorf("my assertion")
			}
		}),
		"panic": putThen(func(_ *rapid.T, value string) { _ = value[0] }),
		"check": func(t *rapid.T) { _ = New(t, 3, Check(neverWritten)).Put("k", "v") },
		"idle":  func(t *rapid.T) { New(t, 1) },
		"beside an idle cluster": func(t *rapid.T) {
			_ = New(t, 3, Check(neverWritten)).Put("k", "v")
			New(t, 1)
		},
		"Restart(0)": func(t *rapid.T) {
			c := New(t, 3)
			c.Crash(0)
			c.Restart(0)
		},
		"impossible faults": func(t *rapid.T) {
			c := New(t, 1)
			_ = c.Put("k", "v")
			c.Do(action.Transfer{To: 1})
			c.Partition(1)
			c.Heal()
		},
	}[bug]
	if name, hasSetup := strings.CutPrefix(bug, "Setup "); hasSetup {
		property = appendProperty(Bug(name), Setup(backgroundClients))
	} else if !ok {
		property = appendProperty(Bug(bug))
	}
	rapid.Check(t, property)
}

// Only the case that rapid has finished shrinking is printed and saved.
func TestPropertyFailures(t *testing.T) {
	t.Chdir(t.TempDir()) // for rapid's fail files
	for bug, want := range map[string]string{
		"assertion":              `my assertion(?s:.*)manual\n.*\n +at \w+ client c1@leader put k \S+ #.*\n +run `,
		"panic":                  `index out of range(?s:.*)put k (''|"")`,
		"check":                  "neverWritten is violated(?s:.*)settle",
		"beside an idle cluster": "neverWritten is violated",
		"draw in Go":             "failed after .*: overdrawn by 11",
		"draw in recovery":       "failed after .*: overdrawn by 11",
		"Restart(0)":             "the leader is running",
		"idle":                   "sent no request(?s:.*)only generated 0 valid tests",
		"impossible faults":      "faults were impossible(?s:.*)only generated 0 valid tests",
	} {
		// With its default limit, rapid would shrink less on a slow machine.
		out, temp := runInjected(t, bug, "^TestProperty$", "-rapid.seed=1", "-rapid.checks=10", "-rapid.shrinktime=1h")
		wantReports := 1
		if strings.Contains(want, "only generated") {
			wantReports = 0
		}
		files, _ := os.ReadDir(temp)
		if !regexp.MustCompile(want).MatchString(out) || strings.Contains(out, "flaky") ||
			strings.Count(out, "To replay it") != wantReports || len(files) != 2*wantReports {
			t.Errorf("%s: %d files, want %s in\n%s", bug, len(files), want, out)
		}
		if err := os.RemoveAll("testdata"); err != nil {
			t.Fatal(err)
		}
	}
}

// With a state machine, porcupine rejects a stale query and accepts the same run without the bug.
func TestStaleQuery(t *testing.T) {
	for _, options := range [][]Option{nil, {Bug("local-leader-read")}} {
		var c *Cluster
		f := runFake(t, func(t TB) {
			c = New(t, 3, append(options, Configure(func(c *raftsim.Config) {
				c.Machine = &ballot{votes: map[string]int{}}
				c.Options.CheckQuorum, c.Options.Stickiness = false, false
			}))...)
			old := c.Leader()
			c.Partition(old)
			c.Sleep(time.Second)
			_, _ = c.Send(kv.CommandRequest{Command: "ann 1"})
			_, _ = c.Via(old).Send(kv.CommandRequest{Command: "ann", Query: true})
		})

		t.Log(f) // for TestBrokenChecker
		hasBug := options != nil
		isRejected := checkRun(c.world, nil).CrossCheck.Porcupine.Result == linearize.Violation
		page, _ := os.ReadFile(between(f.String(), "Porcupine's visualization: ", "\n"))
		if f.failed != hasBug || isRejected != hasBug || strings.Contains(string(page), "ann 1") != hasBug {
			t.Errorf("with the bug: %v, rejected: %v", hasBug, isRejected)
		}
	}
}
