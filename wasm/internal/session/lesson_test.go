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
at 1s ask 'Who gets a response?' right B wrong A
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
	for _, g := range f.Lesson.Goals {
		text += map[bool]string{true: "1", false: "0"}[g.Reached]
	}
	return text
}

// User actions reach goals. The goals remain unreached at earlier times and in other branches.
func TestLesson(t *testing.T) {
	s, f := mustOpen(t, twoLeaders)
	if f.Lesson.Question.Text != "Who gets a response?" || !f.Lesson.Question.Choices[0].Correct || f.Lesson.Goals[1].Hints[0] != "A writes to S1." {
		t.Errorf("the lesson is %+v", f.Lesson)
	}
	f = seekTo(t, s, second)
	if offer := f.Lesson.Goals[0].Offers[0]; offer != (protocol.Offer{Text: "Isolate", Action: "isolate leader", Member: 1, Client: ""}) {
		t.Errorf("the first offer is %+v", offer)
	}
	f = mustDo(t, s, protocol.Command{Kind: protocol.CmdAct, Text: f.Lesson.Goals[0].Offers[0].Action})
	if reachedGoals(&f) != "00" {
		t.Error("a goal is reached by the action alone")
	}
	f = seekTo(t, s, 3*second)
	if write := f.Lesson.Goals[1].Offers[1]; reachedGoals(&f) != "10" || write != (protocol.Offer{Text: "write x = 2", Action: "client B@leader put x 2", Member: 3, Client: "B"}) {
		t.Errorf("after the partition: %+v", f.Lesson)
	}
	for _, offer := range f.Lesson.Goals[1].Offers {
		mustDo(t, s, protocol.Command{Kind: protocol.CmdAct, Text: offer.Action})
	}
	f = seekTo(t, s, 5*second)
	at := f.Lesson.Goals[1].At
	if reachedGoals(&f) != "11" || at < 3*second+second/2 {
		t.Errorf("after the writes: %+v", f.Lesson)
	}
	for _, back := range []struct {
		to   int64
		want string
	}{{at, "11"}, {at - 1, "10"}, {second, "00"}, {at, "11"}} {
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
