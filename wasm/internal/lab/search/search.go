// Package search runs the fuzzer for the playground: it looks for a run that exposes an injected bug or a student's
// rule, and shrinks it. The work is done in slices, so that the page can show the progress. It also makes a
// learner's own moves in the Raft lessons.
package search

import (
	"fmt"
	"iter"

	"github.com/castaway-kv/castaway/fuzz/campaign"
	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/fuzz/shrink"
	"github.com/castaway-kv/castaway/raftsim/bugs"
	"github.com/castaway-kv/castaway/raftsim/rule"
	"github.com/castaway-kv/castaway/report/display"
	"github.com/castaway-kv/castaway/teach/level"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// maxRuns is the maximum number of fuzzing or shrinking runs that one command executes.
const maxRuns = 50

// Engine holds the search in progress. The zero value is ready to use.
type Engine struct {
	state protocol.SearchState
	// next continues the search by one run, and stop abandons it.
	next func() (struct{}, bool)
	stop func()

	// game is the level of the last Play.
	game  *level.Game
	level level.Level
}

// Do executes up to c.Runs more fuzzing or shrinking runs to expose c.Bug, and returns the progress. It starts over
// if the bug has changed. A search is deterministic.
func (e *Engine) Do(c protocol.SearchCommand) protocol.SearchState {
	if c.Play != nil {
		played, err := e.play(c.Play)
		if err != nil {
			return protocol.SearchState{Problem: display.Truncate(err.Error(), protocol.MaxProblemLength)}
		}
		return protocol.SearchState{Played: played}
	}

	search, err := findSearch(c.Bug)
	switch {
	case err != nil:
		return protocol.SearchState{Problem: err.Error()}
	case c.ParseOnly:
		return protocol.SearchState{Bug: c.Bug}
	case e.state.Bug != c.Bug:
		e.start(c.Bug, search)
	}

	for runs := max(1, min(c.Runs, maxRuns)); runs > 0 && !e.state.Done; runs-- {
		_, more := e.next()
		e.state.Done = !more
	}
	return e.state
}

// searchFunc is a whole search for state.Bug. It keeps state up to date, and calls proceed before each run, which
// returns false if the search is abandoned.
type searchFunc func(state *protocol.SearchState, proceed func() bool) error

func findSearch(bug string) (searchFunc, error) {
	if rule.IsStatement(bug) {
		_, _, err := rule.ParseAnswer(bug)
		return searchRule, err
	}
	if b, ok := bugs.Find(bug); !ok || b.Name != bug { // a search for a challenge's alias would solve it
		return nil, fmt.Errorf("there is no bug %q", display.Truncate(bug, 40))
	}
	return searchBug, nil
}

// start replaces the search by another one, which runs as a coroutine.
func (e *Engine) start(bug string, search searchFunc) {
	if e.stop != nil {
		e.stop()
	}
	e.state = protocol.SearchState{Bug: bug}
	e.next, e.stop = iter.Pull(func(yield func(struct{}) bool) {
		proceeds := true
		err := search(&e.state, func() bool {
			proceeds = proceeds && yield(struct{}{})
			return proceeds
		})
		if err != nil {
			e.state = protocol.SearchState{Problem: err.Error()}
		}
	})
}

// searchBug fuzzes a cluster until a run fails because of a known bug, or of one in Castaway itself, and shrinks it.
func searchBug(state *protocol.SearchState, proceed func() bool) error {
	bug, _ := bugs.Find(state.Bug)
	c := campaign.Campaign{Profile: generate.Everything, Bug: bug.Name, Shard: campaign.Shard{N: 1}}
	for {
		found, err := c.Step()
		state.Runs = c.Runs
		state.Simulated = int64(c.Simulated)
		state.Features = c.Coverage.Size()
		if err != nil || !proceed() {
			return err
		}
		if found == nil || (!found.Outcome.IsCastawayBug() && !found.IsCausedBy(&bug)) {
			continue
		}

		s := shrink.New(&found.Case, found.Outcome)
		s.RequireBug = !found.Outcome.IsCastawayBug()
		s.Stop = func() bool {
			state.Property = s.Outcome.Property
			state.ShrinkAttempts = s.Runs
			state.Lines = s.Lines()
			return !proceed()
		}
		s.Run()
		state.Lines = s.Lines()
		state.Scenario = s.Best.Annotated()
		return nil
	}
}
