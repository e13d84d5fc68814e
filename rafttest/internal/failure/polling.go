package failure

import (
	"slices"
	"strings"
	"sync"

	"github.com/castaway-kv/castaway/rafttest/internal/locks"
)

// Polling is the set of the loops that have polled without waiting. It is safe for concurrent use.
type Polling struct{ stacks sync.Map }

// Add adds a loop, and reports whether it is new.
func (p *Polling) Add(at locks.Stack) bool {
	_, isKnown := p.stacks.LoadOrStore(at, nil)
	return !isKnown
}

// Lines returns where the loops are, sorted.
func (p *Polling) Lines() (lines []string) {
	for at := range p.stacks.Range {
		lines = append(lines, strings.Join(Lines(at.(locks.Stack)), " ← "))
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}
