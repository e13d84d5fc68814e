package session

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

var printedVisit = flag.Int64("visit", -1, "print the story and the trace of the random visit with this seed")

// printVisit prints each step of a random visit with its trace. Use it to check the sentences that no claim covers:
//
//	go test ./wasm/internal/lab/session -run TestRandomVisits -v -visit 7
func printVisit(t *testing.T, seed uint64) {
	withLab(t, func(l *lab) {
		l.visitRandomly(rand.New(rand.NewPCG(seed, 0)))
		l.checkSentences(claimCounts{})
		fmt.Println(l.scenario())

		w, _ := raftsim.New(l.scenario().Config())
		for i, step := range l.Story {
			fmt.Printf("\n%d. %s (at %v)\n", step.Number, step.Title, unit.Time(step.Time))
			for _, note := range step.Notes {
				fmt.Println("   >", note.Text)
			}
			if step.Delay != "" {
				fmt.Println("   >", step.Delay)
			}

			end := l.Time
			if i+1 < len(l.Story) {
				end = min(end, l.Story[i+1].Time-1)
			}
			w.RunUntil(unit.Time(min(end, step.Time-1)))
			printEvents(w, unit.Time(end))
		}
		fmt.Println("\n=", l.Headline.Text)
	})
}

// printEvents advances w to end, and prints the events that can support or refute a sentence.
func printEvents(w *raftsim.World, end unit.Time) {
	const maxEvents = 150
	count := 0
	for w.HasStepBy(end) {
		w.Step()
		for _, e := range w.Events() {
			if isBackground(&e) {
				continue
			}
			if count++; count <= maxEvents || e.Kind == trace.RoleChanged {
				fmt.Printf("     %12v  %s\n", e.Time, e.Describe())
			}
		}
	}
	if count > maxEvents {
		fmt.Printf("     (of %d events, only the first %d and the changes of role are shown)\n", count, maxEvents)
	}
}

// isBackground reports whether e is a timer, a disk write, the departure of a message, or part of a heartbeat.
func isBackground(e *trace.Event) bool {
	switch m := e.Message.(type) {
	case *raft.AppendEntries:
		return len(m.Entries) == 0 || e.Kind == trace.MessageSent
	case *raft.AppendEntriesReply:
		return (m.Success && m.Match == m.Prev) || e.Kind == trace.MessageSent
	case *raft.Ping, *raft.PingReply:
		return true
	}
	return e.Kind == trace.TimerFired || e.Kind == trace.DiskWritten || e.Kind == trace.MessageSent
}
