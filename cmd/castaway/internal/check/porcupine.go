package check

import (
	"html"
	"io"
	"maps"
	"math"
	"slices"
	"sync"

	"github.com/anishathalye/porcupine"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
)

// The values of --checker.
const (
	castawayChecker  = "castaway"
	porcupineChecker = "porcupine"
)

// checkWithPorcupine prints the verdict of porcupine alone. describe formats an operation.
func (c *fileChecker) checkWithPorcupine(checker *crosscheck.Checker, describe func(int) string) error {
	v := checker.Check(c.options())
	if v.Err != nil {
		return cli.FileError(c.name, v.Err)
	}
	e := &reportData{
		Explanation: linearize.NewExplanation(v, linearize.Contradiction{}, nil),
		clientName:  c.clientName,
		bars:        c.timelineBars(describe),
	}
	if model, partitions := checker.Decided(); len(partitions) > 0 {
		e.visualize = func(w io.Writer) error { return c.visualize(w, model, partitions) }
	} else if c.flags.report != "" {
		e.Hints = append(e.Hints, "porcupine's visualization needs a verdict, so the report shows only the history")
	}
	if v.Result == linearize.Undecided {
		e.Hints = append(e.Hints, "use more --steps or time, a shorter history, or --checker "+castawayChecker)
	}
	return c.reportVerdict(v, e)
}

// visualize writes porcupine's own page. It repeats the search, which is known to end, this time
// recording the partial linearizations.
func (c *fileChecker) visualize(w io.Writer, model porcupine.Model, partitions [][]porcupine.Operation) error {
	assignRows(partitions)
	for _, ops := range partitions {
		for i := range ops {
			ops[i].Metadata = html.EscapeString("client " + c.clientName(ops[i].Input.(int)))
		}
	}
	m := withStepLock(model)
	m.Partition = func([]porcupine.Operation) [][]porcupine.Operation { return partitions }
	// The page inserts states and metadata as HTML, and operations as text.
	m.DescribeState = func(state any) string { return html.EscapeString(model.DescribeState(state)) }
	_, info := porcupine.CheckOperationsVerbose(m, slices.Concat(partitions...), 0)
	return porcupine.Visualize(m, info, w)
}

// assignRows numbers the clients from 0, as the page requires. An operation that never returns gets
// a row of its own, because its client may have continued.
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
