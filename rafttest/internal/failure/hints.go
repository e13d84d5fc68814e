package failure

import (
	"regexp"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

var dataRace = &trace.Mistake{
	Name:        "data is shared without a lock",
	Rule:        "A goroutine holds the lock whenever it uses data that another one can change.",
	Source:      "not in Figure 2; raft-locking.txt of MIT's course 6.5840, rule 1",
	Consequence: "A member can then see a new term with an old role, or half a log.",
}

// panicHints lists the panics that show their cause. A pattern is matched against the runtime's message, followed by
// the name and the line of each of the innermost functions. The first match wins.
var panicHints = []struct {
	pattern *regexp.Regexp
	mistake *trace.Mistake
}{
	{regexp.MustCompile(`(?is)out of range \[(-|:-).*(log|entr)`), &trace.Mistake{
		Name:        "an index lies before the first entry of the log",
		Rule:        "Before a member reads an entry, it checks that no snapshot has replaced it.",
		Source:      "section 7",
		Consequence: "After a snapshot, the log begins later. Without one, nextIndex must stay above 0.",
	}},
	{regexp.MustCompile(`(?i)index out of range(?s:.*)\)\.AppendEntries.*prev`), &trace.Mistake{
		Name:        "the length of the log is not checked",
		Rule:        "A member rejects entries if its log has no entry at prevLogIndex.",
		Source:      "AppendEntries, receiver, 2",
		Consequence: "A follower that was unreachable has a shorter log than the leader expects.",
	}},
	{regexp.MustCompile(`^concurrent map`), dataRace},
	{regexp.MustCompile(`^[^\n]*(?i:unlock of unlocked)`), &trace.Mistake{
		Name:        "a lock is released twice",
		Rule:        "Each Unlock belongs to one Lock on every path through a function.",
		Consequence: "An early return with Unlock, and a deferred Unlock, are one too many.",
	}},
	{regexp.MustCompile(`^stack overflow`), &trace.Mistake{
		Name:        "a function recurses infinitely",
		Consequence: "To retry, use a loop that waits a little.",
	}},
	{regexp.MustCompile(`^[^\n]*out of memory`), &trace.Mistake{
		Name:        "memory grows without bound",
		Consequence: "Often goroutines are started faster than they end, or each message holds a copy of the log.",
	}},
}
