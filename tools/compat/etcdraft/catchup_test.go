package etcdraft

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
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
	{"distant", "latency 30ms..40ms bandwidth 12MiB"},
	{"reordering", "latency 30ms..40ms bandwidth 12MiB reorder 100%"},
	{"unreliable", "latency 30ms..40ms bandwidth 512KiB drop 20% duplicate 10% reorder 100%"},
}

// catchUp is what it took for S3 to apply the log after its restart, or what was spent by the end of the run.
type catchUp struct {
	time unit.Time
	// bytes counts all messages to S3, and timeouts the elections or pre-votes that any member started.
	bytes, timeouts         int
	hasSnapshot, isComplete bool
}

func measureCatchUp(tb testing.TB, core replica.RestoreFunc, settings, link string, seed uint64) (c catchUp) {
	s, err := scenario.Parse(fmt.Sprintf(laggard, settings, link))
	if err != nil {
		tb.Fatal(err)
	}
	config := s.WithSeed(seed).Config()
	config.Core = core
	w, err := raftsim.New(config)
	if err != nil {
		tb.Fatal(err)
	}

	w.RunUntil(restartAt)
	goal := w.Replica(1).Applied()
	for w.Replica(3).Applied() < goal && w.HasStepBy(s.Length()) {
		w.Step()
		for _, e := range w.Events() {
			switch {
			case e.Kind == trace.MessageSent && e.Peer == 3:
				c.bytes += raft.WireSize(e.Message)
			case e.Kind == trace.RoleChanged && e.Role != raft.Follower:
				c.timeouts++
			case e.Kind == trace.SnapshotInstalled:
				c.hasSnapshot = true
			}
		}
	}
	if v := w.Violation(); v != nil {
		tb.Fatal(v)
	}
	c.time, c.isComplete = w.Now()-restartAt, w.Replica(3).Applied() >= goal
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

// A member catches up on every link. If the link keeps all messages in order, nobody times out meanwhile.
func TestCatchUp(t *testing.T) {
	for _, link := range links {
		for _, source := range []string{fromLog, ""} {
			for _, lines := range []string{"", reader, "\nrules paper fast-backtrack"} {
				c := measureCatchUp(t, nil, source+lines, link.settings, 1)
				isOrdered := !strings.Contains(link.settings, "reorder")
				if !c.isComplete || c.hasSnapshot == (source == fromLog) || (isOrdered && c.timeouts > 0) {
					t.Errorf("%s link with %q: %+v", link.name, source+lines, c)
				}
			}
		}
	}
}
