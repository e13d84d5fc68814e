package random

import (
	"fmt"
	"time"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Key identifies one random choice of a run by what it decides, such as the latency of the third RequestVote from S1
// to S2 in term 2. Keys contain no global counter, so editing a scenario leaves unrelated choices unchanged.
type Key struct {
	Purpose Purpose
	// Kind is the type of the Raft message, if the choice is about a message.
	Kind raft.MessageKind
	// From and To are the sender and receiver of a message. For other choices, From is a member's ID or a client's
	// index, and To holds the upper 16 bits of that index.
	From, To uint16
	// Term separates the random draws of different periods. It is a Raft term for a message (the highest so far for
	// that sender, receiver and type) or an election timeout, and the member's start count for a disk operation.
	Term uint64
	// Ordinal is a sequence number that distinguishes keys that are equal in all other fields.
	Ordinal uint64
}

// Purpose says what a random choice decides, such as a message's latency or an election timeout.
type Purpose uint8

// The purposes of random choices. Their numeric values are hashed with the seed, so add new ones at the end.
const (
	// Latency is the random draw of a Raft message's network delay.
	Latency Purpose = iota
	// Drop is the random draw that decides whether the network loses a message.
	Drop
	// ElectionTimeout is the random draw of a member's election timeout.
	ElectionTimeout
	// DiskWrite and DiskSync: the duration of a write and of a sync.
	DiskWrite
	DiskSync
	// SectorLoss: whether a crash loses a sector that was not synced.
	SectorLoss
	// ThinkTime: the client's pause between two requests.
	ThinkTime
	// Endpoint: the member to which a client connects first.
	Endpoint
	// RequestLatency and ResponseLatency: the latency between a client and a member.
	RequestLatency
	ResponseLatency
	// Duplicate is the random draw that decides whether the network delivers a message twice.
	Duplicate
	// Reorder is the random draw that decides whether a message may overtake earlier ones.
	Reorder
	// DuplicateLatency is the random draw of the network delay of a duplicated message's second copy.
	DuplicateLatency
	// ClockOffset and ClockRate: the initial offset and the rate of a member's clock.
	ClockOffset
	ClockRate
	// TornWrite: how much of a sector a torn write loses.
	TornWrite
	// DamageOffset is the random draw of the file offset at which an injected fault corrupts a disk.
	DamageOffset
	// Workload covers the random draws with which a client generates its requests.
	Workload
	// PacketLoss is the seed that decides which packets of a message are lost.
	PacketLoss
)

// numPurposes is the number of kinds of random choices, such as message latency or election timeout.
const numPurposes = int(PacketLoss) + 1

// Purposes returns every kind of random choice (message latency, election timeout and so on), in numeric order.
func Purposes() []Purpose {
	list := make([]Purpose, numPurposes)
	for p := range list {
		list[p] = Purpose(p)
	}
	return list
}

// String returns the stable keyword for this kind of random choice in scenario files, such as "latency" or "drop".
func (p Purpose) String() string {
	return [...]string{
		Latency:          "latency",
		Drop:             "drop",
		ElectionTimeout:  "election",
		DiskWrite:        "write",
		DiskSync:         "sync",
		SectorLoss:       "sector",
		ThinkTime:        "think",
		Endpoint:         "endpoint",
		RequestLatency:   "request",
		ResponseLatency:  "reply",
		Duplicate:        "duplicate",
		Reorder:          "reorder",
		DuplicateLatency: "copy",
		ClockOffset:      "offset",
		ClockRate:        "rate",
		TornWrite:        "torn",
		DamageOffset:     "damage",
		Workload:         "workload",
		PacketLoss:       "packet-loss",
	}[p]
}

// Scope says whether a random choice is about a link, a member or a client.
type Scope uint8

// What a random draw can be about: the network between two members, one member, or one client.
const (
	PerLink Scope = iota
	PerMember
	PerClient
)

// Scope reports whether random choices of kind p concern a network link (as a latency does), a member or a client.
// That determines the meaning of Key.From and Key.To.
func (p Purpose) Scope() Scope {
	switch p {
	case Latency, Drop, Duplicate, Reorder, DuplicateLatency, PacketLoss:
		return PerLink
	case ElectionTimeout, DiskWrite, DiskSync, SectorLoss, ClockOffset, ClockRate, TornWrite, DamageOffset:
		return PerMember
	default:
		return PerClient
	}
}

// String returns the key in scenario syntax, but with the number of a client instead
// of its name: `latency S1>S2 AppendEntries 3.7`, `election S2 3.1`, `think 0 0.5`.
func (k Key) String() string {
	switch k.Purpose.Scope() {
	case PerLink:
		return fmt.Sprintf("%v S%d>S%d %v %d.%d", k.Purpose, k.From, k.To, k.Kind, k.Term, k.Ordinal)
	case PerMember:
		return fmt.Sprintf("%v S%d %d.%d", k.Purpose, k.From, k.Term, k.Ordinal)
	default:
		return fmt.Sprintf("%v %d %d.%d", k.Purpose, k.From, k.Term, k.Ordinal)
	}
}

// Choice is the outcome of one random draw, such as one message's latency, with the key that identifies the draw.
type Choice struct {
	Key Key
	// Value selects one of the choice's n outcomes, modulo n. 0 is always the most harmless outcome, such as the
	// shortest delay or no loss.
	Value uint64
}

// Options configures the random values of a Source: a seed, and ways to override single values. The fields are listed
// in order of precedence.
type Options struct {
	// Pinned fixes the values of individual random choices, regardless of the other options.
	Pinned []Choice
	// Override, if set, supplies a value below n for the random draw that k identifies, or false to keep the default.
	Override func(k Key, n uint64) (value uint64, ok bool)
	// Benign turns randomness off: each draw that is not overridden yields 0, meaning the shortest delay and no loss.
	Benign bool
	// Seed determines every random value that the other options do not fix.
	Seed uint64
	// OnChoice, if set, is called for each random choice whose value is not 0, the harmless default.
	OnChoice func(Choice)
}

// Source is a deterministic source of randomness. It derives each value from a seed and a Key that names the choice,
// instead of from a sequence. It is immutable, so clones of a simulation can share it.
type Source struct {
	options Options
	pinned  map[Key]uint64
}

// New returns a deterministic random source with the seed and overrides in o.
func New(o Options) *Source {
	s := &Source{options: o}
	if len(o.Pinned) > 0 {
		s.pinned = make(map[Key]uint64, len(o.Pinned))
	}
	for _, choice := range o.Pinned {
		s.pinned[choice.Key] = choice.Value
	}
	return s
}

// Choose returns the random number in [0, n) for key k; equal arguments give equal results. n must be positive.
// Callers must make 0 the most harmless outcome, such as no message loss, because failing runs are shrunk toward 0.
func (s *Source) Choose(k Key, n uint64) uint64 {
	value := s.decide(k, n)
	if s.options.OnChoice != nil && value != 0 {
		s.options.OnChoice(Choice{k, value})
	}
	return value
}

// decide computes the value in [0, n) of the random choice k, normally by hashing the seed and k. Options.Pinned and
// Options.Override take precedence, followed by Options.Benign, which yields 0.
func (s *Source) decide(k Key, n uint64) uint64 {
	if len(s.pinned) > 0 {
		if value, ok := s.pinned[k]; ok {
			return value % n
		}
	}
	if s.options.Override != nil {
		if value, ok := s.options.Override(k, n); ok {
			return value % n
		}
	}
	if s.options.Benign {
		return 0
	}

	h := mix.Hash(s.options.Seed)
	h.Word(uint64(k.Purpose)<<40 | uint64(k.Kind)<<32 | uint64(k.From)<<16 | uint64(k.To))
	h.Word(k.Term)
	h.Word(k.Ordinal)
	return h.Sum() % n
}

// Duration returns a uniformly distributed duration in r. The result is fixed for a given key k.
func (s *Source) Duration(k Key, r unit.Range) unit.Time {
	return r.Min + unit.Time(s.Choose(k, uint64(r.Max-r.Min)+1))
}

// Happens returns true with probability p. The result is fixed for a given key k.
func (s *Source) Happens(k Key, p unit.PerMillion) bool {
	return p > 0 && s.Choose(k, uint64(unit.Always)) >= uint64(unit.Always-p)
}

// ElectionTimeout returns a raft.Config.ElectionTimeout function that picks a random timeout in r for each member,
// term and attempt.
func (s *Source) ElectionTimeout(r unit.Range) func(raft.ID, raft.Term, int) time.Duration {
	return func(id raft.ID, term raft.Term, attempt int) time.Duration {
		k := Key{Purpose: ElectionTimeout, From: uint16(id), Term: uint64(term), Ordinal: uint64(attempt)}
		return time.Duration(s.Duration(k, r))
	}
}
