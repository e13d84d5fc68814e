package check_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

func TestReasonNamesClients(t *testing.T) {
	s, err := scenario.Parse(`castaway 1
rule quorum true
continue-after-violation
client Ann Bob manual
at 0s partition S1 | S2 | S3
at 3s client Bob@S1 put x 1
at 4s client Ann@S2 get x
run 5s
`)
	if err != nil {
		t.Fatal(err)
	}
	result, err := scenario.Run(s, scenario.Options{})
	if err != nil {
		t.Fatal(err)
	}

	got := result.Verdict.Reason
	if !strings.Contains(got, "client Ann: get x") || !strings.Contains(got, "client Bob: put x") {
		t.Errorf("got the reason %q, want both names", got)
	}
}

func TestMissedFault(t *testing.T) {
	crash := action.Crash{Member: action.Leader}
	for _, test := range []struct {
		at     unit.Time
		action action.Action
		want   string
	}{
		{unit.Second, crash, "<nil>"},
		{unit.Second, action.Restart{}, "<nil>"},
		{unit.Millisecond, crash, "not tested: at 1ms crash leader"},
		{unit.Second, action.When{Event: "becomes-leader", Action: crash}, "never happened"},
	} {
		c := raftsim.DefaultConfig(3)
		c.Schedule = []action.Scheduled{{At: test.at, Action: test.action}}
		w := simtestutil.NewWorld(t, c)
		if err := w.Do(crash); !errors.Is(err, raftsim.ErrSkipped) { // the caller knows about this one
			t.Fatal(err)
		}

		w.Run(2 * unit.Second)
		if err := check.Run(w).Err(); !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%v: got %v, want %s", test.action, err, test.want)
		}
	}
}
