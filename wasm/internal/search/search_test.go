package search_test

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/wasm/internal/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/search"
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
