package etcdtest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// story keeps the last events that are worth telling, up to the moment at which the test fails.
type story struct {
	failed func() bool

	mu     sync.Mutex
	events []trace.Event
	over   bool
}

const storyLines = 5

func (s *story) see(e *trace.Event) {
	if _, worth := e.Sentence(); !worth || s.failed() {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.over {
		return
	}
	if len(s.events) == storyLines {
		s.events = slices.Delete(s.events, 0, 1)
	}
	s.events = append(s.events, *e)
}

// end keeps what comes later out of the story: the test is going to fail.
func (s *story) end() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.over = true
}

func (s *story) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var text strings.Builder
	for i := range s.events {
		line, _ := scenario.FormatEvent(&s.events[i])
		text.WriteString(line + "\n")
	}
	return text.String()
}

// Scenario returns what has happened in the cluster so far as a scenario, which makes the same run without the program. It
// can be run by `castaway run` and opened in the playground. The error says why there are no words for the run.
func (c *Cluster) Scenario() (text string, err error) {
	c.cluster.Look(func(w *raftsim.World) { text, err = simserver.Scenario(w) })
	return text, err
}

// report explains a failed test.
func (c *Cluster) report() {
	text := "What happened in the cluster before that:\n" + c.story.String()
	if saved, err := c.Scenario(); err != nil {
		text += fmt.Sprintf("The run can't be saved: %v\n", err)
	} else {
		text += "To see it: castaway play " + seedtest.SaveReport(c.t, ".scenario", []byte(saved)) + "\n"
	}
	text += "To repeat it: " + cmp.Or(c.repeatCommand, seedtest.Command(c.t.Name()))
	if few := c.shrink(); few != "" {
		text += "\n" + few
	}
	c.t.Log(text)
}
