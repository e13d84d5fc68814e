package raftplay

import (
	"fmt"
	"slices"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/state"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/report/display"
)

const (
	// maxIndexes is the number of entries of each log for which a figure has room.
	maxIndexes = 5
	// minIndexes is the number of places that a figure shows even if they are empty.
	minIndexes = 2
)

// draw returns the picture of the world, with its timers as they will be at the time now.
func (r *Recorder) draw(members memberViews, now unit.Time) Cluster {
	c := Cluster{Clients: r.drawClients()}
	if r.Shows(Logs) {
		c.Indexes = chooseIndexes(members)
	}

	for _, id := range r.world.MemberIDs() {
		v := members[id]
		m := r.drawMember(&v, now)
		m.Notes = r.remarks(&v)
		m.Log = r.drawLog(&v, c.Indexes)
		m.SnapshotIndex = uint64(v.Snapshot)
		c.Members = append(c.Members, m)
	}

	if r.Shows(Sides) {
		c.Sides = r.findSides(c.Members)
	}
	if c.Sides != nil {
		return c
	}
	for _, link := range display.BlockedLinks(r.world) {
		if r.Shows(Leaders) && members[raft.ID(link.From)].Up && members[raft.ID(link.To)].Up {
			c.Blocked = append(c.Blocked, link)
		}
	}
	return c
}

// chooseIndexes returns the log indexes to draw, at most maxIndexes, in ascending order. It takes the last index of
// each log, longest log first, then the index before each, and so on. Logs that end at 3 and 9 give 2, 3, 7, 8, 9.
func chooseIndexes(members memberViews) (indexes []uint64) {
	var ends []uint64
	for _, m := range members {
		ends = append(ends, uint64(max(m.Last.Index, minIndexes)))
	}
	slices.Sort(ends)

	for back := range uint64(maxIndexes) {
		for _, end := range slices.Backward(ends) {
			if end > back && len(indexes) < maxIndexes && !slices.Contains(indexes, end-back) {
				indexes = append(indexes, end-back)
			}
		}
	}
	slices.Sort(indexes)
	return indexes
}

// drawMember returns the picture of a member without its log and notes, with the election timer as it will be at the
// time now. It sets only the fields whose topics are shown.
func (r *Recorder) drawMember(v *raftsim.MemberView, now unit.Time) Member {
	m := Member{ID: int(v.ID), Name: raft.Name(v.ID), Role: display.RoleFollower}
	switch {
	case !v.Up:
		m.Role = display.RoleDown
		return m
	case v.Role == raft.Leader && r.Shows(Leaders):
		m.Role = display.RoleLeader
	case v.Role == raft.Candidate && r.Shows(Elections):
		m.Role = display.RoleCandidate
		m.Votes = len(v.Granted)
	}

	if r.Shows(Terms) {
		m.Term = uint64(v.Term)
	}
	if r.Shows(Values) {
		m.Pair = r.drawPair(v.ID, LunchKey)
	}
	if r.Shows(Timers) && v.Role != raft.Leader && v.TimerUntil > v.TimerFrom {
		m.Elapsed = int(100 * (time.Duration(now) - v.TimerFrom) / (v.TimerUntil - v.TimerFrom))
	}
	if r.Shows(Disks) && v.Vote != 0 {
		m.IsSaved = new(v.UnsyncedBytes == 0)
	}
	if r.Shows(Indexes) {
		m.Commit = uint64(v.Commit)
		m.Applied = uint64(min(v.Applied, v.Commit))
		for _, f := range v.Followers {
			m.Peers = append(m.Peers, display.Peer{ID: int(f.ID), Next: uint64(f.Next), Match: uint64(f.Match)})
		}
	}
	return m
}

// drawPair returns what the store of a running member contains for key.
func (r *Recorder) drawPair(id raft.ID, key string) *Pair {
	value, exists := state.Value(r.world.Store(id), key)
	if !exists {
		return &Pair{Key: Quote(key), IsMissing: true, Text: formatPair(key, "")}
	}
	return &Pair{Key: Quote(key), Value: Quote(value), Text: namePair(key, value)}
}

// remarks returns the notes beside a member: that it is a learner, whom it has voted for, and for a leader, how many
// voters have confirmed its last entry while that is uncommitted.
func (r *Recorder) remarks(v *raftsim.MemberView) (notes []string) {
	if leader := r.world.Leader(); leader != 0 && slices.Contains(r.world.Member(leader).Members.Learners, v.ID) {
		notes = append(notes, "does not count")
	}
	if !v.Up {
		return notes
	}

	if r.Shows(Votes) {
		switch v.Vote {
		case 0:
			notes = append(notes, "is free to vote")
		case v.ID: // its role shows that it has asked for votes
		default:
			notes = append(notes, "last vote: "+raft.Name(v.Vote))
		}
	}

	endsWithOwnUncommitted := v.Last.Index > v.Commit && v.Last.Term == v.Term
	if r.Shows(Commits) && v.Role == raft.Leader && endsWithOwnUncommitted {
		// This is what the leader knows. A copy whose reply is still on its way does not count.
		copies := r.countCopies(&v.State, v.Last.Index)
		last := r.currentEntry(v.ID, v.Last.Index)
		notes = append(notes, fmt.Sprintf("%s: %d of %d confirmed", FormatEntry(&last), copies, len(v.Members.Voters)))
	}
	return notes
}

// drawLog returns the entries that a member has at the given indexes.
func (r *Recorder) drawLog(v *raftsim.MemberView, indexes []uint64) (log []Entry) {
	for _, index := range indexes {
		e, ok := r.world.Inspector().Entry(v.ID, raft.Index(index))
		if !ok {
			continue
		}

		entry := Entry{Index: index, Label: FormatEntry(&e)}
		if r.Shows(Terms) {
			entry.Term = uint64(e.Term)
		}
		if r.Shows(Commits) {
			entry.Tentative = e.Index > r.knownCommit(v)
		}
		if put, isPut := state.Put(&e); isPut && r.harm != nil {
			entry.Missed = put.Key == r.harm.Key && put.Value == r.harm.missedValue
		}
		log = append(log, entry)
	}
	return log
}

// knownCommit returns the commitIndex to draw for a member, so that a crash does not seem to undo a commit.
func (r *Recorder) knownCommit(v *raftsim.MemberView) raft.Index {
	if v.Up {
		return v.Commit
	} else if r.before[v.ID].Up { // it has crashed in this step
		return r.before[v.ID].Commit
	}
	return r.CommitAtCrash(v.ID)
}

// FormatEntry returns what an entry does, such as "sushi".
func FormatEntry(e *raft.Entry) string {
	switch put, ok := state.Put(e); {
	case ok && put.Value != "":
		return formatPair(put.Key, put.Value)
	case e.Kind == raft.NoOp:
		return "empty"
	case e.Kind == raft.ConfigChange:
		return "new list"
	}
	label, _ := display.FormatEntry(e)
	return label.Short
}

// formatEntries returns "#2 sushi", "#2 tea + cola" or "#2 to #4". The entries are consecutive.
func formatEntries(entries []raft.Entry) string {
	if len(entries) == 0 {
		return ""
	}
	first := &entries[0]
	last := &entries[len(entries)-1]
	if first == last {
		return fmt.Sprintf("#%d %s", first.Index, FormatEntry(first))
	}
	// "y = 2 + y = 3" would read as a sum.
	isWord := func(e *raft.Entry) bool {
		put, _ := state.Put(e)
		return e.Kind != raft.Normal || standsAlone(put.Value)
	}
	if len(entries) == 2 && isWord(first) && isWord(last) {
		return fmt.Sprintf("#%d %s + %s", first.Index, FormatEntry(first), FormatEntry(last))
	}
	return fmt.Sprintf("#%d to #%d", first.Index, last.Index)
}

// formatPair returns a word alone ("sushi"), and any other with its key ("x = 1"). An empty
// value stands for a missing key ("no lunch").
func formatPair(key, value string) string {
	switch {
	case value == "":
		return "no " + Quote(key)
	case standsAlone(value):
		return Quote(value)
	}
	return Quote(key) + " = " + Quote(value)
}

// standsAlone reports whether a value makes sense without its key, unlike a number.
func standsAlone(value string) bool {
	first, _ := utf8.DecodeRuneInString(value)
	return value != "" && (unicode.IsLetter(first) || first > unicode.MaxASCII)
}
