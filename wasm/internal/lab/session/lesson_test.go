package session

import (
	"testing"

	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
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

// User actions reach goals. The goals remain unreached at earlier times, and once those moves are replaced.
func TestGoals(t *testing.T) {
	l := newLab(t)
	l.do(protocol.CmdOpen, twoLeaders)
	if l.Goals[1].Hints[0] != "A writes to S1." {
		t.Errorf("the goals are %+v", l.Goals)
	}

	l.goTo(second)
	l.must(commandOf("isolate leader"))
	if reachedGoals(&l.Frame) != "00" {
		t.Error("a goal is reached by the action alone")
	}

	l.goTo(3 * second)
	if reachedGoals(&l.Frame) != "10" {
		t.Errorf("after the partition: %+v", l.Goals)
	}

	for _, write := range []string{"client A@S1 put x 1", "client B@leader put x 2"} {
		l.must(commandOf(write))
	}
	l.goTo(5 * second)
	const at = 5 * second
	if reachedGoals(&l.Frame) != "11" {
		t.Errorf("after the writes: %+v", l.Goals)
	}

	for _, back := range []struct {
		to   int64
		want string
	}{{at, "11"}, {3*second + second/2, "10"}, {second, "00"}, {at, "11"}} {
		l.goTo(back.to)
		if reachedGoals(&l.Frame) != back.want {
			t.Errorf("at %d the goals are %s, want %s", back.to, reachedGoals(&l.Frame), back.want)
		}
	}

	l.goTo(2 * second)
	l.must(commandOf("heal")) // this replaces the writes
	l.goTo(5 * second)
	if reachedGoals(&l.Frame) != "10" {
		t.Errorf("without the writes, the goals are %s", reachedGoals(&l.Frame))
	}

	l.must(protocol.Command{Kind: protocol.CmdUndo})
	l.goTo(5 * second)
	if reachedGoals(&l.Frame) != "11" {
		t.Errorf("after Undo, the goals are %s", reachedGoals(&l.Frame))
	}
}
