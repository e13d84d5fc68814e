package check

import (
	"iter"
	"slices"

	"github.com/castaway-kv/castaway/linearize"
)

// property is the name of a checked correctness property, with a one-sentence explanation for readers who don't know
// Raft.
type property struct{ name, meaning string }

// clusterProperties lists the properties that the simulator checks on the whole cluster during a run.
var clusterProperties = [...]property{
	{"ElectionSafety", "Each term has at most one leader."},
	{"LogMatching", "If two logs have the same entry at an index, all earlier entries are the same too."},
	{"LeaderCompleteness", "A new leader has all committed entries."},
	{"StateMachineSafety", "All members apply the same entries in the same order, so their data is the same."},
	{"LeaderAppendOnly", "A leader only adds to its log. It never removes or replaces an entry."},
	{"CommittedLogAppendOnly", "A committed entry never changes."},
	{"CommittedIsDurable", "A committed entry is on the disks of a majority."},
	{"ToleranceIsKept", "During a membership change, the cluster tolerates as many failures as before or after it."},
	{"SyncedIsKept", "If its disk works, a member keeps everything it saved across a restart."},
	{"MonotonicTerm", "A member's term never decreases."},
	{"Liveness", "A connected majority keeps a leader and completes requests, and connected members catch up."},
	{"Responsiveness", "Without faults, every request gets a response."},
	{"Progress", "Simulated time keeps advancing: the members never get stuck in an endless loop."},
	{"StateIsPossible", "A member never gets into a state that Raft rules out."},
}

// memberInvariants lists the properties that each Raft node checks itself.
var memberInvariants = [...]property{
	{"CommitInLog", "A running member's commit index never decreases or goes past the end of its log."},
	{"OneVote", "A member votes for at most one candidate in a term."},
	{"DurableInLog", "Every entry that a member considers saved is in its log and has been synced."},
	{"ProgressInLog", "A leader's view of its followers' logs is consistent with its own log."},
	{"RoleFitsVote", "Candidates and leaders have voted for themselves, and no entry's term exceeds its member's."},
	{"CommittedIsKept", "No leader asks a member to replace a committed entry."},
	{"PromisesWait", "A member doesn't send a response until the data it depends on is saved."},
	{"ConfigurationsInOrder", "The membership configurations in a log are in order."},
	{"CompactedIsApplied", "A member only deletes entries that its snapshot contains."},
	{"PieceInSnapshot", "No snapshot chunk extends past the end of its snapshot."},
	{"BytesCounted", "A leader correctly counts the bytes that are in flight or not yet committed."},
	{"LostNeverLeads", "A member that knows it has lost entries never leads."},
}

// historyProperties names and explains the properties that are checked on a recorded run: guarantees to clients,
// workload invariants, and the fuzzer's own checks.
var historyProperties = [...]property{
	{"Linearizability", "All responses fit one order in which each request takes effect between its call and return."},
	{"AppliedLog", "Each entry changes the data according to the store's rules."},
	{"SerializableReads", "A stale read still shows the data as it once was, and a member never goes back in time."},
	{"ExplicitRevisions", "A read at an old revision returns the data from exactly that revision."},
	{"WatchIsComplete", "A client that watches keys receives every change exactly once and in order."},
	{"Durability", "Every acknowledged change is still in the log at the end."},
	{"Honesty", "A refused request has no effect."},
	{"LockOwnership", "No two clients get a lock with the same token."},
	{"LeaseIsKept", "A lease never expires earlier than its client was promised."},
	{"Fencing", "A client that has lost a lock can't change what the lock protects."},
	{"BankKeepsMoney", "Transfers between accounts never change the total."},
	{"StoreIsConsistent", "The store behaves the same with any limits, and its counters and indexes match its data."},
	{"PermissionsAreEnforced", "A request or watch is denied if and only if its caller lacks a permission."},
	{"TimersAreKept", "Heartbeats, elections, and timeouts happen when they are due and no earlier."},
	{"MessagesAreHandled", "A member reacts to each message as Raft specifies and sends what is needed without delay."},
	{"LimitsAreKept", "Messages, logs, and the work done in one step stay within the configured limits."},
	{"AcksAreDurable", "A member saves each state change before revealing it."},
	{"RequestsAreHandled", "Each request gets at most one response, without delay, and each refusal has a reason."},
	{"CheckersAgree", "Castaway's checker and porcupine never reach opposite verdicts on a history."},
	{"ClonesAreIndependent", "A copy of a simulation continues like the original, and neither affects the other."},
	{"NoPanic", "The members, the simulator, and the checkers never panic."},
	{"Stability", "A healthy leader isn't replaced over and over."},
}

// Properties returns the names of the properties that the simulator checks during a run: first the cluster-wide ones,
// then the internal invariants of each Raft node.
func Properties() []string {
	var names []string
	for _, p := range slices.Concat(clusterProperties[:], memberInvariants[:]) {
		names = append(names, p.name)
	}
	return names
}

// IsMemberInvariant reports whether each Raft node checks the named property itself. A run can turn those checks off;
// see raftsim.Config.SkipInvariants.
func IsMemberInvariant(name string) bool {
	return slices.ContainsFunc(memberInvariants[:], func(p property) bool { return p.name == name })
}

// IsLiveness reports whether the named property requires that something happens in time. All others require that
// something never happens.
func IsLiveness(name string) bool {
	return name == "Liveness" || name == "Responsiveness" || name == "Progress"
}

// Linearizability is the name of that property, as a plain string like the names of the cluster's properties.
const Linearizability = string(linearize.PropertyLinearizability)

// SafetyProperties is what a verdict calls all properties of the cluster except for those of liveness.
const SafetyProperties = "Raft's safety properties"

// NotNoticed follows a verdict that one of Raft's safety properties is violated, while all that clients have seen is
// still correct.
const NotNoticed = "No client has noticed the violation yet"

// Meanings returns the names of all properties, including those of histories and workloads, each
// with a sentence that explains it.
func Meanings() iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		for _, list := range [][]property{clusterProperties[:], memberInvariants[:], historyProperties[:]} {
			for _, p := range list {
				if !yield(p.name, p.meaning) {
					return
				}
			}
		}
	}
}

// Meaning returns a sentence that explains the named property, such as "ElectionSafety", or "" if it is not built in.
func Meaning(name string) string {
	for known, meaning := range Meanings() {
		if known == name {
			return meaning
		}
	}
	return ""
}
