package campaign

import (
	"cmp"
	"fmt"
	"maps"
	"math/bits"
	"reflect"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Topic is a class of things that a campaign counts.
type Topic string

// The topics. Their values are part of the format of campaign directories.
const (
	// Actions are the faults, repairs and commands that were executed.
	Actions Topic = "action"
	// Events are the kinds of trace events.
	Events Topic = "event"
	// Causes are the reasons why a message was dropped, an action skipped, or a request or watch ended.
	Causes Topic = "cause"
	// Messages are the Raft messages that were delivered, by kind, term and the receiver's role.
	Messages Topic = "message"
	// Refusals are the errors that clients received.
	Refusals Topic = "refusal"
)

// key returns the key of the named member of t in Counts.
func (t Topic) key(name string) string { return string(t) + "/" + name }

// Count says in how many runs something occurred, and how often in all of them.
type Count struct {
	Runs  int   `json:"runs"`
	Times int64 `json:"times"`
}

// Counts holds a Count for everything that has occurred, by "topic/name".
type Counts map[string]Count

// maxCounts bounds the size of Counts, because the text of an error may contain numbers.
const maxCounts = 1000

// add increases the count of key by n.
func (c Counts) add(key string, n Count) {
	old, isKnown := c[key]
	// Only refusals are limited. The other topics have fixed sets of names.
	hasRoom := isKnown || len(c) < maxCounts || !strings.HasPrefix(key, Refusals.key(""))
	if n.Times > 0 && hasRoom {
		c[key] = Count{old.Runs + n.Runs, old.Times + n.Times}
	}
}

// The keys for the result of each run's latest check of liveness. The events would count earlier checks too.
const settledKey, uncheckedKey = "liveness/settled", "liveness/unchecked"

// Liveness returns the number of runs that have settled, and of those that did not have to, or ended too early.
func (c Counts) Liveness() (settled, unchecked int) { return c[settledKey].Runs, c[uncheckedKey].Runs }

// Excused returns the number of runs that have violated a property after a fault that no cluster survives, without an
// injected bug. They are neither passes nor findings.
func (c Counts) Excused() int { return c[excusedKey].Runs }

const excusedKey = "verdict/excused"

// addLiveness counts the result of a run's check of liveness, unless a violation has ended that check.
func (c Counts) addLiveness(o *fuzz.Outcome) {
	switch {
	case o.Settled:
		c.add(settledKey, Count{1, 1})
	case o.LivenessUnchecked || o.Property == "":
		c.add(uncheckedKey, Count{1, 1})
	}
}

// Row is a Count with a label for people.
type Row struct {
	Label string
	Count
	// WhyImpossible, if not empty, says why this can't occur in a correct cluster within the fault model.
	WhyImpossible string
}

// Rows returns the counts of a topic, those of the most runs first. It includes what never occurred, except for
// Refusals, of which there is no list.
func (c Counts) Rows(t Topic) (rows []Row) {
	byName := t.known()
	//castaway:unordered each key has its own row
	for key, count := range c {
		if name, ok := strings.CutPrefix(key, t.key("")); ok {
			known := byName[name]
			byName[name] = Row{cmp.Or(known.Label, name), count, known.WhyImpossible}
		}
	}

	for _, name := range slices.Sorted(maps.Keys(byName)) {
		rows = append(rows, byName[name])
	}
	slices.SortStableFunc(rows, func(a, b Row) int { return cmp.Compare(b.Runs, a.Runs) })
	return rows
}

// known returns a row without a count for each known member of t, by its name.
func (t Topic) known() map[string]Row {
	rows := map[string]Row{}
	switch t {
	case Actions:
		for _, a := range action.Types() {
			name := actionName(a)
			rows[name] = Row{Label: strings.ToLower(english.SplitName(name))} // FlipBit becomes "flip bit"
		}
	case Events:
		for _, k := range trace.Kinds() {
			rows[k.String()] = Row{Label: k.String()}
		}
		delete(rows, trace.PropertyViolated.String()) // its absence is no gap
	case Causes:
		// The first cause is trace.NoCause.
		for _, cause := range trace.Causes()[1:] {
			rows[cause.Name()] = Row{Label: cause.Describe("the member"), WhyImpossible: impossibleCauses[cause]}
		}
	case Messages:
		for d := range numDeliveries {
			rows[d.String()] = Row{Label: d.String(), WhyImpossible: d.whyImpossible()}
		}
	case Refusals:
	}
	return rows
}

// delivery numbers the combinations of a message's kind, its term relative to the receiver's, and the receiver's role.
type delivery int

const (
	numRoles      = delivery(raft.Leader) + 1
	numDeliveries = delivery(raft.NumMessageKinds) * 3 * numRoles
)

func deliveryOf(m raft.Message, term raft.Term, role raft.Role) delivery {
	return delivery(3*int(raft.KindOf(m))+1+cmp.Compare(m.MessageTerm(), term))*numRoles + delivery(role)
}

// relativeTerm says how a message's term compares with its receiver's.
type relativeTerm string

const (
	earlierTerm relativeTerm = "an earlier"
	sameTerm    relativeTerm = "the same"
	laterTerm   relativeTerm = "a later"
)

func (d delivery) split() (raft.MessageKind, relativeTerm, raft.Role) {
	term := [...]relativeTerm{earlierTerm, sameTerm, laterTerm}[d/numRoles%3]
	return raft.MessageKind(d / numRoles / 3), term, raft.Role(d % numRoles)
}

func (d delivery) String() string {
	kind, term, role := d.split()
	return fmt.Sprintf("%v of %s term to a %v", kind, term, role)
}

func actionName(a action.Action) string { return reflect.TypeOf(a).Name() }

// counter records the events of one run and their coverage, and passes them on to another observer, if there is one.
// Frequent events only increment an element of an array.
type counter struct {
	next                       fuzz.Observer
	coverage                   Coverage
	kinds, causes, messages    [256]int64
	done, notSkipped, refusals map[string]int64
	// terms and roles describe each member, by its ID.
	terms [action.MaxIDs + 1]raft.Term
	roles [action.MaxIDs + 1]raft.Role
}

func newCounter(next fuzz.Observer) *counter {
	return &counter{
		next: next, done: map[string]int64{}, notSkipped: map[string]int64{}, refusals: map[string]int64{},
	}
}

// Attach implements fuzz.Observer.
func (c *counter) Attach(w *raftsim.World) {
	if c.next != nil {
		c.next.Attach(w)
	}
}

// Observe implements fuzz.Observer.
func (c *counter) Observe(e *trace.Event) {
	c.coverage.observe(e)
	c.kinds[e.Kind]++
	c.causes[e.Cause]++
	switch e.Kind {
	case trace.MemberStarted, trace.RoleChanged:
		c.terms[e.Member] = e.Term
		c.roles[e.Member] = e.Role
	case trace.MessageDelivered:
		c.messages[deliveryOf(e.Message, c.terms[e.Peer], c.roles[e.Peer])]++
	case trace.ActionDone:
		c.done[actionName(e.Action)]++
	case trace.ActionSkipped:
		// This goes negative until addTo adds the scheduled actions.
		c.notSkipped[actionName(e.Action)]--
	case trace.OpRefused:
		c.refusals[e.Err.Error()]++
	default:
	}

	if c.next != nil {
		c.next.Observe(e)
	}
}

// addTo adds the finished run to total. The run has executed schedule up to the time end.
func (c *counter) addTo(total Counts, schedule []action.Scheduled, end unit.Time) {
	// Some actions, such as a crash, appear in the trace only by their effects, or if they are skipped.
	for _, s := range schedule {
		if s.At <= end {
			c.notSkipped[actionName(s.Action)]++
		}
	}
	//castaway:unordered each action has its own count
	for name, n := range c.notSkipped {
		c.done[name] = max(c.done[name], n)
	}
	//castaway:unordered each action has its own count, for which there is always room
	for name, n := range c.done {
		total.add(Actions.key(name), Count{1, n})
	}
	for _, text := range slices.Sorted(maps.Keys(c.refusals)) {
		total.add(Refusals.key(text), Count{1, c.refusals[text]})
	}

	for i := range c.kinds {
		if n := c.kinds[i]; n > 0 {
			total.add(Events.key(trace.Kind(i).String()), Count{1, n})
		}
		if n := c.causes[i]; n > 0 && trace.Cause(i) != trace.NoCause {
			total.add(Causes.key(trace.Cause(i).Name()), Count{1, n})
		}
		if n := c.messages[i]; n > 0 {
			total.add(Messages.key(delivery(i).String()), Count{1, n})
		}
	}
}

// Sample is the size of a shard's coverage after a number of runs.
type Sample struct {
	Runs     int `json:"after"`
	Features int `json:"features"`
}

// isSampled reports whether the coverage is noted after this number of runs. That happens eight times while the number
// doubles, so a billion runs leave fewer than 250 samples.
func isSampled(runs int) bool { return bits.Len(uint(runs))-bits.TrailingZeros(uint(runs)) <= 4 }

// recordStatistics adds the run of x that has just ended with o to c.Counts and c.Growth.
func (c *Campaign) recordStatistics(run *counter, x *fuzz.Case, o *fuzz.Outcome) {
	if c.Counts == nil {
		c.Counts = Counts{}
	}
	run.addTo(c.Counts, x.Config.Schedule, o.At)
	c.Counts.addLiveness(o)
	if isSampled(c.Runs) {
		c.Growth = append(c.Growth, Sample{c.Runs, c.Coverage.Size()})
	}
}
