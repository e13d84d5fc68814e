package message

import (
	"reflect"
	"testing"
	"time"
)

type kind int

const (
	msgApp kind = iota
	msgAppResp
	msgVote
	msgVoteResp
	msgPreVote
	msgHeartbeat
	msgHeartbeatResp
	msgSnap
)

func (k kind) String() string {
	return [...]string{"MsgApp", "MsgAppResp", "MsgVote", "MsgVoteResp", "MsgPreVote", "MsgHeartbeat", "MsgHeartbeatResp", "MsgSnap"}[k]
}

// union is one struct for all kinds of messages, with the pointers of generated code.
type union struct {
	Type                         *kind
	Term, LogTerm, Index, Commit *int
	Entries                      []*typedEntry
	Snapshot                     *snapshot
	Reject                       *bool
}

type snapshot struct{ Metadata struct{ Index, Term uint64 } }

type typedEntry struct {
	Index, Term      uint64
	Type             uint8
	Extensions, Data []byte
	AppendedAt       time.Time
}

func TestRequestsOfLibraries(t *testing.T) {
	entries := []*typedEntry{{Index: 8, Term: 5, Data: []byte("31")}}
	appended := Message{Class: AppendEntries, Term: 5, Index: 7, EntryTerm: 4, Commit: 6, Entries: []Entry{{Term: 5, Command: "31"}}, Readable: true}
	for _, x := range []struct {
		method string
		args   any
		want   Message
	}{
		{"AppendEntries", struct {
			Term, PrevLogEntry, PrevLogTerm, LeaderCommitIndex uint64
			Entries                                            []*typedEntry
		}{5, 7, 4, 6, entries}, appended},
		{"AppendEntries", struct { // the paper's names win, wherever they stand
			LastLogIndex, CommitTerm, Term, PrevLogIndex, PrevLogTerm, LeaderCommit int
			Entries                                                                 []*typedEntry
		}{9, 3, 5, 7, 4, 6, entries}, appended},
		{"Step", &union{Term: new(5), Index: new(7), LogTerm: new(4), Commit: new(6), Entries: entries}, appended},
		{"Step", union{Type: new(msgVote), Term: new(5)}, Message{Class: RequestVote, Term: 5, Readable: true}},
		{"Step", union{Type: new(msgPreVote), Term: new(5)}, Message{Class: OtherRPC}},
		{
			"Step",
			union{Type: new(msgVoteResp), Term: new(5)},
			Message{Class: OtherRPC, Detached: true, Problem: "the request of Step carries a response that can't be matched with its request"},
		},
		{"Step", union{Type: new(msgHeartbeat), Term: new(5), Commit: new(6)}, Message{Class: Heartbeat, Term: 5, Commit: 6, Readable: true}},
		{
			"Step",
			union{Type: new(msgSnap), Term: new(5), Snapshot: &snapshot{struct{ Index, Term uint64 }{7, 4}}},
			Message{Class: InstallSnapshot, Term: 5, Index: 7, EntryTerm: 4, Readable: true},
		},
	} {
		if got := ReadRequest(x.method, x.args); !reflect.DeepEqual(got, x.want) {
			t.Errorf("%s(%+v)\n is %+v\nnot %+v", x.method, x.args, got, x.want)
		}
	}
}

func TestProblems(t *testing.T) {
	type twoCommands struct {
		Term       int
		Key, Value string
	}
	for _, x := range []struct {
		method   string
		args     any
		readable bool
		problem  string
	}{
		{"Vote", struct{ MyTerm, YourTerm, LastIndex, LastTerm int }{}, false, "has several fields that could be term: MyTerm, YourTerm"},
		{"Vote", struct{ Term, Index, LastTerm int }{}, false, "has no field recognized as lastLogIndex"},
		{"Append", struct{ Term, LastIndex, PrevIndex, PrevTerm, Commit int }{}, false, "has several fields that could be prevLogIndex: LastIndex, PrevIndex"},
		{"Append", struct{ Term, PrevIndex, PrevTerm, Commit int }{}, true, "has no slice of entries with a field recognized as their term"},
		{"Append", struct {
			Term, PrevIndex, PrevTerm, Commit int
			Log                               []twoCommands
		}{Log: make([]twoCommands, 1)}, true, "has an entry that has several fields that could be command: Key, Value"},
		{"Step", union{Type: new(msgSnap)}, false, "has no field recognized as lastIncludedIndex"},
		{"Step", struct{ Type, Term, LastIndex, LastTerm int }{}, false, "is not recognized as an RPC of the paper"},
		{"Step", []byte("x"), false, "is not recognized as an RPC of the paper"},
		{"Append", struct {
			Term, PrevIndex, PrevTerm, Commit int
			HasSnapshot                       bool
		}{HasSnapshot: true}, false, "may carry a snapshot, which in the paper only InstallSnapshot does"},
		{"Vote", nil, false, "has no field recognized as term"},
	} {
		if got := ReadRequest(x.method, x.args); got.Readable != x.readable || got.Problem != "the request of "+x.method+" "+x.problem {
			t.Errorf("%s(%+v) is %+v, want the problem %q", x.method, x.args, got, x.problem)
		}
	}
}

func TestRepliesOfLibraries(t *testing.T) {
	request := Message{Class: AppendEntries, Term: 5, Index: 7, Entries: make([]Entry, 2)}
	for name, x := range map[string]struct {
		reply any
		want  Message
	}{
		"accepted":      {union{Type: new(msgAppResp), Term: new(5), Index: new(9)}, Message{Term: 5, OK: true, Readable: true}},
		"rejected":      {union{Type: new(msgAppResp), Term: new(5), Reject: new(true)}, Message{Term: 5, Readable: true}},
		"newer term":    {union{Type: new(msgAppResp), Term: new(6)}, Message{Term: 6, Readable: true}},
		"fewer entries": {union{Type: new(msgAppResp), Term: new(5), Index: new(8)}, Message{Term: 5, OK: true, Readable: true, LogSkipped: true}},
		"heartbeat":     {union{Type: new(msgHeartbeatResp), Term: new(5)}, Message{Term: 5, OK: true, Readable: true, LogSkipped: true}},
		"empty":         {union{}, Message{Problem: "the reply of M has no term"}},
		"ambiguous":     {struct{ Ok, Accepted bool }{true, true}, Message{Problem: "the reply of M has several fields that could be success: Ok, Accepted"}},
	} {
		x.want.Class = request.Class
		if got := ReadReply("M", &request, x.reply); !reflect.DeepEqual(got, x.want) {
			t.Errorf("%s:\n is %+v\nnot %+v", name, got, x.want)
		}
	}
}
