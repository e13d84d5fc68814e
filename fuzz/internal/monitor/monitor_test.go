package monitor_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/fuzz/internal/monitor"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/replica"
)

const busy = `castaway 1
raft-limits message 40B inflight 2 uncommitted 30B
snapshots every 20 keep 2 chunk 64B
client A B C D E F register r keys 3 think 1ms..5ms
at 600ms crash S2
at 900ms restart S2
at 1.2s transfer S2
at 1.5s isolate leader
at 2s settle 5s
run 7s
`

// tampering changes the effects of a replica before its monitor sees them.
type tampering struct {
	replica.Monitor
	change func(*replica.Effects)
}

func (x tampering) Stepped(r *replica.Replica, now time.Duration, in replica.Input, e *replica.Effects) {
	x.change(e)
	x.Monitor.Stepped(r, now, in, e)
}

// run simulates the busy scenario, and returns the violated property and the hash.
func run(t *testing.T, change func(*raftsim.Config)) (string, uint64) {
	t.Helper()
	s, err := scenario.Parse(busy)
	if err != nil {
		t.Fatal(err)
	}

	c := s.Config()
	c.Monitor = monitor.New
	change(&c)
	w, err := raftsim.New(c)
	if err != nil {
		t.Fatal(err)
	}

	w.RunUntil(s.Length())
	if v := w.Violation(); v != nil {
		t.Log(v)
		if strings.Contains(v.Detail, "%!") {
			t.Error("the format of the finding does not fit its values")
		}
		return v.Property, w.Hash()
	}
	return "", w.Hash()
}

func TestCorrectRunIsUnchanged(t *testing.T) {
	property, hash := run(t, func(*raftsim.Config) {})
	if _, want := run(t, func(c *raftsim.Config) { c.Monitor = nil }); property != "" || hash != want {
		t.Errorf("violated %q with the hash %x; want none and %x", property, hash, want)
	}
}

func TestMistakesAreNoticed(t *testing.T) {
	// expecting makes the monitor expect another configuration than the member has.
	expecting := func(change func(*raft.Config)) func(*raftsim.Config) {
		return func(c *raftsim.Config) {
			c.Monitor = func(config replica.Config, n *raft.Node) replica.Monitor {
				change(&config.Raft)
				return monitor.New(config, n)
			}
		}
	}

	effects := func(change func(*replica.Effects)) func(*raftsim.Config) {
		return func(c *raftsim.Config) {
			c.Monitor = func(config replica.Config, n *raft.Node) replica.Monitor {
				return tampering{monitor.New(config, n), change}
			}
		}
	}

	for _, c := range []struct {
		mistake, property string
		change            func(*raftsim.Config)
	}{
		{"late heartbeats", "TimersAreKept", expecting(func(c *raft.Config) { c.HeartbeatInterval-- })},
		{"needless step-down", "TimersAreKept", expecting(func(c *raft.Config) { c.Options.CheckQuorum = false })},
		{"late wake-up", "TimersAreKept", effects(func(e *replica.Effects) { e.Wake++ })},
		{"large messages", "LimitsAreKept", expecting(func(c *raft.Config) { c.MaxMessageBytes = 1 })},
		{"too many in flight", "LimitsAreKept", expecting(func(c *raft.Config) { c.MaxInflight = 1 })},
		{"large chunks", "LimitsAreKept", expecting(func(c *raft.Config) { c.MaxChunk-- })},
		{"log too long", "LimitsAreKept", expecting(func(c *raft.Config) { c.KeepEntries-- })},
		{"no snapshots", "LimitsAreKept", effects(func(e *replica.Effects) { e.Save = nil })},
		{"entries held back", "MessagesAreHandled", expecting(func(c *raft.Config) { c.MaxInflight = 3 })},
		{"no messages", "MessagesAreHandled", effects(func(e *replica.Effects) { e.Sends = nil })},
		{"needless refusal", "RequestsAreHandled", expecting(func(c *raft.Config) { c.MaxUncommittedBytes *= 2 })},
		{"no responses", "RequestsAreHandled", effects(func(e *replica.Effects) { e.Replies = nil })},
		{"two responses", "RequestsAreHandled", effects(func(e *replica.Effects) { e.Replies = slices.Repeat(e.Replies, 2) })},
		{"no sync", "AcksAreDurable", effects(func(e *replica.Effects) { e.Sync = false })},
		{"early acknowledgement", "AcksAreDurable", func(c *raftsim.Config) {
			c.Rules.Raft.SendAfter = func(_, termVote uint64) uint64 { return termVote }
		}},
	} {
		t.Run(c.mistake, func(t *testing.T) {
			if got, _ := run(t, c.change); got != c.property || check.Meaning(got) == "" {
				t.Errorf("violated %q, want %s with a meaning", got, c.property)
			}
		})
	}
}
