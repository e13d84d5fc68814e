package message

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"
)

type loggedCommand struct {
	Term    int
	Command any
}

func TestFormatFields(t *testing.T) {
	got := FormatFields(&struct {
		Term, hidden int
		Data         []byte
		Entries      []*loggedCommand
	}{1, 2, []byte("abc"), []*loggedCommand{{1, nil}, {}, {}, {2, "x"}}})
	if want := "{Term:1 Data:(3 bytes) Entries:[{Term:1 Command:nil} …2 more… {2 x}]}"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestReadVariables(t *testing.T) {
	type raft struct {
		self        *raft
		role        atomic.Int32
		state, vote atomic.Value
		voteTimeout time.Duration
		votes       map[int]bool
		nextIndex   []uint64
		disk        struct{ log []loggedCommand }
	}
	r := &raft{voteTimeout: 1, votes: map[int]bool{1: true}, nextIndex: []uint64{4, 5}}
	r.self, r.disk.log = r, []loggedCommand{{0, nil}, {2, 7}, {2, 8}}
	r.role.Store(2)
	r.state.Store("leader")
	r.vote = atomic.Value{} // it has no value to show

	var got string
	for _, v := range ReadVariables(r, r) {
		got += fmt.Sprintf("%s=%s%v ", v.Name, v.Value, v.Commands())
	}
	if want := `role=2[] state="leader"[] nextIndex=[4 5][] terms(disk.log)=[0 2×2][nil 7 8] `; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
