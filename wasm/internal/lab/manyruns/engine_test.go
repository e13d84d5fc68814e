package manyruns

import (
	"encoding/json"
	"math"
	"testing"

	"github.com/castaway-kv/castaway/fuzz/experiment"
	"github.com/castaway-kv/castaway/teach/plot"
)

const base = "castaway 1\nmembers 3\nrun 1s\n"

func TestOutlineSaysWhetherPassingMeansLinearizable(t *testing.T) {
	for lines, want := range map[string]bool{
		"":                                 false,
		"expect  verdict linearizable # !": false,
		"expect verdict excused":           true,
		"variant a\nvariant b\nwith expect violated Linearizability": true,
	} {
		r := new(Engine).Do(&Command{Kind: CmdOpen, Text: base + lines})
		if r.Problem != nil || r.Outline.ExpectsOtherVerdict != want {
			t.Errorf("%q: got %+v and the problem %+v, want %v", lines, r.Outline, r.Problem, want)
		}
	}
}

func TestRecordsKeepAllBits(t *testing.T) {
	run := experiment.Run{Seed: math.MaxUint64}
	run.Values[experiment.Latency] = experiment.Value{Kind: experiment.Error, N: math.MaxInt64}
	encoded, err := json.Marshal(record{Run: run})
	if err != nil {
		t.Fatal(err)
	}

	var e Engine
	e.Do(&Command{Kind: CmdOpen, Text: base})
	got := e.Do(&Command{Kind: CmdCollect, Records: []string{string(encoded)}}).Summaries[0][experiment.Latency]
	if got.Median != (plot.Value{Kind: plot.Error, Text: "error"}) || got.WorstSeed != "18446744073709551615" {
		t.Errorf("got %+v, want an error with the highest seed", got)
	}
}

func TestBadCommandsAreRefused(t *testing.T) {
	var e Engine
	e.Do(&Command{Kind: CmdOpen, Text: base})
	for _, c := range []Command{
		{Kind: "unknown"},
		{Kind: CmdOpen, Text: base + "with members 5"},
		{Kind: CmdRun, Variant: 1},
		{Kind: CmdCollect, Records: []string{`{"Variant": -1}`}},
	} {
		if e.Do(&c).Problem == nil {
			t.Errorf("%+v was accepted", c)
		}
	}
}

func TestFaultThatNeverHappensGivesNoVerdict(t *testing.T) {
	for at, isSkipped := range map[string]bool{"1ms": true, "900ms": false} {
		var e Engine
		e.Do(&Command{Kind: CmdOpen, Text: base + "at " + at + " crash leader\n"})
		var records []string
		for seed := range 3 {
			records = append(records, e.Do(&Command{Kind: CmdRun, Seed: seed + 1}).Run.Record)
		}
		r := e.Do(&Command{Kind: CmdCollect, Records: records})
		if (len(r.Gaps) > 0) != isSkipped || (r.NoVerdict != "") != isSkipped {
			t.Errorf("at %s: got the gaps %q and the result %q", at, r.Gaps, r.NoVerdict)
		}
	}
}
