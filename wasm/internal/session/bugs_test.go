package session

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// undetectedBugs lists the bugs for which the playground reports no violation, with the reason.
var undetectedBugs = map[string]string{
	"partial-partition": "repeatedly deposed leaders violate Stability, which the paper's rules don't guarantee",
}

// The scenario of every bug ends with a violation that the playground can seek to and explain.
func TestBugsAreDetected(t *testing.T) {
	for name, text := range examples.Bugs() {
		t.Run(name, func(t *testing.T) {
			parsed, err := scenario.Parse(text)
			if err != nil {
				t.Fatal(err)
			}

			s, f := mustOpen(t, text)
			if f.Bug == "" {
				t.Fatal("no bug is injected")
			}

			f = seekToOrEnd(t, s, int64(parsed.Length()))
			if reason := undetectedBugs[name]; reason != "" {
				if f.Verdict.Result == protocol.ResultViolation {
					t.Errorf("unexpected violation: %s", f.Verdict.Reason)
				}
				return
			}
			if f.Verdict.Result != protocol.ResultViolation || f.Verdict.Cause == nil {
				t.Fatalf("at %d: %s, %s", f.Time, f.Verdict.Result, f.Verdict.Reason)
			}

			f = mustDo(t, s, protocol.Command{Kind: protocol.CmdShowViolation})
			c := f.Verdict.Cause
			if c == nil || c.Property == "" || len(c.Text) == 0 {
				t.Fatalf("shown at %d: %+v", f.Time, f.Verdict)
			}

			t.Logf("%s at %d: %q", c.Property, c.Time, c.Text)
			for _, x := range c.Text {
				if (!strings.HasSuffix(x, ".") && !strings.HasSuffix(x, "…")) || strings.Contains(x, "client 0") || strings.Contains(x, "client 1") {
					t.Errorf("not a well-formed sentence: %q", x)
				}
			}
		})
	}
}

// seekToOrEnd plays to a time, or to the end of the run.
func seekToOrEnd(t *testing.T, s *Session, to int64) protocol.Frame {
	for {
		f := mustDo(t, s, protocol.Command{Kind: protocol.CmdSeek, Time: to})
		if !s.seeking {
			return f
		}
	}
}
