package session

import (
	"testing"

	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

const twoLeaders = `castaway 1
members 5
seed 2
rules paper
client A B manual
at 1s say 'Who gets a response?'
run 10s
goal 'Isolate it' is leaders 2
offer 'Isolate' isolate leader
goal 'Write on both sides' is value x 2 and unanswered A for 500ms
hint 'A writes to S1.'
offer 'write x = 1' client A@S1 put x 1
offer 'write x = 2' client B@leader put x 2
`

// reachedGoals lists which goals of the frame are reached, such as "10".
func reachedGoals(f *protocol.Frame) string {
	text := ""
	for _, g := range f.Goals {
		text += map[bool]string{true: "1", false: "0"}[g.Reached]
	}
	return text
}

// User actions reach goals. The goals remain unreached at earlier times and in other branches.
func TestGoals(t *testing.T) {
	s, f := mustOpen(t, twoLeaders)
	if f.Goals[1].Hints[0] != "A writes to S1." {
		t.Errorf("the goals are %+v", f.Goals)
	}

	seekTo(t, s, second)
	f = mustDo(t, s, protocol.Command{Kind: protocol.CmdAct, Text: "isolate leader"})
	if reachedGoals(&f) != "00" {
		t.Error("a goal is reached by the action alone")
	}

	f = seekTo(t, s, 3*second)
	if reachedGoals(&f) != "10" {
		t.Errorf("after the partition: %+v", f.Goals)
	}

	for _, write := range []string{"client A@S1 put x 1", "client B@leader put x 2"} {
		mustDo(t, s, protocol.Command{Kind: protocol.CmdAct, Text: write})
	}
	f = seekTo(t, s, 5*second)
	const at = 5 * second
	if reachedGoals(&f) != "11" {
		t.Errorf("after the writes: %+v", f.Goals)
	}

	for _, back := range []struct {
		to   int64
		want string
	}{{at, "11"}, {3*second + second/2, "10"}, {second, "00"}, {at, "11"}} {
		if f = seekTo(t, s, back.to); reachedGoals(&f) != back.want {
			t.Errorf("at %d the goals are %s, want %s", back.to, reachedGoals(&f), back.want)
		}
	}

	seekTo(t, s, 2*second)
	mustDo(t, s, protocol.Command{Kind: protocol.CmdAct, Text: "heal"}) // a branch without the writes
	if f = seekTo(t, s, 5*second); reachedGoals(&f) != "10" {
		t.Errorf("in another branch, the goals are %s", reachedGoals(&f))
	}

	mustDo(t, s, protocol.Command{Kind: protocol.CmdUndo})
	if f = seekTo(t, s, 5*second); reachedGoals(&f) != "11" {
		t.Errorf("back in the first branch, the goals are %s", reachedGoals(&f))
	}
}
