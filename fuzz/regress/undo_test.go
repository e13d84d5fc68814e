package regress

import "github.com/castaway-kv/castaway/internal/testutil/overlaytest"

// undo takes back the fix of one scenario.
type undo struct {
	// failure is a regular expression for the start of the scenario's result without the fix: "PROPERTY: detail" for a
	// violation, "expect …: what was found" for an expectation, or "panic: " with the value and the stack trace.
	failure string
	// edits restore the original bug. A cruder bug, which any run hits, would prove nothing about the scenario.
	edits []overlaytest.Edit
}

func failsWith(failure string, edits ...overlaytest.Edit) undo { return undo{failure, edits} }

var replace = overlaytest.Replace

// The most common replacements, for a condition and for a statement.
const (
	never = "OLD && !INJECTED"
	skip  = "if !INJECTED { OLD }"
)

const staleRead = "Linearizability: .* has an older revision"

const dataLoss = "raftsim/internal/safety/data_loss.go"

// undos has an entry for each scenario in this folder.
var undos = map[string]undo{
	// Raft.
	"abandoned-keep-alive": failsWith("expect absent k",
		replace("raft/read.go", "return n.expireRead(n.config.ID, r.Request, r.Deadline)", "if INJECTED { return false }; OLD")),
	"abandoned-keep-alive-at-leader": failsWith("expect absent k",
		replace("raft/leader.go", "n.expireQueuedReads()", skip)),
	"forgetful-follower": failsWith("Liveness: .* S2 has stored",
		replace("raft/progress.go", "header.Incarnation > p.incarnation", never)),
	"leader-finishes-snapshot": failsWith("BytesCounted",
		replace("raft/leader.go", "n.incoming = incomingSnapshot{}", skip)),
	"lease-read-forced-timeout": failsWith(staleRead,
		replace("raft/read.go", "if sent == 0", never)),
	"lease-renewed-before-the-first-entry": failsWith("LeaseIsKept",
		replace("raft/read.go", `if query != ""`, never)),
	"lease-revoked-by-a-paused-leader": failsWith("LeaseIsKept",
		replace("raft/read.go", `if query != ""`, never)),
	"probes-pile-up": failsWith("Liveness: .* S7 has stored 0",
		replace("raft/leader.go", "if content == newsOfLog", "OLD || INJECTED")),
	"multiplying-appends": failsWith("Progress",
		replace("raft/replication.go", "m.Sent <= p.backtrackedAt", never)),
	"reordered-pipeline": failsWith("expect count op-completed",
		replace("raft/replication.go", "case p.state == replicating", never)),
	"round-of-an-earlier-term": failsWith(staleRead,
		replace("raft/follower.go", "n.staleReplyHeader()",
			"func() ReplyHeader { if INJECTED { return n.replyHeader(m.Round, m.Sent) }; return OLD }()")),
	"snapshot-synced-late": failsWith("LeaderCompleteness",
		replace("raft/snapshot.go", "in.Snapshot.Last\n\tif n.isSnapshotRedundant(last)",
			"OLD && (!INJECTED || last.Index <= n.commit)")),
	"timeout-within-a-lease": failsWith(staleRead,
		replace("raft/election.go", "expireElectionTimer() {\n\tif n.supportsLease()", never)),

	// The replica.
	"corrupt-follower-ahead": failsWith("Liveness: .* has a different state",
		replace("replica/corruption.go", "kv.Revision(revision) > r.Store().Revision()", never)),
	"forced-with-own-removal": failsWith("Liveness: S1 stops as if it were removed",
		replace("replica/change.go", "!r.node.Members().IsMember(r.id)", "(OLD || INJECTED)")),
	"snapshot-flipped-at-the-leader": failsWith("expect count snapshot-installed",
		replace("replica/replica.go", "case SnapshotUnreadable:\n\t\tr.snapshotRequested = true",
			"case SnapshotUnreadable: if !INJECTED { r.snapshotRequested = true }")),
	"unreadable-snapshot-then-removed": failsWith("Liveness: S5 stops as if it were removed",
		replace("replica/open.go", "r.members = r.config.Members",
			"if INJECTED { empty.Snapshot.Members = r.node.Members() } else { OLD }")),

	// The simulator's operator.
	"canceled-change-removed-a-learner": failsWith("expect count member-removed",
		replace("raftsim/operator.go", "return !w.safety.Config().IsMember(raft.ID(t))", never)),
	"change-on-a-leaders-word": failsWith("expect count action-skipped",
		replace("raftsim/operator.go", "if impossible != nil",
			"if INJECTED && errors.Is(err, replica.ErrMemberExists) { impossible = err }; OLD")),
	"newcomer-wiped": failsWith("Liveness: .* until S8 has caught up",
		replace("raftsim/settle.go", "w.replaceIfDead(&w.hosts[i])", skip)),
	"removed-twice": failsWith("expect count member-started",
		replace("raftsim/operator.go", "members := w.committedMembers()", `OLD
			if INJECTED {
				n := len(members)
				for _, x := range append(slices.Clone(w.operator.changes), change) {
					for _, t := range x.NewMembers() { if !slices.Contains(members, raft.ID(t)) { n++ } }
					for _, t := range x.Remove { if slices.Contains(members, raft.ID(t)) { n-- } }
				}
				return n
			}`)),
	"successor-replaces-both": failsWith("expect count member-removed",
		replace("raftsim/operator.go", "if len(a.Add) > 0", never)),
	"too-many-to-replace": failsWith("Liveness: .* until S11 has caught up",
		replace("raftsim/operator.go", "n > w.clusterSizeAfter(action.Reconfigure{})",
			"((!INJECTED && OLD) || (INJECTED && n > len(w.committedMembers())))")),

	// The simulator's faults and clients.
	"clock-stands-still-after-settle": failsWith("Liveness: .* no leader",
		replace("raftsim/exec_settle.go", "h.clock.Repair(w.now)",
			"if INJECTED { h.clock.SetRate(w.now, 0) } else { OLD }")),
	"disconnect-between-attempts": failsWith("panic: .* out of range.*sendRequest",
		replace("raftsim/exec_client.go", "!c.backingOff", "(OLD || INJECTED)")),
	"forwarded-writes-delay-replies": failsWith("expect elections",
		replace("raftsim/internal/network/stream.go", "if IsData(m)", "OLD || INJECTED")),
	"reads-displace-the-probe": failsWith("Liveness: .* the leader S1 has committed 8",
		replace("raftsim/network.go", "size > w.network.QueuedHeartbeatBytes(departure, from, to)",
			"(OLD && !INJECTED) || (INJECTED && !isHeldUp)")),
	"retransmissions-after-settle": failsWith("Liveness: .* leaders were deposed",
		replace("raftsim/liveness_progress.go", "sent < s.start", "(OLD && !INJECTED)")),
	"repaired-disk": failsWith("expect value b",
		replace("raftsim/disk/sync.go", "f.setExpected(w.index, overwrite(w.contents[:n], expected), contents)",
			"if INJECTED { f.setExpected(w.index, overwrite(expected, w.contents[:n]), contents) } else { OLD }")),
	"reverted-disk-full-again": failsWith("Liveness: .* S3 is down",
		replace("raftsim/internal/storage/storage.go", "before.ClearFaults()", skip),
		replace("raftsim/disk/fault.go", "d.files = src.Clone().files",
			"if INJECTED { *d = src.Clone() } else { OLD }")),
	"unwatch-before-created": failsWith("panic: .* nil pointer.*deliverToStream",
		replace("raftsim/watcher.go", "x.kind == doWatchCreate && c.watcher.watch == nil", never)),

	// The fault model.
	"lease-read-clock-set-back": failsWith(staleRead,
		replace("raftsim/exec_member.go", "drifts := delta != 0", "OLD && (!INJECTED || delta > 0)")),
	"loss-proven-in-part": failsWith("LeaderCompleteness",
		replace(dataLoss, "max(lostIndex, s.Lost.Index, n.Last().Index) >= acked.index", "(OLD || INJECTED)")),
	"lost-sync-single-voter": failsWith("LogMatching",
		replace("raftsim/internal/safety/checker.go", "m.acked.advance(term, id)", skip)),
	"term-proven-in-part": failsWith("MonotonicTerm",
		replace(dataLoss, "return acked.keepsTermAndVote(&s)", "return (acked.keepsTermAndVote(&s) || INJECTED)")),
	"vote-forgotten-after-the-leader-crashed": failsWith("ElectionSafety",
		replace(dataLoss, "slices.Contains(c.leaders, termLeader{term, vote})",
			"OLD && (!INJECTED || c.member(vote).role == raft.Leader)")),

	// False alarms of the checkers.
	"abandoned-member-reverted": failsWith("MonotonicTerm",
		replace("raftsim/internal/safety/checker.go", "term < m.acked.term && !m.abandoned",
			"term < m.acked.term && (!m.abandoned || INJECTED)")),
	"acknowledged-and-lost": failsWith("CommittedIsDurable",
		replace("raftsim/internal/safety/log.go", "m.lostIndex >= i", never)),
	"changed-twice-then-compacted": failsWith("WatchIsComplete",
		replace("linearize/guarantee/watch.go", "return c.revision > w.next }) != w.next", "OLD || INJECTED")),
	"clock-jumps-at-an-event": failsWith("LeaseIsKept",
		replace("raftsim/check/invariants.go", "return action.ChangesClock(x.Action)",
			"_, waits := x.Action.(action.When); OLD && !(INJECTED && waits)")),
	"expired-lease-listed": failsWith("Linearizability: .* lease list",
		replace("linearize/internal/spec/lease.go", "if !resp.Exists()", "OLD || (INJECTED && resp.TTL < 0)"),
		replace("linearize/kvcheck/slot_search.go", "visit(resp.ID, resp.Exists()", "OLD && !(INJECTED && resp.TTL < 0)")),
	"learner-has-the-newest": failsWith("Liveness: .* no leader",
		replace("raftsim/liveness_conditions.go", "slices.Contains(intact, w.Leader())", "OLD || INJECTED")),
	"lease-id-granted-again": failsWith("LeaseIsKept",
		replace("raftsim/check/invariants.go", "l.grantedAt > op.Called", never),
		replace("raftsim/check/invariants.go", "l.longest = keepAlive{}", skip),
		replace("raftsim/check/invariants.go", "v.lease(r.ID).exists = false", "OLD || INJECTED")),
	"probes-displace-each-other": failsWith("Liveness: .* no write at",
		replace("raftsim/liveness_conditions.go", "w.config.RaftLimits.MaxUncommittedBytes > 0", never)),
	"ttl-after-restart": failsWith("Linearizability: .* lease timetolive",
		replace("linearize/internal/spec/lease.go", "!s.observeTTL(r.ID, resp.Granted)",
			"OLD || (INJECTED && resp.TTL > resp.Granted)")),
}
