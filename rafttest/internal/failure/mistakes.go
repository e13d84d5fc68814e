package failure

import "github.com/castaway-kv/castaway/rafttest/internal/trace"

// The mistakes that the runtime or the race detector reports.
var (
	dataRace = &trace.Mistake{
		Name:        "data is shared without a lock",
		Rule:        "A goroutine holds the lock whenever it uses data that another one can change.",
		Source:      "not in Figure 2; raft-locking.txt of MIT's course 6.5840, rule 1",
		Consequence: "A member can then see a new term with an old role, or half a log.",
	}
	unlockWithoutLock = &trace.Mistake{
		Name:        "a lock that is not held is released",
		Rule:        "Each Unlock belongs to one Lock on every path through a function.",
		Consequence: "Go ends the program at such an Unlock.",
	}
	stackOverflow = &trace.Mistake{
		Name:        "a recursion overflows the stack",
		Consequence: "To retry, use a loop that waits a little.",
	}
)
