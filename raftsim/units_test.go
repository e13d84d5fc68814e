package raftsim

import (
	"testing"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// Kinds of events, messages and draws have different names.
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
		note("draw", d.String())
	}
}
