package etcdraft

import (
	"cmp"
	"fmt"
	"slices"
	"testing"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// laggard is a scenario in which S3 misses 2,000 writes. Its verbs are for further lines and for the links of S3.
const laggard = `castaway 1
%s
network latency 200us..1ms
client A B C D register registry/pods/default/a-name-of-the-usual-length/ keys 100000 writes 100%% think 1ms requests 500 endpoint S1
at 0s timeout S1
at 100ms crash S3
at 4s link S3 %s
at 4s restart S3
run 64s
`

const (
	restartAt = 4 * unit.Second
	reader    = "\nclient R register x writes 0% think 1ms endpoint S1\nat 0s pause client R 3.9s"
	fromLog   = "snapshots every 0"
	// etcd's Raft has no limit on the entries in a message. This is about the size of the default batch.
	smallMessages = "\nraft-limits message 6KiB"
)

var links = []struct{ name, settings string }{
	{"fast", "bandwidth 12MiB"},
	{"slow", "latency 1ms..5ms bandwidth 512KiB"},
	{"very-slow", "latency 1ms..5ms bandwidth 32KiB"},
	{"lossy", "latency 1ms..5ms bandwidth 12MiB drop 5%"},
	{"distant", "latency 30ms..40ms bandwidth 12MiB"},
	{"distant-ordered", "latency 30ms..40ms bandwidth 12MiB reorder 0%"},
	{"slow-lossy-distant", "latency 30ms..40ms bandwidth 512KiB drop 5%"},
}

// catchUp is what it took for S3 to apply the log after its restart, or what was spent by the end of the run.
type catchUp struct {
	time unit.Time
	// bytes counts all messages to S3, and timeouts the elections or pre-votes that any member started.
	bytes, timeouts int
	snapshotBytes   uint64
	link            *action.Link
	// chunks counts the chunks with data. The first was sent at firstChunkAt, and the last arrived at lastChunkAt.
	chunks                    int64
	firstChunkAt, lastChunkAt unit.Time
}

// observeChunk updates c if e is about a chunk with data.
func (c *catchUp) observeChunk(e *trace.Event) {
	chunk, ok := e.Message.(*raft.InstallSnapshot)
	switch {
	case !ok || chunk.Length == 0:
	case e.Kind == trace.MessageSent:
		c.firstChunkAt = cmp.Or(c.firstChunkAt, e.Time)
		c.chunks++
	case e.Kind == trace.MessageDelivered:
		c.lastChunkAt = e.Time
	}
}

func measureCatchUp(tb testing.TB, core replica.RestoreFunc, settings, link string, seed uint64) (c catchUp) {
	s, err := scenario.Parse(fmt.Sprintf(laggard, settings, link))
	if err != nil {
		tb.Fatal(err)
	}
	config := s.WithSeed(seed).Config()
	config.Core = core
	for _, x := range config.Schedule {
		if a, ok := x.Action.(action.SetLink); ok {
			c.link = a.Link
		}
	}
	w, err := raftsim.New(config)
	if err != nil {
		tb.Fatal(err)
	}

	w.RunUntil(restartAt)
	for goal := w.Replica(1).Applied(); w.Replica(3).Applied() < goal && w.HasStepBy(s.Length()); {
		w.Step()
		for _, e := range w.Events() {
			c.observeChunk(&e)
			switch {
			case e.Kind == trace.MessageSent && e.Peer == 3:
				c.bytes += raft.WireSize(e.Message)
			case e.Kind == trace.RoleChanged && e.Role != raft.Follower:
				c.timeouts++
			case e.Kind == trace.SnapshotInstalled:
				c.snapshotBytes = e.N
			}
		}
	}
	if v := w.Violation(); v != nil {
		tb.Fatal(v)
	}
	c.time = w.Now() - restartAt
	return c
}

// BenchmarkCatchUp reports the median simulated time and bytes, with one seed for each iteration.
func BenchmarkCatchUp(b *testing.B) {
	for _, link := range links {
		for readers, lines := range []string{"", reader} {
			for _, x := range []struct {
				name, settings string
				core           replica.RestoreFunc
			}{
				{"castaway", fromLog, nil},
				{"etcd", fromLog, Options{}.Restore},
				{"etcd-6KiB", fromLog + smallMessages, Options{}.Restore},
				{"castaway-snapshot", "", nil},
			} {
				b.Run(fmt.Sprintf("link=%s/readers=%d/impl=%s", link.name, readers, x.name), func(b *testing.B) {
					var times, bytes []float64
					timeouts := 0
					for seed := uint64(1); b.Loop(); seed++ {
						c := measureCatchUp(b, x.core, x.settings+lines, link.settings, seed)
						times, bytes = append(times, float64(c.time)/1e6), append(bytes, float64(c.bytes)/1e3)
						timeouts += c.timeouts
					}
					slices.Sort(times)
					slices.Sort(bytes)
					b.ReportMetric(0, "ns/op")
					b.ReportMetric(times[b.N/2], "simulated-ms")
					b.ReportMetric(bytes[b.N/2], "kB")
					b.ReportMetric(float64(timeouts)/float64(b.N), "timeouts")
				})
			}
		}
	}
}

// Without loss, a snapshot takes at most 1.5 times its size over the bandwidth, plus a round trip for each chunk, from
// its first chunk until its last one has arrived. No member times out meanwhile. Small chunks make that limit generous,
// so the test also counts a round trip for each 64 KiB, the largest chunk. That has a tolerance of 15%, because distant
// links miss it: the first chunks are small.
func TestSnapshotTransfer(t *testing.T) {
	for _, link := range links {
		for i, settings := range []string{"", reader, "rules paper fast-backtrack forward" + reader} {
			c := measureCatchUp(t, nil, settings, link.settings, 1)
			size, roundTrip := int64(c.snapshotBytes), 2*c.link.Latency.Max
			limit := func(chunks int64) unit.Time {
				return unit.Time(3*size*int64(unit.Second)/2/c.link.Bandwidth) + unit.Time(chunks)*roundTrip
			}
			took, strictLimit := c.lastChunkAt-c.firstChunkAt, limit((size+64<<10-1)>>16)
			t.Logf("%s link, case %d: %v; the limit is %v for its %d chunks, and %v for chunks of 64 KiB",
				link.name, i, took, limit(c.chunks), c.chunks, strictLimit)

			isLate := c.link.Drop == 0 && took > min(limit(c.chunks), strictLimit*115/100)
			maxBytes := 5 * size / 4
			if c.link.Drop > 0 {
				maxBytes += 64 << 10 // the largest chunk may be lost, which is half of this snapshot
			}
			if size == 0 || isLate || int64(c.bytes) > maxBytes || c.timeouts > 0 {
				t.Errorf("%s link with %q: %+v", link.name, settings, c)
			}
		}
	}
}

// The log takes at most 5% more time and bytes than with etcd's Raft, if that sends messages of similar size. With its
// default of one large message, etcd's Raft is usually faster, but its follower times out on slow links. Ours must not.
func TestLogTransfer(t *testing.T) {
	for _, link := range links {
		for readers, lines := range []string{"", reader} {
			ours := measureCatchUp(t, nil, fromLog+lines, link.settings, 1)
			theirs := measureCatchUp(t, Options{}.Restore, fromLog+lines+smallMessages, link.settings, 1)
			if ours.time > theirs.time*105/100 || ours.bytes > theirs.bytes*105/100 || ours.timeouts > 0 {
				t.Errorf("%s link, %d readers: %+v, but etcd's Raft needs %+v", link.name, readers, ours, theirs)
			}
		}
	}
}
