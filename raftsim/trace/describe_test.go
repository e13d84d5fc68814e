package trace_test

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/internal/simtestutil"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Every kind of event and every cause has a description.
func TestKindsAndCausesAreDescribed(t *testing.T) {
	for _, kind := range trace.Kinds() {
		e := trace.Event{Kind: kind, Member: 1, N: 2, Action: action.Partition{}, Err: raftsim.ErrConnectionRefused, Request: kv.Get("k"), Members: &raft.Configuration{}, Watch: &watch.CreateRequest{}, WatchResponse: &watch.Response{}, Claim: &trace.Claim{}}
		if text, ok := e.Sentence(); ok && text == "" {
			t.Errorf("event %d is significant but has no description", kind)
		}
		e.IsLandmark()
	}
	for _, cause := range trace.Causes() {
		if cause.Describe("S1") == "" {
			t.Errorf("cause %d has no description", cause)
		}
	}
}

// All events have a description.
func TestEveryEventIsDescribed(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := simtestutil.NewWorld(t, generate.CrashConfig(simtestutil.RapidRand(t)))
		for next, ok := w.NextStepTime(); ok && next <= unit.Second; next, ok = w.NextStepTime() {
			w.Step()
			for i := range w.Events() {
				if w.Events()[i].Describe() == "" {
					t.Fatalf("%+v has no description", w.Events()[i])
				}
			}
		}
	})
}

// Event kinds, message kinds and purposes of random choices have unique names.
func TestNames(t *testing.T) {
	seen := map[string]bool{}
	note := func(kind, name string) {
		if name == "" || seen[kind+name] {
			t.Errorf("%s %q has no name of its own", kind, name)
		}
		seen[kind+name] = true
	}

	for _, k := range trace.Kinds() {
		note("event", k.String())
	}
	for _, k := range raft.MessageKinds() {
		note("message", k.String())
	}

	for _, d := range random.Purposes() {
		note("purpose", d.String())
	}
}
