package session

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

func TestDelays(t *testing.T) {
	const write, read = "Ann type put a 1", "Bob type get a"
	for _, c := range []struct {
		moves    []string
		duration string
		// cause is the end of the explanation, or "" if there is none.
		cause string
	}{
		{[]string{write}, "21 ms", ""},
		{[]string{"Bob type put a 1"}, "31 ms", ""},
		{[]string{"Ann type put a 1; get a"}, "2 × 20 ms to 21 ms", ""},
		{[]string{"disk S1 slow 200", write}, "21 ms", ""},
		{[]string{"disk S2 slow 200", "disk S3 slow 200", write}, "21 ms", ""},
		{[]string{"disk S2 slow 200", "disk S3 slow 200", "disk S4 slow 200", write}, "222 ms", "202 ms waiting for S2’s fsync."},
		{[]string{"disk S2 slow 200", "disk S3 slow 200", "disk S4 slow 100", write}, "121 ms", "101 ms waiting for S4’s fsync."},
		{[]string{"disk S2 slow 200", "disk S3 slow 200", "disk S4 slow 200", read}, "30 ms", ""},
		{[]string{"link latency 30ms", write}, "71 ms", "70 ms waiting for the network (4 messages in a row)."},
		{[]string{"link latency 30ms", read}, "130 ms", "130 ms waiting for the network (6 messages in a row)."},
		{[]string{"crash S3 S4 S5", write, "wait 1s", "restart S3"}, "", "for a leader with a quorum."},
		{[]string{"isolate S3", read, "wait 1s", "heal"}, "", "for S3 to be reconnected."},
		{[]string{"pause S3", read, "wait 1s", "resume S3"}, "", "for S3 to resume."},
		{[]string{"when op-arrived pause client Ann 1s", write}, "1.01 s", "for Ann to wake up."},
		{[]string{"when op-invoked by Ann drop request of Ann", write, "wait 5s"}, "5 s", ""},
		{[]string{"on etcd", "disk S2 slow 100", "disk S3 slow 100", "disk S4 slow 100", write}, "", "for S2’s fsync."},
		{[]string{"on etcd", "disk S2 slow 200", "disk S3 slow 200", "disk S4 slow 200", write}, "", "with a quorum."},
		{[]string{"Ann type for i in 1 2 3; do put a $i; sleep 1; done", "wait 5s"}, "3 × 21 ms", ""},
		{[]string{"on etcd", "disk S3 slow 100", "Bob type put a 1; put a 2"}, "", "for S3’s fsync."},
	} {
		withLab(t, func(l *lab) {
			l.make(c.moves...)
			var step protocol.Step
			for _, s := range l.Story {
				if s.Duration != "" {
					step = s
				}
			}

			hasDuration := step.Duration == c.duration || (c.duration == "" && step.Duration != "")
			hasCause := strings.HasSuffix(step.Delay, c.cause) && (step.Delay != "") == (c.cause != "")
			if !hasDuration || !hasCause {
				l.Errorf("after %q, want the duration %q and the cause %q in\n%s",
					c.moves, c.duration, c.cause, l.transcript())
			}
		})
	}
}

// The requests of a loop stay with its step, whatever happens meanwhile.
func TestDurationsOfALoop(t *testing.T) {
	withLab(t, func(l *lab) {
		l.must(commandOf("Ann type for i in 1 2 3 4; do put a $i; sleep 1; done &"))
		l.goTo(second + second/2)
		l.make("Ann type get z", "link latency 30ms", "wait 5s")
		l.checkSays("Ann runs a loop (4 × 21 ms to 71 ms)", "The slowest request took 71 ms", "Ann reads z (20 ms)")
	})
}

// A leader that is blocked by its slow disk must not be said to commit without waiting for that disk.
func TestSlowLeader(t *testing.T) {
	const sentence = "S1 is still saving its own"
	for setting, isSaid := range map[string]bool{"off etcd": true, "on etcd": false} {
		withLab(t, func(l *lab) {
			l.do(protocol.CmdExample, "3")
			l.make(setting, "disk S1 slow 100", "Ann type put a 1")
			if story := l.transcript(); strings.Contains(story, sentence) != isSaid {
				l.Errorf("after %q, the story is:\n%s", setting, story)
			}
		})
	}
}

// A pause is blamed only for the time after the message has arrived.
func TestDelayOfAPauseOnASlowLink(t *testing.T) {
	withLab(t, func(l *lab) {
		l.openAt(1500, "at 1s link S1 > S2 S3 latency 100ms", "at 1.11s pause S2 S3", "at 1.11s client Ann@S1 put a 1",
			"at 1.22s resume S2 S3")
		l.checkSays("for the network")
	})
}

// The wait for a leader ends with the win, not with the timeout that starts the election.
func TestDelayIncludesTheElection(t *testing.T) {
	withLab(t, func(l *lab) {
		l.openAt(1500, "at 1s crash S1", "at 1.01s client Ann@S2 put a 1", "at 1.05s timeout S3")
		l.checkSays("including 52 ms waiting for a leader with a quorum") // from 1.01 s until S3 wins at 1.062 s
	})
}

// formatStrip lists the tenures and the requests of the strip, with their times in milliseconds.
func formatStrip(strip *protocol.Strip) (items []string) {
	format := func(s protocol.Span) string {
		return fmt.Sprintf("%d-%d", unit.Time(s.From)/unit.Millisecond, unit.Time(s.To)/unit.Millisecond)
	}
	for _, x := range strip.Tenures {
		if x.Span.To == 0 || x.Span.To > strip.From {
			items = append(items, fmt.Sprintf("S%d %s", x.Leader, format(x.Span)))
		}
	}
	for _, x := range strip.Requests {
		items = append(items, x.Client+" "+format(x.Span))
	}
	return items
}

// The strip keeps the future when the visitor rewinds, and loses it with a move that replaces it.
func TestStrip(t *testing.T) {
	withLab(t, func(l *lab) {
		check := func(want ...string) {
			l.Helper()
			if got := formatStrip(&l.Strip); !reflect.DeepEqual(got, want) {
				l.Errorf("the strip has %q, want %q", got, want)
			}
		}

		l.make("Ann type put a 1", "crash S1", "Bob type get a")
		whole := []string{"S1 23-1032", "S0 1032-1205", "S2 1205-0", "Ann 1010-1031", "Bob 1222-1252"}
		check(whole...)

		l.goTo(int64(1012 * unit.Millisecond))
		check(whole...)
		if l.Story[0].Duration != "" {
			l.Errorf("a request in flight has the duration %s", l.Story[0].Duration)
		}

		l.make("isolate S1")
		check("S1 23-1013", "S0 1013-1152", "S2 1152-0", "Ann 1010-0")
	})
}

func TestDials(t *testing.T) {
	const ms = int64(unit.Millisecond)
	withLab(t, func(l *lab) {
		l.make("disk S2 slow 20", "link S3 | S1 S2 S4 S5 latency 50ms", "off Quorum")
		if s2 := l.Timing.Members[1]; s2.Sync != 20*ms || s2.Latencies[0] != 5*ms || s2.Latencies[2] != 50*ms {
			l.Errorf("the dials show %+v", s2)
		}

		before := l.Hash + l.transcript()
		for _, c := range []struct {
			text                string
			shortest, heartbeat int64
		}{{"1s", 1000 * ms, 100 * ms}, {"30ms", 30 * ms, 10 * ms}} {
			l.do(protocol.CmdSetTimeout, c.text)
			isSet := l.Timing.MinElection == c.shortest && l.Timing.MaxElection == 2*c.shortest
			if !isSet || l.Timing.Heartbeat != c.heartbeat || l.Setup.HasMoves || l.Setup.Rules[1].IsOn {
				l.Errorf("the timeout %s has given\n%s", c.text, l.run.Text())
			}
			if l.Time != second || l.End != second || l.run.World().Leader() == 0 {
				l.Errorf("with the timeout %s, the run is at %d of %d:\n%s", c.text, l.Time, l.End, l.transcript())
			}
			l.do(protocol.CmdUndo, "")
			l.checkRun("Undo", before)
		}

		for _, text := range []string{"", "0s", "1ns", "1s\nbug x", "-1s"} {
			if l.try(protocol.Command{Kind: protocol.CmdSetTimeout, Text: text}).Problem == nil {
				l.Errorf("the timeout %q is accepted", text)
			}
			l.checkRun("an invalid timeout", before)
		}
	})
}

func TestSnapGoesToAStop(t *testing.T) {
	withLab(t, func(l *lab) {
		frames := stopCase{moves: []string{"crash S1"}}.begin(l)
		for i, f := range frames[:len(frames)-1] {
			for _, limit := range []int64{f.Time, frames[i+1].Time - 1} {
				l.must(protocol.Command{Kind: protocol.CmdSnap, Time: limit})
				if l.Time != f.Time {
					l.Errorf("snapping to %d has gone to %d, want %d", limit, l.Time, f.Time)
				}
			}
		}
	})
}
