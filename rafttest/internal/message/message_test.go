package message

import (
	"reflect"
	"testing"
)

type entry struct {
	Term    int
	Command any
}

type op struct {
	Key   string
	Value *int
}

func number5() *int { n := 5; return &n }

// TestRequests uses field names and types as students choose them.
//
//nolint:revive,staticcheck // the names are theirs
func TestRequests(t *testing.T) {
	for _, x := range []struct {
		method string
		args   any
		want   Message
	}{
		{
			"Raft.RequestVote", &struct{ Term, CandidateId, LastLogIndex, LastLogTerm int }{5, 2, 7, 4},
			Message{Class: RequestVote, Term: 5, Index: 7, EntryTerm: 4, Readable: true},
		},
		{
			"Raft.RequestVote",
			struct{ Candidate_Curr_Term, Candidate_Id, Last_Log_Index, Last_Log_Term int }{5, 2, 7, 4},
			Message{Class: RequestVote, Term: 5, Index: 7, EntryTerm: 4, Readable: true},
		},
		{
			"StartElection",
			struct {
				CandidateID  string
				LastLogTerm  int32
				LastLogIdx   uint64
				ElectionTerm int32
			}{"m2", 4, 7, 5},
			Message{Class: RequestVote, Term: 5, Index: 7, EntryTerm: 4, Readable: true},
		},
		{
			"Raft.RequestVote",
			struct {
				PreVote                         bool
				Term, LastLogIndex, LastLogTerm int
			}{true, 5, 7, 4},
			Message{Class: OtherRPC, Term: 5, Index: 7, EntryTerm: 4},
		},
		{
			"Raft.AppendEntries",
			struct {
				Term, LeaderId, PrevLogIndex, PrevLogTerm int
				Entries                                   []entry
				LeaderCommit                              int
			}{5, 2, 7, 4, []entry{{5, 31}, {5, op{"x", number5()}}}, 6},
			Message{Class: AppendEntries, Term: 5, Index: 7, EntryTerm: 4, Commit: 6, Entries: []Entry{{Term: 5, Command: "31"}, {Term: 5, Command: `{"Key":"x","Value":5}`}}, Readable: true},
		},
		{
			"Raft.AppendEntries",
			struct {
				LeaderTerm              int
				PreLogIndex, PreLogTerm uint
				LogEntries              []*entry
				LeaderCommittedIndex    int
			}{5, 7, 4, nil, 6},
			Message{Class: Heartbeat, Term: 5, Index: 7, EntryTerm: 4, Commit: 6, Readable: true},
		},
		{
			"Raft.Sync",
			struct { // the method's name is no help
				Term, PrevLogIdx, PrevLogTerm int
				Log                           []struct{ LogTerm, Cmd int }
				CommitIdx                     int
			}{5, 7, 4, []struct{ LogTerm, Cmd int }{{5, 31}}, 6},
			Message{Class: AppendEntries, Term: 5, Index: 7, EntryTerm: 4, Commit: 6, Entries: []Entry{{Term: 5, Command: "31"}}, Readable: true},
		},
		{
			"Raft.AppendEntries", struct{ Term, LeaderId int }{5, 2}, // as long as only elections exist
			Message{Class: Heartbeat, Term: 5, Problem: "the request of Raft.AppendEntries has no field recognized as prevLogIndex"},
		},
		{
			"Raft.InstallSnapshot",
			struct {
				TermNumber, LastIncludeIndex, LastIncludeTerm int
				SnapshotData                                  []byte
			}{5, 7, 4, nil},
			Message{Class: InstallSnapshot, Term: 5, Index: 7, EntryTerm: 4, Readable: true},
		},
		{
			"Raft.InstallSnapshot",
			struct {
				Term, LastIncludedIndex, LastIncludedTerm, Offset int
				Done                                              bool
			}{5, 7, 4, 0, false},
			Message{Class: OtherRPC, Term: 5, Index: 7, EntryTerm: 4},
		},
	} {
		if got := ReadRequest(x.method, x.args); !reflect.DeepEqual(got, x.want) {
			t.Errorf("%s(%+v)\n is %+v\nnot %+v", x.method, x.args, got, x.want)
		}
	}
}

//nolint:revive,staticcheck // these names, too
func TestReplies(t *testing.T) {
	for _, x := range []struct {
		class Class
		reply any
		want  Message
	}{
		{RequestVote, &struct {
			Term        int
			VoteGranted bool
		}{5, true}, Message{Term: 5, OK: true, Readable: true}},
		{RequestVote, &struct {
			Current_Term int
			Vote_Granted bool
		}{5, true}, Message{Term: 5, OK: true, Readable: true}},
		{AppendEntries, &struct{ IsSuccess, GotReply bool }{true, true}, Message{OK: true, Readable: true}},
		{AppendEntries, &struct {
			ConflictTerm, ConflictIndex, Term int
			Success                           bool
		}{3, 2, 5, false}, Message{Term: 5, Readable: true}},
		{AppendEntries, &struct{ Term, MatchIndex int }{5, 7}, Message{Term: 5, Problem: "the reply of M has no field recognized as success"}},
		{InstallSnapshot, &struct{ CurrentTerm int }{5}, Message{Term: 5, Readable: true}},
	} {
		x.want.Class = x.class
		if got := ReadReply("M", &Message{Class: x.class}, x.reply); !reflect.DeepEqual(got, x.want) {
			t.Errorf("%s: %+v\n is %+v\nnot %+v", x.class, x.reply, got, x.want)
		}
	}
}

// These methods must not be classified by a misleading word in their name.
func TestClassify(t *testing.T) {
	everything := struct {
		Type, Term, LogTerm, LogIndex, Commit int
		Entries                               []entry
		Granted                               bool
	}{}
	for method, args := range map[string]any{
		"Raft.PreVote": nil, "Raft.RequestPreVote": nil, "Raft.PreElection": nil, "Raft.TimeoutNow": struct{ Term int }{}, "Raft.ReadIndex": struct{}{},
		"Raft.RequestVoteReply": nil, "Raft.AppendEntriesResponse": nil, "Raft.Step": everything,
	} {
		if class := ReadRequest(method, args).Class; class != OtherRPC {
			t.Errorf("%s is taken for %s", method, class)
		}
	}
}
