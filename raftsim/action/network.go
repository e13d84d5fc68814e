package action

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raftsim/internal/validate"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Partition drops all messages between members of A and members of B, including those in flight,
// until it is healed. With OneWay, it drops only those from A to B. An empty B means all
// members that are not in A.
type Partition struct {
	A, B   []Target
	OneWay bool
}

func (a Partition) String() string {
	// An empty B means all members outside A.
	if len(a.B) == 0 {
		return formatGroups("isolate", a.A, nil, false)
	}
	return formatGroups("partition", a.A, a.B, a.OneWay)
}

func (a Partition) validate(s Scope) error {
	if len(a.A) == 0 {
		return fmt.Errorf("partition: no member is named")
	}
	return validateGroups(s, a.A, a.B)
}

func (a Partition) retarget(r renamer) Action {
	return Partition{r.all(a.A), r.all(a.B), a.OneWay}
}

// MultiPartition splits the network into the member groups in Parts, and blocks all links between different groups.
// Members that are in no group keep their links.
type MultiPartition struct{ Parts [][]Target }

func (a MultiPartition) String() string {
	parts := lists.Map(a.Parts, FormatTargets)
	return "partition " + strings.Join(parts, " | ")
}

func (a MultiPartition) validate(s Scope) error {
	if len(a.Parts) < 2 {
		return fmt.Errorf("partition: expected at least two groups, found %d", len(a.Parts))
	}

	for i, part := range a.Parts {
		if len(part) == 0 {
			return fmt.Errorf("partition: a group has no members")
		}
		if err := validateGroups(s, part, slices.Concat(a.Parts[i+1:]...)); err != nil {
			return err
		}
	}
	return nil
}

func (a MultiPartition) retarget(r renamer) Action { return MultiPartition{lists.Map(a.Parts, r.all)} }

// Heal ends the network partitions between the member groups A and B, including flapping ones. If both groups are
// empty, it ends all partitions.
type Heal struct {
	A, B   []Target
	OneWay bool
}

func (a Heal) String() string { return formatGroups("heal", a.A, a.B, a.OneWay) }

func (a Heal) validate(s Scope) error { return validateGroups(s, a.A, a.B) }

func (a Heal) retarget(r renamer) Action { return Heal{r.all(a.A), r.all(a.B), a.OneWay} }

// Bridge partitions all members except Member into two halves. Member stays connected to both halves.
type Bridge struct{ Member Target }

func (a Bridge) String() string { return "bridge " + a.Member.String() }

func (a Bridge) validate(s Scope) error { return a.Member.Validate(s) }

func (a Bridge) retarget(r renamer) Action { return Bridge{r.one(a.Member)} }

// Ring partitions the network so that each member reaches only the members with the next lower and higher ID,
// wrapping around.
type Ring struct{}

func (Ring) String() string { return "ring" }

func (Ring) validate(Scope) error { return nil }

func (a Ring) retarget(renamer) Action { return a }

// Flap alternately blocks and unblocks the links between A and B, each time for Period, until Heal ends it.
type Flap struct {
	A, B   []Target
	OneWay bool
	Period unit.Time
}

func (a Flap) String() string {
	return formatGroups("flap "+a.Period.String(), a.A, a.B, a.OneWay)
}

func (a Flap) validate(s Scope) error {
	if len(a.A) == 0 {
		return fmt.Errorf("flap: no member is named")
	}
	if a.Period < unit.Millisecond || a.Period > unit.MaxDuration {
		return fmt.Errorf("flap: a period of %d ns is not between 1 ms and 1 h", a.Period)
	}
	return validateGroups(s, a.A, a.B)
}

func (a Flap) retarget(r renamer) Action {
	return Flap{r.all(a.A), r.all(a.B), a.OneWay, a.Period}
}

// SetLink applies Link to every link between A and B; a nil Link restores the network's
// defaults. With OneWay it changes only the links from A to B. If A and B are empty, it
// changes all links.
type SetLink struct {
	A, B   []Target
	OneWay bool
	Link   *Link
}

func (a SetLink) String() string {
	text := formatGroups("link", a.A, a.B, a.OneWay)
	if a.Link == nil {
		return text + " normal"
	}
	return text + " " + a.Link.String()
}

func (a SetLink) validate(s Scope) error {
	if a.Link != nil {
		if err := a.Link.Validate(); err != nil {
			return fmt.Errorf("link %w", err)
		}
	}
	return validateGroups(s, a.A, a.B)
}

func (a SetLink) retarget(r renamer) Action {
	return SetLink{r.all(a.A), r.all(a.B), a.OneWay, a.Link}
}

// Link holds the settings of a one-way network link between members: latency, loss, duplication, reordering and
// bandwidth.
type Link struct {
	Latency Latency
	// Drop is the probability that a message is lost, and Duplicate the probability that it arrives twice.
	Drop, Duplicate unit.PerMillion
	// Reorder is the probability that a message can overtake earlier ones. All others arrive in
	// order.
	Reorder unit.PerMillion
	// PacketLoss is the probability that a packet is lost, which must be below 100%. As with TCP, a lost packet doesn't
	// lose the message but delays it and those behind it.
	PacketLoss unit.PerMillion
	// Bandwidth in bytes per second; 0 means unlimited.
	Bandwidth int64
}

// Latency is the distribution of the time that a message takes, from Min to Max.
type Latency struct {
	Shape random.Shape
	unit.Range
}

func (l *Link) String() string {
	text := fmt.Sprintf("latency %v drop %v duplicate %v reorder %v", l.Latency, l.Drop, l.Duplicate, l.Reorder)
	text += " packet-loss " + l.PacketLoss.String()
	return text + " bandwidth " + FormatBandwidth(l.Bandwidth)
}

// ParseBandwidth parses a size such as 1MiB as bytes per second. It returns 0 for `unlimited`.
func ParseBandwidth(text string) (int64, error) {
	if text == Unlimited {
		return 0, nil
	}
	n, err := unit.ParseSize(text)
	if err == nil && n == 0 {
		err = fmt.Errorf("expected more than 0, or %s", Unlimited)
	}
	return n, err
}

// FormatBandwidth is the inverse of ParseBandwidth.
func FormatBandwidth(n int64) string {
	if n == 0 {
		return Unlimited
	}
	return unit.FormatSize(n)
}

// Unlimited is the keyword in scenario files for a link's bandwidth or a disk's size that has no limit.
const Unlimited = "unlimited"

func (l Latency) String() string {
	if l.Shape == random.Uniform {
		return l.Range.String()
	}
	return l.Range.String() + " " + l.Shape.String()
}

// Validate returns an error that names the first invalid field.
func (l *Link) Validate() error {
	return cmp.Or(
		validate.Field("latency", l.Latency.Validate()),
		validate.That(l.Latency.Min >= MinLatency, "latency: a message takes at least %d ns", MinLatency),
		validate.That(l.Latency.Shape <= random.HeavyTail, "latency: shape %d does not exist", l.Latency.Shape),
		validate.Probability("drop", l.Drop),
		validate.Probability("duplicate", l.Duplicate),
		validate.Probability("reorder", l.Reorder),
		validate.That(l.PacketLoss < unit.Always,
			"packet-loss: it must be less than 100%%; to lose everything, use a partition"),
		validate.That(l.Bandwidth >= 0, "bandwidth: %d bytes per second is negative", l.Bandwidth),
	)
}
