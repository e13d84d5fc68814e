package quiz

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/raftsim/state"
	"github.com/castaway-kv/castaway/raft"
)

const termsLegend = " The numbers in the entries are terms."

func electionQuestion(r *run) *Question {
	if !r.diverge() {
		return nil
	}
	q := &Question{Multiple: true, Text: "All five members have just restarted with these logs. " +
		"Which of them could win an election?" + termsLegend}

	// The question is worth asking only if some member would vote for one with a shorter log.
	lengthMisleads := false
	for _, id := range r.MemberIDs() {
		last := r.Member(id).Last
		var voters []raft.ID
		for _, voter := range r.MemberIDs() {
			if other := r.Member(voter).Last; raft.UpToDate(last, other) {
				voters = append(voters, voter)
				lengthMisleads = lengthMisleads || other.Index > last.Index
			}
		}
		q.Logs = append(q.Logs, r.row(id))
		q.offer(len(voters) >= quorum(numMembers), "%s", raft.Name(id))
		q.explain("%s ends with term %d at index %d, so it can get %d of 5 votes: %s.",
			raft.Name(id), last.Term, last.Index, len(voters), strings.ReplaceAll(raft.Names(voters), " ", ", "))
	}

	if !lengthMisleads {
		return nil
	}
	return q.ifMixed()
}

// copies counts the rows that have the leader's entry e. If onDisk is set, they must have synced it.
func copies(rows []Row, e Entry, onDisk bool) (n int) {
	for _, row := range rows {
		if slices.Contains(row.Log, e) && (!onDisk || row.Durable >= e.Index) {
			n++
		}
	}
	return n
}

// askCommit asks for the index that the leader may commit (paper §5.3, §5.4.2). It also returns the last index that a
// quorum has, of any term.
func askCommit(r *run, rows []Row, onDisk bool) (q *Question, committed, replicated raft.Index) {
	leader := &rows[r.Leader()-1]
	q = &Question{Logs: rows, Text: fmt.Sprintf("%s leads term %d, and knows what each follower has. "+
		"What is the highest index that it may commit by counting copies?"+termsLegend, leader.Name, leader.Term)}

	var counts []string
	for _, e := range leader.Log {
		n := copies(rows, e, onDisk)
		counts = append(counts, fmt.Sprintf("index %d on %d", e.Index, n))
		if n >= quorum(numMembers) {
			replicated = e.Index
			if e.Term == leader.Term {
				committed = e.Index
			}
		}
	}

	q.offer(committed == 0, "None")
	for _, e := range leader.Log {
		q.offer(e.Index == committed, "%d", e.Index)
	}
	q.explain("A quorum is 3. The leader's entries are on this many %s: %s.",
		map[bool]string{true: "disks", false: "members"}[onDisk], strings.Join(counts, ", "))
	return q, committed, replicated
}

func commitQuestion(r *run) *Question {
	r.fallBehind("")
	q, _, _ := askCommit(r, r.rows(), false)
	return q
}

func oldTermQuestion(r *run) *Question {
	if !r.diverge() || r.Member(r.Leader()).Term < 3 || r.Member(r.Leader()).Last.Index < 3 {
		return nil
	}
	q, committed, replicated := askCommit(r, r.rows(), false)
	if committed < replicated {
		q.explain("Index %d is on a quorum, but from an earlier term, so its copies prove nothing. "+
			"It is committed at the latest together with an entry of the leader's own term.", replicated)
	} else {
		q.explain("Index %d is from the leader's own term. Committing it commits all earlier entries.", committed)
	}
	return q
}

// durableQuestion shows the logs just before the last entries are synced.
func durableQuestion(r *run) *Question {
	r.fallBehind("")
	rows := r.rows()
	for i := range rows {
		// Pretend that up to two of the last entries are not synced yet.
		rows[i].Durable = raft.Index(max(1, len(rows[i].Log)-r.rng.IntN(3)))
	}

	_, inMemory, _ := askCommit(r, rows, false)
	q, onDisk, _ := askCommit(r, rows, true)
	// The question is worth asking only if the unsynced entries change the answer.
	if onDisk == inMemory {
		return nil
	}
	q.Text = "The bar below each log shows what is on disk. What is the highest index that the leader may commit?"
	q.explain("An entry that is only in memory does not count, not even at the leader.")
	return q
}

func repairQuestion(r *run) *Question {
	follower := raft.ID(1 + r.rng.IntN(numMembers))
	if !r.diverge() || follower == r.Leader() {
		return nil
	}

	leader, own := r.rows()[r.Leader()-1], r.row(follower)
	common := 0
	for common < min(len(leader.Log), len(own.Log)) && leader.Log[common] == own.Log[common] {
		common++
	}
	// An entry beyond the end of the leader's log is in no conflict yet, so it would stay for now.
	if common == len(leader.Log) || len(own.Log) < 3 {
		return nil
	}

	q := &Question{Logs: []Row{leader, own}, Text: fmt.Sprintf("The leader %s repairs the log of %s. "+
		"From which index on does %[2]s delete its entries?"+termsLegend, leader.Name, own.Name)}
	for i := range own.Log {
		q.offer(i == common, "%d", i+1)
	}
	q.offer(common == len(own.Log), "It deletes none")
	q.explain("The last index at which both logs have the same term is %d, so they are equal up to there. "+
		"The follower keeps that part, and gets the rest from the leader.", common)
	return q
}

func snapshotQuestion(r *run) *Question {
	r.fallBehind(fmt.Sprintf("snapshots every %d keep 0", 3+r.rng.IntN(2)))
	q := &Question{Multiple: true, Logs: r.rows(), Text: "Which followers need a snapshot to catch up?"}
	// The first member, S1, is the leader.
	compacted := q.Logs[0].SnapshotIndex
	for _, id := range r.MemberIDs()[1:] {
		q.offer(r.Member(id).Last.Index < compacted, "%s", raft.Name(id))
	}
	q.explain("The leader has discarded the entries up to index %d. A follower that lacks any of those needs the "+
		"snapshot. The others can catch up with AppendEntries.", compacted)
	return q.ifMixed()
}

func readsQuestion(r *run) *Question {
	r.fallBehind("")
	q := &Question{
		Multiple: true, Logs: r.rows(),
		Text: "A client sends a serializable read of x to one of these members. Which values can it get?",
	}

	var served []string
	for i := range q.Logs {
		row := &q.Logs[i]
		row.Commit = r.Member(row.ID).Commit
		for k := range row.Log {
			// The n-th entry is the run's n-th write, which sets x to n.
			row.Log[k].Label = fmt.Sprint("x=", k+1)
		}
		value, _ := state.Value(r.Store(row.ID), "x")
		served = append(served, value)
	}

	for value := 1; value <= r.writes; value++ {
		q.offer(slices.Contains(served, fmt.Sprint(value)), "x = %d", value)
	}
	q.explain("Each member responds from its own store, which has the entries up to its commitIndex. " +
		"An entry after that has not been applied, so nobody can read it.")
	return q.ifMixed()
}
