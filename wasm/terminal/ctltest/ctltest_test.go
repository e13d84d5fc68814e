package ctltest_test

import (
	"testing"

	"github.com/castaway-kv/castaway/wasm/terminal/ctltest"
)

func TestRunReturnsOnlyItsOwnEvents(t *testing.T) {
	terminal := ctltest.New(t)
	terminal.Run("put a 1")
	if got := ctltest.Output(terminal.Run("get a")); got != "a\n1\n" {
		t.Errorf("got %q", got)
	}
}
