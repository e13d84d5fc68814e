package bugpage

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/record"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/report/display"
	"github.com/castaway-kv/castaway/report/figure"
	"github.com/castaway-kv/castaway/teach/raftplay"
)

// replay is a run in progress, with what the figures need of its past.
type replay struct {
	world  *raftsim.World
	length unit.Time
	spec   figureSpec
	events []trace.Event
	// writes lists the revisions so far.
	writes []write
	// focusTerm is the term of the entry whose copies a page counts: the first one that a step has counted.
	focusTerm raft.Term
	// lastLogs holds the log of each member when it last ran. It is drawn if the member can't recover its disk.
	lastLogs map[int][]display.Entry
	// recorder and ballots are for KindVotes, and roles for KindLanes.
	recorder *raftplay.Recorder
	ballots  map[raft.ID]ballot
	roles    map[raft.ID][]figure.Bar
}

// write is a revision of the store, and the log entry that created it.
type write struct {
	at     unit.Time
	index  raft.Index
	events []kv.Event
}

func newReplay(text string, spec figureSpec) (*replay, error) {
	s, err := scenario.Parse(text)
	if err != nil {
		return nil, err
	}
	config := s.Config()
	config.ContinueAfterViolation = true // the page shows what follows from it
	w, err := raftsim.New(config)
	if err != nil {
		return nil, err
	}

	r := &replay{
		world: w, length: s.Length(), spec: spec,
		lastLogs: map[int][]display.Entry{}, ballots: map[raft.ID]ballot{}, roles: map[raft.ID][]figure.Bar{},
	}
	if spec.kind == KindVotes {
		topics := []raftplay.Topic{raftplay.Leaders, raftplay.Elections, raftplay.Terms, raftplay.NoOps}
		r.recorder = raftplay.NewRecorder(w, raftplay.Options{Topics: topics})
	}
	return r, nil
}

// step runs the next event and records it. It returns false if there is none up to limit.
func (r *replay) step(limit unit.Time) bool {
	w := r.world
	next, ok := w.NextStepTime()
	if r.spec.kind == KindLanes {
		r.sampleRoles(min(next, limit))
	}
	if !ok || next > limit {
		return false
	}

	revision := w.CommittedStore().Revision()
	if r.recorder != nil {
		r.recorder.Step()
		r.recordVotes()
	} else {
		w.Step()
	}
	r.events = append(r.events, w.Events()...)

	r.recordWrites(revision)
	for _, m := range display.Members(w) {
		if m.Role != display.RoleDown {
			r.lastLogs[m.ID] = m.Log
		}
	}
	return true
}

// recordWrites records the revisions after the given one, which the last step has created.
func (r *replay) recordWrites(revision kv.Revision) {
	for _, e := range r.world.Events() {
		// Every member applies each entry. Count only the first one, and only if it creates a revision.
		if e.Kind != trace.EntryApplied || !e.First || e.Response == nil || e.Response.At() <= revision {
			continue
		}
		revision = e.Response.At()
		later, _ := r.world.CommittedStore().Events(revision) // a revision that new is not compacted
		// Only the first of these revisions belongs to this entry.
		for _, events := range later {
			r.writes = append(r.writes, write{e.Time, e.Index, events})
			break
		}
	}
}

// advanceTo runs up to a time, or through the next event whose description contains moment.
func (r *replay) advanceTo(moment string) error {
	if at, ok := parseTime(moment); ok {
		if at <= r.world.Now() || at > r.length {
			return fmt.Errorf("%v is not between the previous step and the end of the run", at)
		}
		for r.step(at) {
		}
		r.world.RunUntil(at)
		return nil
	}

	for first := len(r.events); r.step(r.length); first = len(r.events) {
		if r.hasEvent(moment, first) {
			return nil
		}
	}
	return fmt.Errorf("there is no event %q after the previous step", moment)
}

// hasEvent reports whether the description of an event, from the one with index first on, contains part.
func (r *replay) hasEvent(part string, first int) bool {
	return slices.ContainsFunc(r.events[first:], func(e trace.Event) bool {
		return strings.Contains(e.Describe(), part)
	})
}

// ops returns the clients' operations so far.
func (r *replay) ops() []record.Op {
	ops := make([]record.Op, r.world.Record().NumOps())
	for i := range ops {
		ops[i] = r.world.Record().Op(i)
	}
	return ops
}

// members returns the members as in a frame. A frame notices missing entries only on a disk with damaged sectors, but
// a failed fsync leaves none.
func (r *replay) members() []display.Member {
	members := display.Members(r.world)
	for i := range members {
		members[i].Missing = display.MissingEntries(r.world, raft.ID(members[i].ID))
	}
	return members
}

// draw fills in the parts of the figure at the present moment.
func (r *replay) draw(step *Step) {
	for _, m := range r.members() {
		// If a member can't recover its disk, show the log that it had when it last ran.
		recoversNothing := m.Role == display.RoleDown && m.Last == 0 && m.Term == 0
		if recoversNothing && m.DiskBytes > 0 && len(r.lastLogs[m.ID]) > 0 {
			m.Log = r.lastLogs[m.ID]
			m.Durable = uint64(r.lastReadable(raft.ID(m.ID)))
			isRejection := func(e trace.Event) bool { return e.Kind == trace.StartFailed && int(e.Member) == m.ID }
			if slices.ContainsFunc(r.events, isRejection) {
				m.Faults = []string{"recovery rejects its disk"}
			}
		}
		step.Members = append(step.Members, newMember(&m, r.spec.kind == KindLogs))
	}
	step.Blocked = display.BlockedLinks(r.world)

	switch r.spec.kind {
	case KindLogs:
		step.Clients = r.clients()
	case KindVotes:
		step.Marks = r.voteMarks()
		step.Clients = r.clients()
	case KindStore:
		step.Marks = r.storeMarks()
		step.History = r.history()
	case KindLanes:
		step.Marks = r.storeMarks()
		step.Lanes = r.lanes()
		step.Holders = r.holders()
	case KindRevisions:
		step.Revisions = r.revisions()
		step.History = r.history()
	}
}

// addMark adds a script's mark to the figure of a step.
func (r *replay) addMark(step *Step, m mark) error {
	if i := slices.IndexFunc(step.Members, func(x Member) bool { return x.Name == m.target }); i >= 0 {
		return addMemberMark(step, &step.Members[i], m)
	}
	if m.target == "copies" {
		step.Caption = &Caption{strings.TrimSpace(m.text + " " + r.copies()), m.bad}
		return nil
	}

	found := false
	for i := range step.Clients {
		if step.Clients[i].Name == m.target {
			step.Clients[i].Bad = m.bad
			found = true
		}
	}
	found = markHistory(step.History, m) || found
	found = markLanes(step.Lanes, m) || found
	found = markRevisions(step.Revisions, m) || found
	if !found {
		return fmt.Errorf("the figure has no %s to mark", m.target)
	}
	return nil
}
