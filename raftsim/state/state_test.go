package state_test

import (
	"fmt"
	"log"
	"testing"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/state"
)

// strandedWrite returns a cluster whose first leader was isolated, and has then accepted a write.
func strandedWrite() *raftsim.World {
	sc, err := scenario.Parse("castaway 1\nrules paper\nat 0s timeout S1\nat 1s isolate S1\nat 1s client you@S1 put x 1\nrun 2s\n")
	if err != nil {
		log.Fatal(err)
	}
	result, err := scenario.Run(sc, scenario.Options{})
	if err != nil {
		log.Fatal(err)
	}
	return result.World
}

func Example() {
	w := strandedWrite()
	_, applied := state.Value(w.Store(1), "x")
	fmt.Println(state.Leaders(w), state.HasLogged(w, 1, "x", "1"), applied)
	// Output: 2 true false
}

func TestHasLoggedRejects(t *testing.T) {
	w := strandedWrite()
	if state.HasLogged(w, 2, "x", "1") || state.HasLogged(w, 1, "x", "2") || state.HasLogged(w, 1, "y", "1") ||
		state.HasLogged(w, 9, "x", "1") {
		t.Error("another member, value or key has matched")
	}
}
