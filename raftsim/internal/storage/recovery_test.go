package storage

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/replica"
	"github.com/castaway-kv/castaway/replica/wal"
)

var members = raft.Configuration{Voters: []raft.ID{1, 2, 3}}

func memberConfig() replica.Config {
	config := replica.Config{
		Raft: raft.DefaultConfig(1), Members: members, Machine: machine.DefaultConfig(1),
		Wal: wal.StandardRules(), Rules: replica.StandardRules(),
	}
	config.Raft.CheckInvariants = true
	return config
}

// records returns a WAL in which every record was synced before the next: a checkpoint after snapshot, a start, two
// entries, and a vote.
func records(snapshot raft.Snapshot) (list [][]byte) {
	var w wal.Writer
	write := func(e wal.Encoded) {
		list = append(list, e.Data)
		w.Synced(e.Number)
	}

	snapshot.Members = members
	write(w.Append(raft.Base{Term: 1, Snapshot: snapshot}))
	write(w.AppendStart(1))
	for i := range raft.Index(2) {
		write(w.Append(&raft.Append{Entries: []raft.Entry{{Term: 1, Index: snapshot.Last.Index + i + 1, Data: "x"}}}))
	}
	write(w.Append(raft.TermVote{Term: 2, Vote: 3}))
	return list
}

func storageWith(t *testing.T, records ...[]byte) *Storage {
	t.Helper()
	var s Storage
	appendLog(t, &s, 1, true, string(bytes.Join(records, nil)))
	return &s
}

// A correct recovery passes, and each way of forgetting something does not.
func TestWrongRecoveryIsContradicted(t *testing.T) {
	r := records(raft.Snapshot{})
	torn := storageWith(t, r[0], r[1], r[2], r[3][:20])
	damaged := storageWith(t, r[0], r[1], r[2], r[3][:100], r[4])
	for name, test := range map[string]struct {
		disk   *Storage
		forget func(*raft.State, *replica.OpenReport)
		want   string
	}{
		"torn tail":   {torn, func(_ *raft.State, r *replica.OpenReport) { r.Torn = false }, "torn write"},
		"end":         {torn, func(_ *raft.State, r *replica.OpenReport) { r.End.Size = 0 }, "torn write"},
		"false loss":  {torn, func(_ *raft.State, r *replica.OpenReport) { r.Loss = &wal.Loss{} }, "are missing"},
		"entry":       {torn, func(s *raft.State, _ *replica.OpenReport) { s.Last = raft.Position{} }, "log ends at"},
		"loss":        {damaged, func(_ *raft.State, r *replica.OpenReport) { r.Loss = nil }, "are missing"},
		"numbers":     {damaged, func(_ *raft.State, r *replica.OpenReport) { r.Records-- }, "after record 4"},
		"term":        {damaged, func(s *raft.State, _ *replica.OpenReport) { s.Term = 1 }, "has term 2 and S3"},
		"vote":        {damaged, func(s *raft.State, _ *replica.OpenReport) { s.Vote = 0 }, "has term 2 and S3"},
		"less extent": {damaged, func(s *raft.State, _ *replica.OpenReport) { s.Lost.Index-- }, "once reached 2@1"},
		"more extent": {damaged, func(s *raft.State, _ *replica.OpenReport) { s.Lost.Index++ }, "once reached 2@1"},
		"incarnation": {damaged, func(s *raft.State, _ *replica.OpenReport) { s.Incarnation-- }, "after start 1"},
	} {
		t.Run(name, func(t *testing.T) {
			member, report, err := test.disk.Open(memberConfig())
			if err != nil {
				t.Fatal(err)
			}

			contents, _ := test.disk.Contents()
			e := examine(contents.Log).conclude()
			state := member.Node().State()
			test.forget(&state, &report)
			if got := e.contradict(state, &report); !strings.Contains(got, test.want) {
				t.Errorf("the problem is %q, want one with %q", got, test.want)
			}
		})
	}
}

// unrestorable is a state machine that no snapshot fits.
type unrestorable struct{ machine.StateMachine }

func (x unrestorable) Clone() machine.StateMachine { return x }

func (unrestorable) Restore(string) (machine.StateMachine, error) { return nil, errors.New("no") }

// The bytes decide whether a member may start, and whether its snapshot is damaged.
func TestWrongRulesAreContradicted(t *testing.T) {
	var file strings.Builder
	job := replica.SnapshotJob{Last: raft.Position{Term: 1, Index: 5}, State: machine.New(machine.DefaultConfig(1))}
	size, checksum, _ := job.Encode(&file)
	snapshot := raft.Snapshot{Last: job.Last, Size: size, Checksum: checksum}
	withSnapshot := func(data string) *Storage {
		s := storageWith(t, records(snapshot)...)
		if err := s.WriteSnapshot(&snapshot, data); err != nil {
			t.Fatal(err)
		}
		return s
	}

	mayStart := func(may bool) func(*replica.Config) {
		return func(c *replica.Config) { c.Rules.MayStart = func(_, _ bool) bool { return may } }
	}

	intact := withSnapshot(file.String())
	damaged := withSnapshot("x")
	for want, test := range map[string]struct {
		disk   *Storage
		change func(*replica.Config)
	}{
		"does not start":       {intact, mayStart(false)},
		"without a checkpoint": {&Storage{}, mayStart(true)},
		"which is intact":      {intact, func(c *replica.Config) { c.Machine.User = unrestorable{} }},
		"a damaged snapshot":   {damaged, func(c *replica.Config) { c.Rules.HasState = func(error) bool { return true } }},
	} {
		config := memberConfig()
		if _, _, err := test.disk.Open(config); errors.Is(err, ErrWrongRecovery) {
			t.Errorf("%s: with the standard rules, %v", want, err)
		}

		test.change(&config)
		if _, _, err := test.disk.Open(config); !errors.Is(err, ErrWrongRecovery) || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, want one with %q", err, want)
		}
	}
}
