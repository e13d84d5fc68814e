package histories

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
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
	// doubt says why a linearization doesn't count as a pass, if so.
	doubt string
	// ambiguity says which flag must settle the verdict, be it a pass or a violation, if one must.
	ambiguity string
	// porcupine is set if it has reached the verdict on its own, and can draw the history.
	porcupine *crosscheck.Checker
	// isShortcut is set if only a pass will be reported.
	isShortcut bool
}

// checkHistory checks file. If the order of its lines passes, that spares it the search among equal times.
func (c *fileChecker) checkHistory(file history.File) (*findings, error) {
	if file.ByLines != nil && !hasStoppedClock(file.Entries) {
		f := &findings{file: file.ByLines, isShortcut: true}
		if c.checkEntries(f) == nil && f.result() == linearize.Linearizable {
			return f, nil
		}
	}

	f := &findings{file: &file}
	return f, c.checkEntries(f)
}

// checkEntries fills in f, which has only its file.
func (c *fileChecker) checkEntries(f *findings) error {
	if err := f.chooseModel(c.flags.model); err != nil {
		return err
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

	if hasStoppedClock(f.file.Entries) {
		f.doubt = "all timestamps are equal, so even a stale read would pass: " +
			"take them from a finer clock or from a counter that all clients share"
	}
	return err
}

// hasStoppedClock reports whether entries come from several clients, but all answered ones have the same times.
func hasStoppedClock(entries []history.Entry) bool {
	var first *history.Entry
	hasSeveralClients := false
	for i := range entries {
		e := &entries[i]
		hasSeveralClients = hasSeveralClients || e.Client != entries[0].Client
		if e.Outcome != linearize.Completed {
			continue
		}

		first = cmp.Or(first, e)
		if e.Call != first.Call || e.Return != first.Call {
			return false
		}
	}
	return hasSeveralClients && first != nil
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
	modelOptions := model.Options{Initial: c.initial, Guessed: f.guessReason != ""}
	if c.flags.types == strictReading {
		f.file.Entries, modelOptions.Initial, _ = m.DistinguishTypes(f.file.Entries, c.initial)
	}
	if c.flags.results == strictReading {
		m, f.file.Entries, _ = m.ReadStrictly(f.file.Entries)
	}
	p, err := m.Prepare(f.file.Entries, modelOptions)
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
	}

	f.doubt = p.Unconstrained()
	f.ambiguity = c.findAmbiguity(f, m, modelOptions.Initial)
	if c.flags.checker != porcupineChecker {
		if !c.acceptVerdict(f) {
			return nil
		}
		f.explanation = linearize.NewExplanation(f.verdict, p.Core(f.verdict, options), f.showOperation)
	}

	f.explanation.Hints = append(f.explanation.Hints, p.Hints(f.verdict, options)...)
	f.explanation.Assumptions = p.Assumptions(f.verdict)
	return f.verdict.Err
}

// findAmbiguity returns a sentence that asks for a flag if the verdict on f changes in a reading that no flag has ruled
// out. Otherwise, it returns "".
func (c *fileChecker) findAmbiguity(f *findings, m model.Named, initial model.Initial) string {
	entries, options := f.file.Entries, c.options(f.file)
	recheck := func(flag, meaning string) string {
		if meaning == "" || f.result() == linearize.Undecided {
			return ""
		}

		// The model may refuse a value in this reading, such as a string for a counter.
		result, description := linearize.Violation, "invalid"
		if p, err := m.Prepare(entries, model.Options{Initial: initial}); err == nil {
			result = crosscheck.Fallback(p.Check(options), p.Porcupine, options).Result
			description = result.Describe()
		}
		if result == f.verdict.Result {
			return ""
		}
		return fmt.Sprintf("the history is %s if %s: use %s strict if so, and otherwise %[3]s loose",
			description, meaning, flag)
	}

	// Strict results only add conditions, so a violation doesn't depend on them. A pass must survive them together
	// with strict types.
	var meaning, ambiguity string
	if c.flags.results == "" && f.verdict.Result == linearize.Linearizable {
		m, entries, meaning = m.ReadStrictly(entries)
		ambiguity = recheck("--results", meaning)
	}
	if c.flags.types == "" && ambiguity == "" {
		entries, initial, meaning = m.DistinguishTypes(entries, initial)
		ambiguity = recheck("--types", meaning)
	}
	return ambiguity
}

// acceptVerdict reports whether f's verdict will be shown. It's called before the explanation, which can take a while.
func (c *fileChecker) acceptVerdict(f *findings) bool {
	if !f.isShortcut && f.result() == linearize.Violation {
		cli.MarkFailed(c.ctx)
	}
	return !f.isShortcut || f.verdict.Result == linearize.Linearizable
}

// showOperation prepares operation i for display.
func (f *findings) showOperation(i int) linearize.CoreOperation {
	e := &f.file.Entries[i]
	return linearize.CoreOperation{
		Op: i, Client: e.Name, Call: e.Call, Return: e.Return, Outcome: e.Outcome, Description: f.describe(i),
		Times: f.file.Period(e),
	}
}
