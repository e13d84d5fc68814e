package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/report/figure"
	"github.com/castaway-kv/castaway/teach/internal/bugpage"
)

// Every page ends with a harmed client, in its figure and in its text. The checker confirms the harm: the responses
// violate a guarantee, or the client's last request fails. Under the right rule, that harm does not occur.
func TestPagesShowHarm(t *testing.T) {
	all, err := buildPages("../../..")
	if err != nil {
		t.Fatal(err)
	}

	for _, bug := range all {
		t.Run(bug.Name, func(t *testing.T) {
			last := bug.Page.Wrong.Steps[2]
			client := markedClient(&last)
			if client == "" {
				t.Fatal("the last step marks no client as harmed")
			}
			if !regexp.MustCompile(`\b` + client + `\b`).MatchString(last.Title + " " + last.Text) {
				t.Errorf("the last step does not say what happens to %s: %s", client, last.Text)
			}

			text, _ := examples.Bug(bug.Name)
			wrong := runPastViolations(t, text, last.At)
			right := runPastViolations(t, bugpage.RightScenario(text), bug.Page.Right.Steps[2].At)
			isDenied := !lastRequestCompleted(wrong, client) && lastRequestCompleted(right, client)
			if !isDenied && !violatesGuarantee(wrong) {
				t.Errorf("under the wrong rule, all responses are correct, and %s is served no worse", client)
			}
			if violatesGuarantee(right) {
				t.Error("under the right rule, the responses violate a guarantee")
			}
		})
	}
}

// markedClient returns the client whose request or response is red in the figure of a step, or "".
func markedClient(s *bugpage.Step) string {
	for _, c := range s.Clients {
		if c.Bad {
			return c.Name
		}
	}

	if s.History != nil {
		if i := slices.IndexFunc(s.History.Rows, func(r figure.Row) bool { return r.Violation }); i >= 0 {
			return s.History.Rows[i].Client
		}
	}

	if s.Lanes != nil {
		for _, arrow := range s.Lanes.Arrows {
			for _, lane := range []int{arrow.From, arrow.To} {
				if name, ok := strings.CutPrefix(s.Lanes.Lanes[lane].Name, "client "); ok && arrow.Tone == figure.Bad {
					return name
				}
			}
		}
	}
	return ""
}

// runPastViolations runs a scenario up to a time, as a page does.
func runPastViolations(t *testing.T, text string, until int64) *raftsim.World {
	t.Helper()
	s, err := scenario.Parse(text)
	if err != nil {
		t.Fatal(err)
	}

	config := s.Config()
	config.ContinueAfterViolation = true
	w, err := raftsim.New(config)
	if err != nil {
		t.Fatal(err)
	}

	w.RunUntil(unit.Time(until))
	return w
}

func lastRequestCompleted(w *raftsim.World, client string) bool {
	for i := w.Record().NumOps() - 1; i >= 0; i-- {
		if op := w.Record().Op(i); op.Name == client {
			return op.Ended && op.Outcome == linearize.Completed
		}
	}
	return false
}

// violatesGuarantee reports whether clients can tell that something is wrong: by their responses, by their watches,
// or by their locks and leases.
func violatesGuarantee(w *raftsim.World) bool {
	verdict := check.Run(w)
	return verdict.Store.Result == linearize.Violation ||
		slices.ContainsFunc(verdict.Guarantees, func(p linearize.Property) bool {
			isVisible := slices.Contains([]linearize.PropertyName{"WatchIsComplete", "Fencing", "LeaseIsKept"}, p.Name)
			return isVisible && p.Result == linearize.Violated
		})
}
