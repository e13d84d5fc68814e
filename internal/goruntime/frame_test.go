package goruntime

import "testing"

func TestNames(t *testing.T) {
	for function, want := range map[string]string{
		"6.5840/raft1.(*Raft).ticker":                               "(*Raft).ticker",
		"6.5840/raft1.(*Raft).ticker.func1.2":                       "(*Raft).ticker",
		"6.5840/raft1.(*Raft).ticker.(*Raft).startElection.func3":   "(*Raft).startElection",
		"6.5840/raft1.(*Raft).ticker.func1.(*Raft).startElection.2": "(*Raft).startElection",
		"example.com/raft.Make":                                     "Make",
		"example.com/raft.call[...]":                                "call",
		"example.com/raft.call[...].func1":                          "call",
		"example.com/raft.Log[...].Last":                            "Last",
		"example.com/raft.(*Log[...]).Append-range1":                "(*Log[...]).Append",
		"github.com/somebody/some.thing/raft.(*Raft).sendHeartbeat": "(*Raft).sendHeartbeat",
	} {
		if got := (Frame{Function: function}).FuncName(); got != want {
			t.Errorf("%s is called %s, want %s", function, got, want)
		}
	}
}
