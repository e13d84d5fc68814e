package report

import (
	"fmt"
	"io"

	"github.com/castaway-kv/castaway/linearize"
)

// Model writes a page about a verdict of linearize.CheckModel. It returns the first error
// of out.
func Model[S, I, O any](out io.Writer, name string, m linearize.Model[S, I, O], history []linearize.Event[I, O], v linearize.Verdict) error {
	e := linearize.ExplainModel(m, history, v, linearize.Options{})
	p := &Picture{Order: v.Order}
	for i := range history {
		op := &history[i]
		p.Bars = append(p.Bars, Bar{Op: i, Client: fmt.Sprint(op.Client), Call: op.Call, Return: op.Return, Outcome: op.Outcome, Words: m.DescribeEvent(op)})
	}
	for _, op := range e.Core {
		p.Core = append(p.Core, op.Op)
	}
	return HTML(out, name, e, p)
}
