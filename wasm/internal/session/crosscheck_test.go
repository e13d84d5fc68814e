package session

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

func TestCrossCheckAtTheEnd(t *testing.T) {
	s, _ := mustOpen(t, "castaway 1\nat 1s client you put k v\nrun 2s\n")
	if c := seekTo(t, s, 3*second/2).Verdict.CrossCheck; c != nil {
		t.Errorf("before the end: %+v", c)
	}
	v := seekTo(t, s, 2*second).Verdict
	if c := v.CrossCheck; c == nil || c.Disagreed || !strings.Contains(c.Text, "porcupine agree") {
		t.Errorf("at the end: %+v", c)
	}
	opposite := crosscheck.Report{Main: linearize.Linearizable}
	opposite.Porcupine.Result = linearize.Violation
	if v = withCrossCheck(v, opposite, 0); v.Result != protocol.ResultUndecided || !v.CrossCheck.Disagreed {
		t.Errorf("after a disagreement: %+v", v)
	}
}
