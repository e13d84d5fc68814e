package tasks

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/teach/exercises"
)

// A long search reports its progress. A move needs no new one, but another answer does.
func TestCheckInPortions(t *testing.T) {
	var e Engine
	source, _ := exercises.Source("cas-7-long-nap")
	for _, c := range []struct {
		pick, moves string
		searches    bool
		want        exercises.Status
	}{
		{"the lock has my number", `[]`, true, exercises.Passed},
		{"the lock has my number", `["send-Ann"]`, false, exercises.Passed},
		{"the lock has my name", `[]`, true, exercises.Failed},
	} {
		command := fmt.Appendf(nil, `{"source":%q,"query":{"answer":{"picks":[%q]},"moves":%s}}`, source, c.pick, c.moves)
		var r Reply
		calls := 0
		for ; calls == 0 || r.Response.View == nil; calls++ {
			if err := json.Unmarshal(e.Call(command), &r); err != nil || r.Problem != "" {
				t.Fatal(err, r.Problem)
			}
		}
		if got := r.Response.View.Result.Status; got != c.want || (calls > 1) != c.searches {
			t.Errorf("%+v: %s after %d calls", c, got, calls)
		}
	}
}

func TestBadCommands(t *testing.T) {
	for _, command := range []string{``, `{}`, `{"source":"x"}`, `{"query":{}}`} {
		if reply := string(new(Engine).Call([]byte(command))); !strings.HasPrefix(reply, `{"problem":`) {
			t.Errorf("%s: the reply is %s; want a problem", command, reply)
		}
	}
}
