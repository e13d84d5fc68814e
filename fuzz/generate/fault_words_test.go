package generate

import (
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

// Every action has a sentence in the trace and a title in the lab, and neither is scenario syntax. TestEveryFault
// ensures that action.Types is complete, so this test covers a new action without a change.
func TestEveryFaultHasWords(t *testing.T) {
	examples := exampleActions()
	for _, zero := range action.Types() {
		t.Run(reflect.TypeOf(zero).Name(), func(t *testing.T) {
			// The panic of trace.DescribeAction says where to add the sentence.
			defer func() {
				if problem := recover(); problem != nil {
					t.Error(problem)
				}
			}()

			list := examples[reflect.TypeOf(zero)]
			if len(list) == 0 {
				list = []action.Action{zero} // the fuzzer does not generate this action, or not yet
			}
			for _, a := range list {
				if sentence := trace.DescribeAction(a); isScenarioSyntax(sentence, a) {
					t.Fatalf("the sentence %q is scenario syntax: see raftsim/trace/describe_action.go", sentence)
				}
				if title := raftplay.Clause(a); isScenarioSyntax(title, a) {
					t.Fatalf("the title %q is scenario syntax: see Clause in teach/raftplay", title)
				}
			}
		})
	}
}

// exampleActions returns the actions of many generated cases by their type, and examples of the actions whose zero
// value can't be printed.
func exampleActions() map[reflect.Type][]action.Action {
	all := []action.Action{
		action.Each{Action: action.Kill{Member: 1}, Members: []action.Target{1, 2}},
		action.Invoke{Client: "A", Member: 1, Request: kv.Get("k")},
		action.MultiPartition{Parts: [][]action.Target{{1}, {2}, {3}}},
		action.When{Event: "becomes-leader", Action: action.FailSync{Member: 1}},
	}
	for seed := range uint64(500) {
		c := Case(&Profiles[seed%uint64(len(Profiles))], mix.NewSource(seed))
		for _, s := range c.Config.Schedule {
			all = append(all, s.Action)
		}
	}

	byType := map[reflect.Type][]action.Action{}
	for _, a := range all {
		byType[reflect.TypeOf(a)] = append(byType[reflect.TypeOf(a)], a)
	}
	return byType
}

var (
	// scenarioNotation matches what only scenarios write: "S1 | S2", "S1>S2", "1ms..5ms", "+100ppm" and "A@S1".
	scenarioNotation = regexp.MustCompile(`\||>|\w\.\.\d|\dppm|@`)
	// compoundKeyword matches a keyword that is no English word, such as fail-sync.
	compoundKeyword = regexp.MustCompile(`^[a-z]+(-[a-z]+)+$`)
	// englishLine matches the lines of a scenario that are good English as they are.
	englishLine = regexp.MustCompile(`^(crash|restart|pause) s\d+$`)
)

// isScenarioSyntax reports whether text repeats the line of a in a scenario, or a part of it that is not English.
func isScenarioSyntax(text string, a action.Action) bool {
	text = strings.ToLower(text)
	line := strings.ToLower(a.String())
	if englishLine.MatchString(text) {
		return false
	}

	// A line of one word, such as "ring", may well occur in a sentence.
	hasArguments := strings.Contains(line, " ")
	if text == line || (hasArguments && strings.Contains(text, line)) || scenarioNotation.MatchString(text) {
		return true
	}

	// Events and etcdctl's commands have no other names than their keywords, so a sentence may use those.
	inner := action.Innermost(a)
	if _, isRequest := inner.(action.Invoke); isRequest {
		return false
	}
	return slices.ContainsFunc(strings.Fields(inner.String()), func(word string) bool {
		return compoundKeyword.MatchString(word) && strings.Contains(text, word)
	})
}

func TestIsScenarioSyntax(t *testing.T) {
	learner := action.Reconfigure{AddLearner: []action.Target{6}}
	for _, c := range []struct {
		text   string
		action action.Action
		want   bool
	}{
		{"Disk S2 wipe", action.Wipe{Member: 2}, true},
		{"waiting: kill S2", action.Kill{Member: 2}, true},
		{"Ring", action.Ring{}, true},
		{"Set link S3 | S1 drop 50%", action.SetLink{}, true},
		{"Add-learner S6", learner, true},
		{"S6 is being added as a learner", learner, false},
		{"the network becomes a ring", action.Ring{}, false},
		{"Crash S1", action.Crash{Member: 1}, false},
	} {
		if got := isScenarioSyntax(c.text, c.action); got != c.want {
			t.Errorf("%q: got %t, want %t", c.text, got, c.want)
		}
	}
}
