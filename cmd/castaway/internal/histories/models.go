package histories

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/linearize/model"
)

// findings holds everything that checking a history has found. All outputs are derived from it.
type findings struct {
	// file is the history as it was checked, with its keys and drains split.
	file *history.File
	// model names the sequential model, such as a register. guessReason says why it was chosen, if nobody named one.
	model, guessReason string
	// describe formats an operation of file, given its index.
	describe func(int) string

	verdict     linearize.Verdict
	explanation linearize.Explanation
	// unconstrained says why the history can't fail, if so.
	unconstrained string
	// porcupine is set if it has reached the verdict on its own, and can draw the history.
	porcupine *crosscheck.Checker
}

// checkOrders checks file. If its timestamps contradict its lines, both orders must lead to the same verdict, because
// we can't tell which of them the test got right.
func (c *fileChecker) checkOrders(file history.File) (*findings, error) {
	f, err := c.checkEntries(file)
	if err != nil || file.ByLines == nil || c.flags.order == timesOrder {
		return f, err
	}

	advise := func(outcome string) string {
		return fmt.Sprintf("the timestamps contradict the order of the lines, and the history %s: "+
			"use --order %s if all clients shared one clock, or --order %s if they wrote to one file",
			outcome, timesOrder, linesOrder)
	}
	if f.result() == linearize.Undecided {
		f.explanation.Hints = append(f.explanation.Hints, advise("is undecided by the timestamps"))
		return f, nil
	}

	byLines, err := c.checkEntries(*file.ByLines)
	if err != nil || byLines.result() == f.result() {
		return f, nil //nolint:nilerr // lines that make no sense leave only the times
	}
	outcomes := [...]string{
		linearize.Linearizable: "passes", linearize.Violation: "fails", linearize.Undecided: "is undecided",
	}
	advice := advise(outcomes[f.result()] + " by the timestamps but " + outcomes[byLines.result()] + " by the lines")
	if byLines.result() == linearize.Undecided {
		byLines.explanation.Hints = append(byLines.explanation.Hints, advice)
		return byLines, nil
	}
	return nil, &history.Error{Line: file.ConflictLine, Text: advice}
}

// checkEntries checks file in the order that its entries have.
func (c *fileChecker) checkEntries(file history.File) (*findings, error) {
	f := &findings{file: &file}
	if err := f.chooseModel(c.flags.model); err != nil {
		return nil, err
	}

	var err error
	switch {
	case f.model != etcdModel && f.model != valuesModel:
		err = c.checkModel(f)
	case len(c.flags.initial) > 0:
		err = fmt.Errorf("--initial: the model %s always begins with an empty store: omit the flag", f.model)
	default:
		err = c.checkStore(f)
	}

	if hasStoppedClock(file.Entries) {
		f.unconstrained = "all timestamps are equal, so even a stale read would pass: " +
			"take them from a finer clock or from a counter that all clients share"
	}
	return f, err
}

// hasStoppedClock reports whether entries come from several clients but were all called and answered at the same time.
func hasStoppedClock(entries []history.Entry) bool {
	hasSeveralClients := false
	for i := range entries {
		e, first := &entries[i], &entries[0]
		if e.Call != first.Call || (e.Outcome != linearize.Unknown && e.Return != first.Call) {
			return false
		}
		hasSeveralClients = hasSeveralClients || e.Client != first.Client
	}
	return hasSeveralClients
}

// chooseModel selects the model, which is the named one unless name is "", and brings the operations into its form.
func (f *findings) chooseModel(name string) (err error) {
	file := f.file
	var hasKeyedValues bool
	file.Entries, hasKeyedValues = model.SplitKeys(file.Entries)

	f.model = cmp.Or(name, file.Model)
	if f.model == "" {
		if f.model, f.guessReason, err = model.Guess(file.Entries); err != nil {
			return err
		}
	} else if file.Model != "" && f.model != file.Model {
		file.Assumptions.Add("model", 0, "the model is "+f.model+", although the file names "+file.Model)
	}

	if hasKeyedValues {
		file.Assumptions.Add("independent", 0, "each value is a pair [key value], as in Jepsen's independent tests")
		if f.guessReason != "" {
			f.guessReason += ", and its values are pairs [key value]"
		}
	}
	if f.model != "queue" {
		return nil
	}
	if entries, line, ok := model.SplitDrains(file.Entries); ok {
		file.Entries = entries
		file.Assumptions.Add("drain", line, "a drain dequeues one element at a time until the queue is empty")
	}
	return nil
}

// checkModel checks a history of function calls, such as those on a register or a queue.
func (c *fileChecker) checkModel(f *findings) error {
	m, ok := model.Find(f.model)
	if !ok {
		return fmt.Errorf("unknown model %q: use --model with one of %s", f.model, strings.Join(modelNames(), ", "))
	}
	p, err := m.Prepare(f.file.Entries, model.Options{Initial: c.initial, Guessed: f.guessReason != ""})
	if err != nil {
		return err
	}
	if applied := f.file.Applied; len(applied) > 0 {
		return &history.Error{Line: applied[0].Line, Text: fmt.Sprintf(
			"the model %s can't check an applied log, which is for requests to etcd: remove these lines", f.model)}
	}

	f.describe = p.Describe
	options := c.options(f.file)
	if c.flags.checker == porcupineChecker {
		c.checkWithPorcupine(f, p.Porcupine(), p)
	} else {
		f.verdict = crosscheck.Fallback(p.Check(options), p.Porcupine, options)
		f.explanation = linearize.NewExplanation(f.verdict, p.Core(f.verdict, options), f.showOperation)
	}

	f.explanation.Hints = append(f.explanation.Hints, p.Hints(f.verdict, options)...)
	f.explanation.Assumptions = p.Assumptions(f.verdict, options)
	f.unconstrained = p.Unconstrained()
	return f.verdict.Err
}

// showOperation prepares operation i for display.
func (f *findings) showOperation(i int) linearize.CoreOperation {
	e := &f.file.Entries[i]
	return linearize.CoreOperation{
		Op: i, Client: e.Name, Call: e.Call, Return: e.Return, Outcome: e.Outcome, Description: f.describe(i),
		Times: f.file.Period(e),
	}
}
