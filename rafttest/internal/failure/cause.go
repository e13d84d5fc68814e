package failure

import (
	"fmt"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// cause is why a goroutine does not get a lock. The first ones stop a program in real time too, for ever.
type cause int

const (
	takenTwice cause = iota
	otherOrder
	duringApply
	duringRPC
	duringGroup
	duringChannel
	duringSleep
	notReleased
)

// explanation explains a cause.
type explanation struct {
	// sentence has the names of two functions: the one that holds the lock, and the one that waits for it.
	sentence, mistake string
	rule, where, why  string
}

const (
	releaseFirst = "A member releases its lock before it waits for anything."
	advice       = "not in Figure 2; raft-locking.txt of MIT's course 6.5840, rule 4"
)

var explanations = map[cause]explanation{
	takenTwice: {
		"%[1]s takes a lock that its own goroutine already holds, so it waits for ever.",
		"the lock is taken twice by the same goroutine",
		"A method that takes the lock does not call another one that takes it too.", "",
		"Go's sync.Mutex does not know who holds it.",
	},
	otherOrder: {
		"%[1]s and %[2]s each hold a lock that the other one waits for.",
		"two locks are taken in different order",
		"All goroutines take locks in the same order.", "",
		"Otherwise each can hold the lock that the other one needs next.",
	},
	duringApply: {
		"%[1]s holds a lock while it applies entries, and %[2]s waits for this lock.",
		"the lock is held while entries are applied",
		releaseFirst, advice,
		"The state machine may ask the member something before it takes the next entry. Then both wait for each other.",
	},
	duringRPC: {
		"%[1]s holds a lock while it waits for the reply to an RPC, and %[2]s waits for this lock.",
		"the lock is held during an RPC",
		releaseFirst, advice,
		"A member that waits does not answer, so the others hold an election. Two members that call each other wait for ever.",
	},
	duringGroup: {
		"%[1]s holds a lock while it waits for other goroutines, and %[2]s waits for this lock.",
		"the lock is held while waiting for other goroutines",
		releaseFirst, advice,
		"If one of them needs the lock, all wait for ever.",
	},
	duringChannel: {
		"%[1]s holds a lock while it waits for a channel, and %[2]s waits for this lock.",
		"the lock is held while waiting for a channel",
		releaseFirst, advice,
		"If the goroutine at the other end needs the lock, both wait for ever.",
	},
	duringSleep: {
		"%[1]s holds a lock while it sleeps, and %[2]s waits for this lock.",
		"the lock is held during a sleep",
		releaseFirst, advice,
		"The member does not answer while it sleeps, so the others hold an election. In this test, time can't even go on.",
	},
	notReleased: {
		"%[2]s waits for a lock that no goroutine seems to hold any more.",
		"the lock is never released",
		"Every way out of a function releases the locks that it has taken.", "",
		"An early return is easily forgotten. With defer, it can't be.",
	},
}

// explain describes why a goroutine does not get a lock.
func (b blocked) explain(s *sources) *trace.Finding {
	e := explanations[b.cause]
	f := &trace.Finding{Property: "Liveness", Mistake: e.mistake, Rule: e.rule, Where: e.where, Why: e.why, Code: b.code()}
	waiter := b.waiter.Frames[b.waiter.code]
	f.Differs = b.cause == duringApply // many programs never ask their member anything then
	holder := waiter
	if b.holder != nil {
		holder = b.holder.Frames[b.holder.code]
	}
	f.Sentence = fmt.Sprintf(e.sentence, holder.call(), waiter.call())
	if b.cause == notReleased {
		s.explainLeak(f, b.waiter.wanted, waiter)
	}
	return f
}

// explainLeak looks for the function that has not released a lock.
func (s *sources) explainLeak(f *trace.Finding, wanted lock, waiter Frame) {
	if s.file(waiter.File) == nil { // another goroutine may hold it after all
		*f = trace.Finding{Property: f.Property, Sentence: waiter.call() + " waits for a lock for ever.", Code: f.Code}
		return
	}
	if leak, ok := s.leak(wanted, waiter); ok {
		f.Sentence = fmt.Sprintf("%s returns without releasing a lock, and %s waits for it.", leak.call(), waiter.call())
		f.Code = append([]string{leak.String()}, f.Code...)
	}
}
