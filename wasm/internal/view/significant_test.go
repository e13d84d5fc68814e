package view

import "testing"

// While an entry lacks a quorum, only its first acknowledgment slows playback down, not the replies to heartbeats.
func TestRepeatedAcknowledgmentsAreInsignificant(t *testing.T) {
	p := newPlayer(t, `castaway 1
members 5
rules paper
timing election 10s..20s heartbeat 50ms
network latency 5ms
at 0s timeout S1
at 100ms crash S3 S4 S5
at 120ms client you@S1 put x 1
run 1s
`)

	significant, routine := map[int64]bool{}, map[int64]bool{}
	for at := second / 8; at < second/2; at += second / 500 {
		for _, m := range p.seek(at).Messages {
			if m.From == 2 && m.Significant {
				significant[m.ID] = true
			} else if m.From == 2 {
				routine[m.ID] = true
			}
		}
	}
	if len(significant) != 1 || len(routine) < 5 {
		t.Errorf("S2 sent %d significant replies and %d others, want 1 and at least 5", len(significant), len(routine))
	}
}
