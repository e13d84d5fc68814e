package failure

import (
	"fmt"

	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// deadlockCause is the reason why a goroutine can't acquire a lock. Lower values are more certain to be deadlocks in
// real time too, and are reported first.
type deadlockCause int

const (
	takenTwice deadlockCause = iota
	lockOrderInversion
	notReleased
	heldDuringApply
	heldDuringRPC
	heldDuringWaitGroup
	heldDuringChannelOp
	heldDuringSleep
	unknownCause
)

const (
	releaseFirstRule    = "A member releases its lock before it waits for anything."
	lockingAdviceSource = "not in Figure 2; raft-locking.txt of MIT's course 6.5840, rule 4"
)

// deadlockTexts holds the sentences with which a failure report explains each cause of a deadlock.
var deadlockTexts = map[deadlockCause]struct {
	// summaryFormat takes two function names: the lock's holder, then its waiter.
	summaryFormat, mistake, rule, ruleSource, consequence string
}{
	takenTwice: {
		"%[1]s takes a lock that its own goroutine already holds, so it waits forever.",
		"the lock is taken twice by the same goroutine",
		"A method that takes the lock does not call another one that takes it too.", "",
		"Go's sync.Mutex does not know which goroutine holds it.",
	},
	lockOrderInversion: {
		"%[1]s and %[2]s each hold a lock that the other one waits for.",
		"two locks are taken in different order",
		"All goroutines take locks in the same order.", "",
		"Otherwise each can hold the lock that the other one needs next.",
	},
	heldDuringApply: {
		"%[1]s holds a lock while it applies entries, and %[2]s waits for this lock.",
		"the lock is held while entries are applied",
		releaseFirstRule, lockingAdviceSource,
		"The state machine may call the member before it takes the next entry. Then both wait for each other.",
	},
	heldDuringRPC: {
		"%[1]s holds a lock while it waits for the reply to an RPC, and %[2]s waits for this lock.",
		"the lock is held during an RPC",
		releaseFirstRule, lockingAdviceSource,
		"A member that waits can't reply, so the others hold an election. " +
			"Two members that call each other wait forever.",
	},
	heldDuringWaitGroup: {
		"%[1]s holds a lock while it waits for other goroutines, and %[2]s waits for this lock.",
		"the lock is held while waiting for other goroutines",
		releaseFirstRule, lockingAdviceSource,
		"If one of them needs the lock, all wait forever.",
	},
	heldDuringChannelOp: {
		"%[1]s holds a lock while it waits for a channel, and %[2]s waits for this lock.",
		"the lock is held while waiting for a channel",
		releaseFirstRule, lockingAdviceSource,
		"If the goroutine at the other end needs the lock, both wait forever.",
	},
	heldDuringSleep: {
		"%[1]s holds a lock while it sleeps, and %[2]s waits for this lock.",
		"the lock is held during a sleep",
		releaseFirstRule, lockingAdviceSource,
		"The member can't reply while it sleeps, so the others hold an election.",
	},
	unknownCause: {
		summaryFormat: "%[1]s has taken a lock, and %[2]s waits for it. The reason is unknown: " +
			goruntime.ErrUnreadable.Error() + ".",
	},
	notReleased: {
		"%[1]s returns without releasing a lock, and %[2]s waits for it.",
		"the lock is never released",
		"Every path through a function releases the locks that it has taken.", "",
		"An early return is easily forgotten. With defer, it can't be.",
	},
}

// explain describes the deadlock that blocks b's goroutine, with the functions and source lines involved.
func (b lockWait) explain() *trace.Finding {
	e := deadlockTexts[b.cause]
	return &trace.Finding{
		Property:    "Liveness",
		Summary:     fmt.Sprintf(e.summaryFormat, displayName(b.holder), displayName(b.waiter)),
		Mistake:     e.mistake,
		Rule:        e.rule,
		RuleSource:  e.ruleSource,
		Consequence: e.consequence,
		Locations:   b.locations(),
	}
}
