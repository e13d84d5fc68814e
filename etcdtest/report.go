package etcdtest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// traceTail keeps the last few cluster events, such as elections, crashes and responses, for a failed test's log.
type traceTail struct {
	testFailed func() bool

	mu     sync.Mutex
	events []trace.Event
	frozen bool
}

// maxTailEvents is how many of the cluster's last events are printed when a test fails.
const maxTailEvents = 5

// observe adds e to the recent events, unless the test has failed or e is routine, like a message or disk write.
func (s *traceTail) observe(e *trace.Event) {
	if _, significant := e.Sentence(); !significant || s.testFailed() {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.frozen {
		return
	}
	if len(s.events) == maxTailEvents {
		s.events = slices.Delete(s.events, 0, 1)
	}
	s.events = append(s.events, *e)
}

// freeze stops recording, so that s keeps the events that led up to a test failure.
func (s *traceTail) freeze() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.frozen = true
}

// String formats the most recent cluster events, one per line.
func (s *traceTail) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var text strings.Builder
	for i := range s.events {
		line, _ := scenario.FormatEvent(&s.events[i])
		text.WriteString(line + "\n")
	}
	return text.String()
}

// Scenario returns a scenario that repeats the run so far without the program, for castaway run or the playground. It
// returns an error if the scenario language can't express part of the run.
func (c *Cluster) Scenario() (string, error) {
	var text strings.Builder
	err := c.sim.WriteScenario(&text)
	return text.String(), err
}

// reportFailure logs the last events of a failed test, the command that reruns it, and a minimal set of faults that
// reproduces it.
func (c *Cluster) reportFailure() {
	text := "The last events in the cluster:\n" + c.traceTail.String()
	if saved, err := c.Scenario(); err != nil {
		text += fmt.Sprintf("The run can't be saved: %v\n", err)
	} else {
		text += "To see it: castaway play " + seedtest.SaveReport(c.t, ".scenario", []byte(saved)) + "\n"
	}
	text += "To repeat it: " + cmp.Or(c.repeatCommand, seedtest.Command(c.t.Name()))
	if shrunk := c.shrink(); shrunk != "" {
		text += "\n" + shrunk
	}
	c.t.Log(text)
}
