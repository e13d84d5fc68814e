package action_test

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

func TestWhenValidates(t *testing.T) {
	c := simtestutil.TriggerConfig()
	deep := action.Action(action.Ring{})
	for range action.MaxWhenDepth + 1 {
		deep = action.When{Event: "settled", Action: deep}
	}

	for _, test := range []struct {
		a    action.Action
		want string
	}{
		{action.When{Event: "rain", Action: action.Ring{}}, `unknown event "rain"`},
		{action.When{Event: "settled", Client: "me", Action: action.Ring{}}, `client "me" does not exist`},
		{action.When{Event: "settled"}, "the action is missing"},
		{action.When{Event: "settled", Action: action.Crash{Member: 9}}, "S9 does not exist"},
		{deep, "at most 10 events"},
		{action.Each{}, "missing"},
		{action.Each{Action: action.Crash{Member: 1}, Members: []action.Target{1, 9}}, "S9 does not exist"},
		{action.MultiPartition{Parts: [][]action.Target{{1}}}, "at least two groups"},
		{action.MultiPartition{Parts: [][]action.Target{{1}, {2}, {1}}}, "S1 is in both groups"},
		{action.MultiPartition{Parts: [][]action.Target{{1}, {}, {2}}}, "a group has no members"},
	} {
		c.Schedule = []action.Scheduled{{At: 1, Action: test.a}}
		if err := c.Validate(); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%#v: %v; want %s", test.a, err, test.want)
		}
	}
}

func TestStartWatchValidates(t *testing.T) {
	c := raftsim.DefaultConfig(3)
	c.Clients = []raftsim.Client{{Name: "you", Manual: true, Timeout: unit.Second}, {Name: "a", Workload: &simtestutil.Putter{Key: "n"}, Timeout: unit.Second}}
	for _, test := range []struct {
		a    action.StartWatch
		want string
	}{
		{action.StartWatch{Client: "me", Member: 1, Watch: action.Watch{Span: kv.Span{Key: "k"}}}, "does not exist"},
		{action.StartWatch{Client: "a", Member: 1, Watch: action.Watch{Span: kv.Span{Key: "k"}}}, "only a manual client can start or end a watch"},
		{action.StartWatch{Client: "you", Member: 4, Watch: action.Watch{Span: kv.Span{Key: "k"}}}, "S4 does not exist"},
		{action.StartWatch{Client: "you", Member: 1}, "contains no key"},
	} {
		c.Schedule = []action.Scheduled{{At: 1, Action: test.a}}
		if err := c.Validate(); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%v: %v; want %s", test.a, err, test.want)
		}
	}
}
