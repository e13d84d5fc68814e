// Package picture writes porcupine's own visualization of a history. It's separate from package crosscheck so that the
// WebAssembly engines, which check histories but don't draw them this way, stay small.
//
// This package is not a supported API, and may change in any release.
package picture

import (
	"bytes"
	"html"
	"maps"
	"math"
	"slices"
	"sync"

	"github.com/anishathalye/porcupine"

	"github.com/castaway-kv/castaway/linearize/crosscheck"
)

// Draw returns an HTML page about the last check that c has made, or nil if the history was empty or too hard for
// porcupine. nameClient returns the name of the client of an operation.
//
// Draw repeats the search to collect partial linearizations, and needs no timeout because the first one terminated.
func Draw(c *crosscheck.Checker, nameClient func(op int) string) ([]byte, error) {
	model, partitions := c.Decided()
	if len(partitions) == 0 {
		return nil, nil
	}

	assignRows(partitions)
	for _, ops := range partitions {
		for i := range ops {
			// An operation's Input is its index in the history.
			ops[i].Metadata = html.EscapeString("client " + nameClient(ops[i].Input.(int)))
		}
	}

	m := withStepLock(model)
	m.Partition = func([]porcupine.Operation) [][]porcupine.Operation { return partitions }
	// porcupine's visualization inserts states and metadata as raw HTML, so they must be escaped here.
	m.DescribeState = func(state any) string { return html.EscapeString(model.DescribeState(state)) }

	_, info := porcupine.CheckOperationsVerbose(m, slices.Concat(partitions...), 0)
	var page bytes.Buffer
	err := porcupine.Visualize(m, info, &page)
	return page.Bytes(), err
}

// assignRows renumbers ClientId consecutively from 0, because porcupine's visualization uses it as the row number. An
// operation that never returned gets its own row, so that it does not overlap its client's later operations.
func assignRows(partitions [][]porcupine.Operation) {
	byClient := map[int][]*porcupine.Operation{}
	var open [][]*porcupine.Operation
	for _, ops := range partitions {
		for i := range ops {
			if op := &ops[i]; op.Return == math.MaxInt64 {
				open = append(open, []*porcupine.Operation{op})
			} else {
				byClient[op.ClientId] = append(byClient[op.ClientId], op)
			}
		}
	}

	var rows [][]*porcupine.Operation
	for _, client := range slices.Sorted(maps.Keys(byClient)) {
		rows = append(rows, byClient[client])
	}
	for row, ops := range append(rows, open...) {
		for _, op := range ops {
			op.ClientId = row
		}
	}
}

// withStepLock returns the model with a lock around Step, because porcupine checks partitions in parallel.
func withStepLock(model porcupine.Model) porcupine.Model {
	var mu sync.Mutex
	step := model.Step
	model.Step = func(state, input, output any) (bool, any) {
		mu.Lock()
		defer mu.Unlock()
		return step(state, input, output)
	}
	return model
}
