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

// panicHints lists the messages of the runtime that state a mistake.
var panicHints = []struct {
	pattern *regexp.Regexp
	mistake *trace.Mistake
}{
	{regexp.MustCompile(`^concurrent map`), dataRace},
	{regexp.MustCompile(`(?i)unlock of unlocked`), &trace.Mistake{
		Name:        "a lock that is not held is released",
		Rule:        "Each Unlock belongs to one Lock on every path through a function.",
		Consequence: "Go ends the program at such an Unlock.",
	}},
	{regexp.MustCompile(`^stack overflow`), &trace.Mistake{
		Name:        "a recursion overflows the stack",
		Consequence: "To retry, use a loop that waits a little.",
	}},
}
