package explore

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/internal/outcome"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
)

// Bounds limit what happens in one schedule.
type Bounds struct {
	// Faults is the greatest number of faults.
	Faults int
	// Delay is the maximum length of a schedule's only delay. The delay ends earlier just before the deadline of the
	// delayed request, or if a deviation serves the message. With 0, other messages can still overtake one response.
	Delay time.Duration
	Kinds faults.Set
}

// outcomes returns the rows of the table that Explore can give, and that are of the allowed kinds.
func (b Bounds) outcomes() []*outcome.Outcome {
	isOff := func(o *outcome.Outcome) bool { return !o.Hits(o.Needs, b.Kinds) }
	return lists.Without(outcome.Table, isOff)
}

// String returns a phrase such as "with at most 1 fault and 1 delay of 3s".
func (b Bounds) String() string {
	text := "with no fault"
	if b.Faults > 0 {
		text = "with at most " + english.Count(b.Faults, "fault")
	}

	switch isSlow := b.Kinds.Has(outcome.SlowResponse.Kind); {
	case b.Delay > 0 && (isSlow || b.Kinds.Has(outcome.HeldMessage.Kind)):
		return fmt.Sprint(text, " and 1 delay of ", b.Delay)
	case isSlow:
		return text + " and 1 overtaken response"
	}
	return text + " and no delay"
}

// formatUnexplored lists the outcomes that Run can give, but no schedule within b.
func (b Bounds) formatUnexplored() string {
	var names []string
	if b.Faults == 0 {
		names = []string{"faults"}
	}
	for _, o := range outcome.Table {
		if b.Faults > 0 && o.Class != outcome.Never && !o.Hits(o.Needs, b.Kinds) {
			names = append(names, o.Name)
		}
	}
	return "Not explored: " + strings.Join(names, ", ") + ",\nraces between goroutines outside their requests, " +
		"delays of other lengths, and most errors in calls that clientv3 retries."
}

// Caveats is a set of the things that a program has been seen to depend on, but that are not explored.
type Caveats uint8

// The caveats.
const (
	RandomNumbers Caveats = 1 << iota
	LongDeadline
	SilentWatch
	MutexOrder
	ReliableLease
	// Scheduler has no text, because it gets a warning instead.
	Scheduler
)

var caveatTexts = []string{
	"the program uses random numbers, which were the same in every schedule. Use Run to vary them",
	"a request has a deadline of more than a minute, so no schedule made it miss the deadline",
	"a watch does not require a leader, so it would go silent on an isolated member. Only Run tests this",
	"goroutines compete for a mutex. Unless a request determines which one acquires it, only one order was explored",
	"the program writes a key with a lease from ReliableClient, which no fault expires. Grant it with Client instead",
}

// Format returns a line for each caveat, each after a newline.
func (c Caveats) Format() (lines string) {
	for i, text := range caveatTexts {
		if c&(1<<i) != 0 {
			lines += "\n" + english.Capitalize(text) + "."
		}
	}
	return lines
}

// Unsupported returns a kind of fault that b turns on but Explore can't inject, or "".
func (b Bounds) Unsupported() faults.Kind {
	for _, kind := range b.Kinds.With {
		isKind := func(o *outcome.Outcome) bool { return o.Kind == kind }
		if b.Kinds.Has(kind) && !slices.ContainsFunc(b.outcomes(), isKind) {
			return kind
		}
	}
	return ""
}

// couldHave reports whether the bounds allow an outcome in some schedule, even if this one has no fault left.
func (r *Run) couldHave(o *outcome.Outcome) bool {
	return r.config.Bounds.Faults > 0 && r.config.Bounds.Kinds.Has(o.Kind)
}
