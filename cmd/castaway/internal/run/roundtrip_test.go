package run

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	checkcmd "github.com/castaway-kv/castaway/cmd/castaway/internal/histories"
	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/internal/testutil/draw"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// runScenario parses and runs a scenario.
func runScenario(t rapid.TB, text string) (*scenario.Scenario, *scenario.Result) {
	s, err := scenario.Parse(text)
	if err != nil {
		t.Fatalf("%v in\n%s", err, text)
	}
	r, err := scenario.Run(s, scenario.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return s, r
}

// checkHistoryRoundTrip checks that the output of run --json contains exactly the run's operations,
// and that castaway check reaches the run's verdict on them.
func checkHistoryRoundTrip(t rapid.TB, r *scenario.Result, checkHistory func(input []byte) (int, string)) {
	var file bytes.Buffer
	if err := newJSONPrinter(cli.Buffered(&file)).end(&outcome{Result: r}); err != nil {
		t.Fatal(err)
	}

	read, err := history.Read(bytes.NewReader(file.Bytes()), history.Options{})
	want := cli.StatusBadInput // an empty history never passes
	for _, op := range r.History {
		switch op.Request.(type) {
		case kv.AlarmRequest, kv.AuthRequest:
			continue
		}

		want = cli.StatusOK
		if len(read.Entries) == 0 {
			t.Fatalf("an operation is missing: %v", err)
		}

		e := read.Entries[0]
		read.Entries = read.Entries[1:]
		if got, want := formatOperation(t, e.Operation), formatOperation(t, op); got != want {
			t.Fatalf("wrote\n%s\nread\n%s", want, got)
		}
	}

	if want == cli.StatusOK && r.Verdict.Completed == 0 {
		want = cli.StatusUndecided // nor does one without a response
	}
	inFile := guarantee.Check(&guarantee.Record{History: r.History, Applied: r.World.Record().AppliedLog()})
	if r.Verdict.Result == linearize.Violation || linearize.FirstViolated(inFile) != nil {
		want = cli.StatusFailed
	}
	if got, output := checkHistory(file.Bytes()); got != want {
		t.Fatalf("the run is %s, but castaway check exits with %d:\n%s", r.VerdictName(), got, output)
	}
}

// formatOperation shows all fields of an operation except the client's number, without the history writer.
func formatOperation(t rapid.TB, op linearize.Operation) string {
	fields, err := json.Marshal([]any{op.Call, op.Return, op.Outcome, op.Request, op.Response, fmt.Sprint(op.Err)})
	if err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(string(fields), "[]", "null")
}

// commandRunner returns a function that runs castaway with an input, and returns its status and output.
func commandRunner(t *testing.T, args ...string) func([]byte) (int, string) {
	return func(input []byte) (int, string) {
		var out bytes.Buffer
		status := cli.Execute(t.Context(), newRootCommand(), args, bytes.NewReader(input), &out, &out)
		return status, out.String()
	}
}

func TestRoundTripOfExamples(t *testing.T) {
	depth.SkipIfShort(t, "it runs every example several times")
	for _, dir := range []string{"examples", "examples/bugs", "fuzz/regress"} {
		files, err := filepath.Glob(filepath.Join("../../../..", dir, "*.scenario"))
		if err != nil || len(files) == 0 {
			t.Fatal(dir, err)
		}

		for _, name := range files {
			t.Run(filepath.Base(name), func(t *testing.T) {
				text, err := os.ReadFile(name)
				if err != nil {
					t.Fatal(err)
				}
				_, r := runScenario(t, string(text))
				checkHistoryRoundTrip(t, r, commandRunner(t, "check", "--quiet"))
			})
		}
	}
}

// checkRoundTrips writes a case as a scenario, a link and a history, and reads each of them back.
func checkRoundTrips(t rapid.TB, c *fuzz.Case, checkHistory func([]byte) (int, string)) {
	config := c.Config
	if bug, ok := bugs.Find(c.Bug); ok {
		bug.Apply(&config)
	}

	w, err := raftsim.New(config)
	if err != nil {
		t.Fatal(err)
	}

	w.RunUntil(c.Length)
	text, err := c.Text()
	if err != nil {
		t.Fatal(err)
	}

	s, fromText := runScenario(t, text)
	l, err := link.Parse((&link.Link{Scenario: s}).String())
	if err != nil {
		t.Fatal(err)
	}

	_, fromLink := runScenario(t, l.Scenario.String())
	for _, r := range []*scenario.Result{fromText, fromLink} {
		if want := check.Run(w).Result; r.World.Hash() != w.Hash() || r.OverallResult() != want {
			t.Fatalf("%v with hash %x, but %v with %s from\n%s", want, w.Hash(), r.OverallResult(), r.Hash(), text)
		}
	}
	checkHistoryRoundTrip(t, fromText, checkHistory)
}

func TestRoundTripOfGeneratedRuns(t *testing.T) {
	checkHistory := commandRunner(t, "check", "--quiet")
	rapid.Check(t, func(t *rapid.T) {
		profile := rapid.SampledFrom(generate.Profiles).Draw(t, "profile")
		c := draw.Value(func(rng mix.Source) fuzz.Case { return generate.Case(&profile, rng) }).Draw(t, "case")
		c.Bug = rapid.SampledFrom([]string{"", "quorum-miscounted", "local-leader-read"}).Draw(t, "bug")
		c.Length = unit.Time(rapid.IntRange(500, 3000).Draw(t, "milliseconds")) * unit.Millisecond
		c.Config.Schedule = slices.DeleteFunc(c.Config.Schedule, func(s action.Scheduled) bool { return s.At > c.Length })
		// The requests of the mixed workload, which has nested transactions, become lines of the scenario.
		for _, request := range mixedRequests(t, c.Config.Seed) {
			invoke := action.Invoke{Client: c.Config.Clients[0].Name, Member: action.Leader, Request: request}
			c.Config.Schedule = append(c.Config.Schedule, action.Scheduled{At: c.Length / 2, Action: invoke})
		}
		checkRoundTrips(t, &c, checkHistory)
	})
}

func mixedRequests(t rapid.TB, seed uint64) (list []kv.Request) {
	_, r := runScenario(t, fmt.Sprintf("castaway 1\nseed %d\nclient A mixed \"m\\xff\" requests 20\nrun 2s\n", seed))
	for _, op := range r.History {
		list = append(list, op.Request)
	}
	return list
}

func TestRoundTripOfDeepestTransaction(t *testing.T) {
	var request kv.Request = kv.PutRequest{Key: "it's", Value: "\"\\\xff", PrevKV: true}
	for range kv.MaxTxnOps {
		request = kv.TxnRequest{Success: []kv.Request{request}}
	}
	c := fuzz.Case{Config: raftsim.DefaultConfig(1), Length: 2 * unit.Second}
	c.Config.Clients = []raftsim.Client{{Name: "A", Manual: true, Timeout: unit.Second}}
	c.Config.Schedule = []action.Scheduled{
		{At: unit.Second, Action: action.Invoke{Client: "A", Member: 1, Request: request}},
	}
	checkRoundTrips(t, &c, commandRunner(t, "check", "--quiet"))
}

func newRootCommand() *cobra.Command {
	root := &cobra.Command{Use: "castaway"}
	root.AddCommand(checkcmd.Commands()...)
	root.AddCommand(newRunCommand())
	return root
}
