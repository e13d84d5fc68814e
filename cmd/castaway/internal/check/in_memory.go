package check

import (
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/linearize/guarantee"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/linearize/kvcheck"
	"github.com/castaway-kv/castaway/linearize/model"
	"github.com/castaway-kv/castaway/linearize/report"
)

// checkInMemory checks a history that has been loaded completely into c.entries, and prints the verdict.
func (c *fileChecker) checkInMemory() error {
	p, err := c.prepareModel()
	if err != nil {
		return historyError(c.name, err)
	}
	if p == nil {
		return c.checkStore()
	}
	if c.flags.checker == porcupineChecker {
		return c.checkWithPorcupine(p.Porcupine(), p.Describe)
	}
	v := p.Check(c.options())
	e := linearize.NewExplanation(v, p.Core(v, c.options()), func(i int) linearize.CoreOperation {
		return c.describeOperation(i, p.Describe(i))
	})
	e.Hints = p.Hints(v, c.options())
	return c.reportVerdict(v, &reportData{Explanation: e, clientName: c.clientName, bars: c.timelineBars(p.Describe)})
}

// prepareModel selects the sequential model, such as a register or a queue, and converts c.entries to its operations.
// It returns nil for the etcd models, which have their own checker.
func (c *fileChecker) prepareModel() (model.Prepared, error) {
	c.entries, c.keyedValues = model.SplitKeys(c.entries)
	name, guessReason, err := c.modelName()
	if err != nil {
		return nil, err
	}
	if c.keyedValues && guessReason != "" {
		guessReason += ", and its values are pairs [key value]"
	}
	c.model, c.guessReason = name, guessReason
	if name == etcdModel || name == valuesModel {
		if len(c.flags.initial) > 0 {
			err = fmt.Errorf("--initial: the model %s always begins with an empty store: omit the flag", name)
		}
		return nil, err
	}
	m, ok := model.Find(name)
	if !ok {
		return nil, fmt.Errorf("unknown model %q: use --model with one of %s", name, strings.Join(modelNames(), ", "))
	}
	p, err := m.Prepare(c.entries, model.Options{Initial: c.initial, Guessed: guessReason != ""})
	return p, err
}

// checkStore checks that c.entries, a history of etcd requests, is linearizable, and prints the verdict.
func (c *fileChecker) checkStore() error {
	h := make(linearize.History, len(c.entries))
	for i := range c.entries {
		e := &c.entries[i]
		if e.Request == nil {
			return historyError(c.name, notStoreRequestError(e))
		}
		h[i] = e.Operation
	}
	options, record, err := c.loadAppliedLog(h)
	if err != nil {
		return err
	}
	describe := func(i int) string { return c.entries[i].DescribeCall() + ": " + c.entries[i].DescribeResult() }
	check, newPorcupine := kvcheck.Check, crosscheck.ForStore
	if c.model == valuesModel {
		check, newPorcupine = kvcheck.CheckValues, crosscheck.ForValues
	}
	if c.flags.checker == porcupineChecker {
		return c.checkWithPorcupine(newPorcupine(h), describe)
	}
	v := check(h, options)
	if v.Err != nil {
		return fmt.Errorf("%s: %w", cli.DisplayName(c.name), v.Err)
	}
	e := kvcheck.Explain(h, v, options)
	for i := range e.Core {
		e.Core[i] = c.describeOperation(e.Core[i].Op, e.Core[i].Description)
	}
	if record != nil {
		e.Guarantees = guarantee.Check(record)
	}
	return c.reportVerdict(v, &reportData{Explanation: e, clientName: c.clientName, bars: c.timelineBars(describe)})
}

// notStoreRequestError returns the error for a Jepsen-style operation in a history of etcd requests.
func notStoreRequestError(e *history.Entry) error {
	return &history.Error{Line: e.Line, Text: fmt.Sprintf("%q is not a request to a store: use --model with one of %s",
		e.F, strings.Join(modelNames()[2:], ", "))}
}

// loadAppliedLog reads the history file's optional list of applied Raft entries, which refer to operations in h. It
// returns checker options that include the entries, and the input for guarantee.Check. The latter is nil if the file
// lists no entries.
func (c *fileChecker) loadAppliedLog(h linearize.History) (linearize.Options, *guarantee.Record, error) {
	options := c.options()
	for _, a := range c.reader.Applied() {
		if a.Op >= len(h) || a.Request == nil && a.Op < 0 {
			problem := fmt.Sprintf("an applied record belongs to operation %d, which is not in the history, and has "+
				"no request: add one of them", a.Op)
			return options, nil, historyError(c.name, &history.Error{Line: a.Line, Text: problem})
		}
		if n := len(options.Applied); n > 0 && options.Applied[n-1].Index >= a.Index {
			problem := fmt.Sprintf("the index %d comes after %d: put the applied records in the order of the log",
				a.Index, options.Applied[n-1].Index)
			return options, nil, historyError(c.name, &history.Error{Line: a.Line, Text: problem})
		}
		r := linearize.AppliedEntry{
			Index:    a.Index,
			Revision: a.Revision,
			Op:       a.Op,
			Request:  a.Request,
			Changed:  a.Revision > 0,
		}
		if r.Request == nil {
			r.Request = h[a.Op].Request
		}
		options.Applied = append(options.Applied, r)
	}
	if len(options.Applied) == 0 {
		return options, nil, nil
	}
	return options, &guarantee.Record{History: h, Applied: options.Applied}, nil
}

// clientName returns the name that the history file gives to the client of operation op, or "" if op is not in memory.
func (c *fileChecker) clientName(op int) string {
	if op >= len(c.entries) {
		return ""
	}
	return c.entries[op].Name
}

// timelineBars returns a function that builds the timeline of the HTML report. Operation i becomes a bar labeled
// describe(i).
func (c *fileChecker) timelineBars(describe func(int) string) func() []report.Bar {
	return func() []report.Bar {
		bars := make([]report.Bar, len(c.entries))
		for i := range c.entries {
			e := &c.entries[i]
			bars[i] = report.Bar{
				Op:          i,
				Client:      e.Name,
				Call:        e.Call,
				Return:      e.Return,
				Outcome:     e.Outcome,
				Description: describe(i),
			}
		}
		return bars
	}
}

// describeOperation combines description with the client name and times of operation i, for display in the explanation
// of a violation.
func (c *fileChecker) describeOperation(i int, description string) linearize.CoreOperation {
	e := &c.entries[i]
	op := linearize.CoreOperation{Op: i, Client: e.Name, Call: e.Call, Return: e.Return, Description: description}
	if e.Outcome == linearize.Unknown {
		op.Return = 0
	}
	return op
}
