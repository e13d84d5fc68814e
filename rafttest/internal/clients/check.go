package clients

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// Linearizability is the property that Judge checks: all answers fit one order in which each operation takes effect between its call
// and its answer.
const Linearizability = "Linearizability"

// IsDecided reports whether the search for an order of the operations came to an end. Otherwise, that Judge finds nothing means nothing.
func IsDecided(list []*Operation) bool {
	return linearize.CheckModel(store, events(list), linearize.Options{}).Result != linearize.Undecided
}

// Judge returns what is wrong with the answers that clients got, or nil. snapshots says that the service took snapshots.
func Judge(list []*Operation, snapshots bool) *trace.Finding {
	if !violates(list) {
		return nil
	}
	list, wrong := untilWrong(list)
	cause, guilty := suspect(list, wrong)
	if cause == appliedTwice && snapshots {
		cause = forgotten
	}
	if guilty.Do == Get {
		wrong = guilty
	}
	told := contradiction(list, guilty, wrong)
	f := &trace.Finding{Property: Linearizability, Sentence: sentence(cause, guilty, wrong, told)}
	cause.Explain(f)
	for _, o := range told {
		f.Steps = append(f.Steps, step(o))
	}
	slices.SortStableFunc(f.Steps, func(a, b trace.Step) int { return cmp.Compare(a.At, b.At) })
	return f
}

// violates reports whether a single copy of the store can't have given the answers.
func violates(list []*Operation) bool {
	return linearize.CheckModel(store, events(list), linearize.Options{}).Result == linearize.Violation
}

// fits reports whether it is easy to see that a single copy can have given the answers.
func fits(list []*Operation) bool {
	return linearize.CheckModel(store, events(list), linearize.Options{Steps: 50_000}).Result == linearize.Linearizable
}

// untilWrong returns the first answer that contradicts earlier ones, and the history up to it.
func untilWrong(list []*Operation) (short []*Operation, wrong *Operation) {
	var answers []*Operation
	for _, o := range list {
		if o.Outcome == Answered {
			answers = append(answers, o)
		}
	}
	slices.SortStableFunc(answers, byReturn)
	n := sort.Search(len(answers)-1, func(i int) bool { return violates(until(list, answers[i].Return)) })
	return until(list, answers[n].Return), answers[n]
}

func byReturn(a, b *Operation) int { return cmp.Compare(a.Return, b.Return) }

// until returns what was known at a time: some operations had not begun yet, and others had no answer.
func until(list []*Operation, now time.Duration) []*Operation {
	var known []*Operation
	for _, o := range list {
		if o.Call > now {
			continue
		}
		if o.Return > now {
			o = changed(o, func(o *Operation) { o.Outcome = Waits })
		}
		known = append(known, o)
	}
	return known
}

// changed returns a changed copy of an operation.
func changed(o *Operation, change func(*Operation)) *Operation {
	c := *o
	change(&c)
	return &c
}

// contradiction returns operations that can't all be right, among them the suspected ones.
func contradiction(list []*Operation, suspects ...*Operation) []*Operation {
	history := events(list)
	verdict := linearize.CheckModel(store, history, linearize.Options{})
	told := slices.Compact(suspects)
	for _, i := range linearize.FindModelCore(store, history, verdict, linearize.Options{}).Operations {
		if !slices.Contains(told, list[i]) {
			told = append(told, list[i])
		}
	}
	return told
}
