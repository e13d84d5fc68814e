package histories

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/terminal"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/text/escape"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/report"
)

// fileResult is the verdict on one history.
type fileResult struct {
	// name is the argument that names the history.
	name   string
	result linearize.Result
	// summary is a sentence about the history that begins with its name.
	summary string
	// reportErr says why the HTML report couldn't be written.
	reportErr error
}

// result returns the verdict on the whole history. It fails if it violates any guarantee, and passes only if it could
// have failed.
func (f *findings) result() linearize.Result {
	switch {
	case linearize.FirstViolated(f.explanation.Guarantees) != nil:
		return linearize.Violation
	case f.ambiguity != "", f.verdict.Result == linearize.Linearizable && (f.verdict.Completed == 0 || f.doubt != ""):
		return linearize.Undecided
	}
	return f.verdict.Result
}

// explain returns the explanation that the text, the JSON and the report show.
func (f *findings) explain() linearize.Explanation {
	e := f.explanation
	e.Result = f.result().String()
	e.Model, e.GuessReason = f.model, f.guessReason
	e.Assumptions = slices.Concat(f.file.Assumptions, e.Assumptions)

	switch {
	case f.result() == f.verdict.Result:
	case f.result() == linearize.Violation:
		e.Reason = linearize.FirstViolated(e.Guarantees).Reason
	case f.verdict.Completed == 0:
		e.Reason = linearize.NothingToCheck
	default:
		e.Reason = cmp.Or(f.ambiguity, f.doubt)
	}

	for _, section := range [][]linearize.CoreOperation{e.Core, e.Timeouts, e.StaleReads} {
		for k := range section {
			section[k].Times = f.file.Period(&f.file.Entries[section[k].Op])
		}
	}
	return e
}

// reportVerdict prints f and sets c.verdict. It also writes the HTML report, if requested.
func (c *fileChecker) reportVerdict(f *findings) {
	if f.result() == linearize.Violation {
		cli.MarkFailed(c.ctx)
	}

	e := f.explain()
	claim := "is " + f.result().Describe()
	if f.result() == linearize.Violation && f.verdict.Result != linearize.Violation {
		claim = e.Headline()
	}

	extent := e.Coverage().Checked()
	if f.verdict.Algorithm == linearize.Porcupine {
		extent += ", by porcupine"
	}
	summary := fmt.Sprintf("%s %s (%s)", cli.DisplayName(c.name), claim, extent)
	c.verdict = fileResult{name: c.name, result: f.result(), summary: summary}

	c.progress.Clear()
	if c.flags.json {
		c.printJSON(&e)
	} else {
		c.printText(&e)
	}
	if c.flags.report != "" {
		c.verdict.reportErr = cli.Failure(c.writeReport(f, e))
	}
}

// printJSON writes e as one line of JSON.
func (c *fileChecker) printJSON(e *linearize.Explanation) {
	encoder := json.NewEncoder(c.data)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(struct { // Flush returns the error
		File string `json:"file"`
		*linearize.Explanation
	}{cli.DisplayName(c.name), e})
}

// printText prints all that e has to say, except for the verdict itself: first the reason and its evidence, and then
// how the history was checked.
func (c *fileChecker) printText(e *linearize.Explanation) {
	out := c.out
	if e.Reason != "" {
		out.Text(escape.Line(terminal.ShortenValues(e.Reason)) + ".") // a line break in a value could fake a verdict
	}
	for _, section := range e.Sections() {
		out.Break()
		out.Text(section.Heading + ":")
		printOperations(out, section.Operations)
	}
	if e.Reason != "" {
		out.Break()
	}

	for _, note := range e.Notes() {
		out.Text(escape.Line(note))
	}
	if c.flags.verbose {
		out.Text(e.FormatMethod())
	}
	for _, p := range e.Guarantees {
		switch {
		case p.Result == linearize.NotChecked: // gets no line
		case p.Result == linearize.Violated && p.Reason != e.Reason:
			out.Check(p.Result, escape.Line(terminal.ShortenValues(p.String())))
		default: // the guarantee holds, or its reason was printed as e.Reason
			out.Check(p.Result, p.Name.Describe())
		}
	}
}

// printOperations prints a table of operations, with the numbers by which a reason refers to them.
func printOperations(out *terminal.Printer, ops []linearize.CoreOperation) {
	rows := lists.Map(ops, func(op linearize.CoreOperation) []string {
		return []string{strconv.Itoa(op.Op), op.Client, op.Period(), terminal.Shorten(op.Description)}
	})
	out.Table([]string{"operation", "client", "time", "request and response"}, rows)
}

// writeReport writes the HTML report of a verdict to the file named by --report.
func (c *fileChecker) writeReport(f *findings, e linearize.Explanation) (err error) {
	var html bytes.Buffer
	if f.porcupine != nil {
		err = f.drawWithPorcupine(&html, e)
	} else {
		p := &report.Picture{Bands: f.file.Bands}
		for i := range f.file.Entries {
			p.Bars = append(p.Bars, f.showOperation(i))
		}
		err = report.HTML(&html, cli.DisplayName(c.name), e, p)
	}

	if err != nil {
		return err
	}
	return cli.WriteFile(c.flags.report, html.Bytes(), 0o666)
}

// checkResults has the mark of each verdict in a list of histories.
var checkResults = [...]linearize.PropertyResult{
	linearize.Linearizable: linearize.Holds,
	linearize.Violation:    linearize.Violated,
	linearize.Undecided:    linearize.NotChecked,
}

// conclude prints the result of the command, which is that of the first history with the worst verdict. options are the
// flags that affect a verdict.
func conclude(out *terminal.Printer, verdicts []fileResult, flags *checkFlags, options []string) error {
	withResult := func(result linearize.Result) []fileResult {
		return lists.Filter(verdicts, func(v fileResult) bool { return v.result == result })
	}
	worst := withResult(linearize.Violation)
	status := cli.ErrCheckFailed
	if len(worst) == 0 {
		worst = withResult(linearize.Undecided)
		status = cli.ErrUndecided
	}
	if len(worst) == 0 {
		worst = verdicts
		status = nil
	}

	first := worst[0]
	text := first.summary
	switch {
	case len(verdicts) > 1 && status == nil:
		text = fmt.Sprintf("all %d histories are linearizable", len(verdicts))
	case len(worst) > 1:
		text += fmt.Sprintf(", like %d more of the %d histories", len(worst)-1, len(verdicts))
	}

	switch {
	case first.reportErr != nil:
		_ = out.Conclude(status, text) // the error of the report takes its place
		return first.reportErr
	case flags.report != "":
		return out.Conclude(status, text, terminal.Step{Purpose: "HTML report", Command: flags.report})
	case status == nil:
		return out.Conclude(nil, text)
	}
	purpose := "For a diagram" + english.Plural(len(worst), "", " of the first")
	args := slices.Concat([]string{first.name}, options, []string{"--report", "history.html"})
	return out.Conclude(status, text, terminal.OnInput(purpose, "check", args...))
}
