package search_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/golden"
	"github.com/castaway-kv/castaway/teach/lessons"
	"github.com/castaway-kv/castaway/teach/level"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/lab/search"
)

// The second name is the alias of a challenge, which a search would solve.
func TestUnknownBug(t *testing.T) {
	for _, name := range []string{"no-such-bug", "hidden-224f23", ""} {
		var e search.Engine
		if got := e.Do(protocol.SearchCommand{Bug: name, Runs: 1}); !strings.Contains(got.Problem, "there is no bug") {
			t.Errorf("%q: %+v", name, got)
		}
	}
}

func TestAnotherBugStartsOver(t *testing.T) {
	var used, fresh search.Engine
	used.Do(protocol.SearchCommand{Bug: "heartbeat-truncates", Runs: 5})
	c := protocol.SearchCommand{Bug: "quorum-miscounted", Runs: 1}
	if got, want := used.Do(c), fresh.Do(c); got != want || got.Runs != 1 {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// finish repeats a command until its search is done.
func finish(e *search.Engine, bug string) protocol.SearchState {
	for {
		if state := e.Do(protocol.SearchCommand{Bug: bug, Runs: 50}); state.Done || state.Problem != "" {
			return state
		}
	}
}

// The browser tests expect the same scenario, so the search does not depend on the platform.
func TestCounterexample(t *testing.T) {
	var e search.Engine
	const bug = "rule up-to-date candidate.lastIndex >= my.lastIndex"
	e.Do(protocol.SearchCommand{Bug: "rule quorum false", Runs: 5}) // it is abandoned
	state := finish(&e, bug)
	golden.Check(t, "testdata/up-to-date.scenario", state.Scenario)

	c := state.Counterexample
	if story := fmt.Sprint(c.Wrong[c.Turn].Narration); !strings.Contains(story, "receives “vote?”") || state.Evaluation.Result != "true" {
		t.Errorf("the culprit is not a vote: %s, %+v", story, state.Evaluation)
	}
	if !strings.Contains(fmt.Sprint(c.Wrong), "harm") || strings.Contains(fmt.Sprint(c.Paper), "harm") {
		t.Errorf("want harm only under the wrong rule: %v", c)
	}
}

func TestParseOnlyKeepsTheSearch(t *testing.T) {
	var e search.Engine
	c := protocol.SearchCommand{Bug: "rule free-to-vote my.vote == none", Runs: 10}
	before := e.Do(c)
	if got := e.Do(protocol.SearchCommand{Bug: "rule quorum vote", ParseOnly: true}); got.Problem == "" {
		t.Error("an unknown variable is accepted")
	}
	e.Do(protocol.SearchCommand{Bug: "rule quorum true", ParseOnly: true})
	if after := e.Do(c); after.Runs != before.Runs+c.Runs {
		t.Errorf("%d runs after %d", after.Runs, before.Runs)
	}
}

// Every kind of violation is explained, also one that ends the run in the middle of a step.
func TestEveryViolationIsNarrated(t *testing.T) {
	var e search.Engine
	for _, statement := range []string{
		"acknowledge lastNewIndex + 1", "acknowledge 999", "acknowledge lastNewIndex - 1", "follower-commit 999",
		"truncate false", "consistent false", "quorum true", "count-vote false", "forget-vote false",
	} {
		state := finish(&e, "rule "+statement)
		c := state.Counterexample
		if c == nil || state.Agrees || c.Turn >= len(c.Wrong) || (c.Harm == "" && state.Property != "StateIsPossible") || len(c.Paper) == 0 {
			t.Fatalf("%s: %+v", statement, state)
		}
		if state.Evaluation.Result == state.Evaluation.Expected {
			t.Errorf("%s: both rules give %s", statement, state.Evaluation.Result)
		}
		protocol.Marshal(&state)
	}
}

// One engine plays one level after another, and reports an invalid move.
func TestPlay(t *testing.T) {
	var engine search.Engine
	for _, name := range []string{"2", "6", "2"} {
		lesson, err := lessons.Find(name)
		if err != nil {
			t.Fatal(err)
		}
		dare, err := lesson.Level(0)
		if err != nil {
			t.Fatal(err)
		}
		after := func(moves ...string) protocol.SearchState {
			return engine.Do(protocol.SearchCommand{Play: &protocol.Play{Level: *dare, Query: level.Query{Moves: moves}}})
		}

		if end, start := after(dare.Attack...).Played, after().Played; end.Win == nil || start.Win != nil {
			t.Errorf("lesson %s: the attack gives %v, and no move %v", name, end.Win, start.Win)
		}
		if after("crash S9").Problem == "" {
			t.Error("an invalid move is accepted")
		}
	}
}
