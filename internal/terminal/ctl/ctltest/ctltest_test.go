package ctltest_test

import (
	"fmt"
	"testing"

	"github.com/castaway-kv/castaway/internal/terminal/ctl/ctltest"
	"github.com/castaway-kv/castaway/internal/terminal/shell"
)

func ExampleOutput() {
	fmt.Print(ctltest.Output([]shell.Event{{Kind: shell.Echo, Text: "put a 1"}, {Kind: shell.Stdout, Text: "OK"}}))
	// Output: OK
}

func TestRunReturnsOnlyItsOwnEvents(t *testing.T) {
	terminal := ctltest.New(t)
	terminal.Run("put a 1")
	if got := ctltest.Output(terminal.Run("get a")); got != "a\n1\n" {
		t.Errorf("got %q", got)
	}
}
