package random

import (
	"fmt"
	"time"

	"github.com/castaway-kv/castaway/internal/mix"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Key identifies one random choice of a run. Every choice has a key that depends only on what
// the choice is about, never on a global counter. Therefore an edit changes a run only where it
// matters.
type Key struct {
	Purpose Purpose
	// Kind of the message that the choice is about.
	Kind raft.MessageKind
	// From and To are members, or the number of a client.
	From, To uint16
	// Term of the message, or a higher one if the link has already carried a message of this
	// kind with a higher term; for a member, its incarnation.
	Term uint64
	// Ordinal counts the choices that are equal in all other fields.
	Ordinal uint64
}

// Purpose says what a random choice decides.
type Purpose uint8

// The purposes. Their numeric values are hashed, so add new ones at the end.
const (
	// Latency: the latency of a message, beyond the minimum.
	Latency Purpose = iota
	// Drop: whether a message is lost.
	Drop
	// ElectionTimeout: the election timeout, beyond the minimum.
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
	// Duplicate: whether a message is duplicated; Reorder: whether it may overtake
	// earlier ones; DuplicateLatency: the latency of the duplicate.
	Duplicate
	Reorder
	DuplicateLatency
	// ClockOffset and ClockRate: the initial offset and the rate of a member's clock.
	ClockOffset
	ClockRate
	// TornWrite: how much of a sector a torn write loses.
	TornWrite
	// DamageOffset: the position of damage on a disk.
	DamageOffset
	// Workload: the choices of a client's workload.
	Workload
)

const numPurposes = int(Workload) + 1

// Purposes returns all purposes, in numeric order.
func Purposes() []Purpose {
	list := make([]Purpose, numPurposes)
	for p := range list {
		list[p] = Purpose(p)
	}
	return list
}

// String returns the purpose's name in scenarios, which never changes.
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
	}[p]
}

// Scope says whether a random choice is about a link, a member or a client.
type Scope uint8

// The scopes of random choices.
const (
	PerLink Scope = iota
	PerMember
	PerClient
)

// Scope returns what From and To identify in keys with this purpose.
func (p Purpose) Scope() Scope {
	switch p {
	case Latency, Drop, Duplicate, Reorder, DuplicateLatency:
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

// Choice is the value of the random choice with a given key.
type Choice struct {
	Key Key
	// Value is reduced modulo the number of options. 0 is always the benign option: the
	// shortest time, no loss.
	Value uint64
}

// Options determine the choices of a Source. The fields are listed in order of precedence.
type Options struct {
	// Pinned are choices with fixed values.
	Pinned []Choice
	// Override, if set, returns a number below n, or false to fall back on Benign and Seed.
	Override func(k Key, n uint64) (value uint64, ok bool)
	// Benign makes all remaining choices 0.
	Benign bool
	// Seed determines all remaining choices.
	Seed uint64
	// OnChoice, if set, is called for each choice other than 0.
	OnChoice func(Choice)
}

// Source maps keys to random values. It is immutable, so clones of a simulation can share it.
type Source struct {
	options Options
	pinned  map[Key]uint64
}

// New returns a source that makes choices as o describes.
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

// Choose returns a number below n, for n > 0. 0 is always the benign option.
func (s *Source) Choose(k Key, n uint64) uint64 {
	value := s.decide(k, n)
	if s.options.OnChoice != nil && value != 0 {
		s.options.OnChoice(Choice{k, value})
	}
	return value
}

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

// Duration returns a uniformly distributed duration from r.
func (s *Source) Duration(k Key, r unit.Range) unit.Time {
	return r.Min + unit.Time(s.Choose(k, uint64(r.Max-r.Min)+1))
}

// Happens returns true with probability p.
func (s *Source) Happens(k Key, p unit.PerMillion) bool {
	return p > 0 && s.Choose(k, uint64(unit.Always)) >= uint64(unit.Always-p)
}

// ElectionTimeout returns the function for raft.Config.ElectionTimeout.
func (s *Source) ElectionTimeout(r unit.Range) func(raft.ID, raft.Term, int) time.Duration {
	return func(id raft.ID, term raft.Term, attempt int) time.Duration {
		k := Key{Purpose: ElectionTimeout, From: uint16(id), Term: uint64(term), Ordinal: uint64(attempt)}
		return time.Duration(s.Duration(k, r))
	}
}
