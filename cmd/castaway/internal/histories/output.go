package histories

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/report"
)

// reportVerdict prints v, as e explains it, and writes the HTML report, if requested: with render or, if that is nil,
// with a timeline. It returns nil, cli.ErrCheckFailed or cli.ErrUndecided according to the verdict.
func (c *fileChecker) reportVerdict(v linearize.Verdict, e linearize.Explanation, render func(io.Writer) error) error {
	if v.Result == linearize.Linearizable && v.Completed == 0 {
		v.Result = linearize.Undecided
		e.Result, e.Reason = v.Result.String(), "no operation had a response that can be checked"
	}
	if p := linearize.FirstViolated(e.Guarantees); p != nil && v.Result != linearize.Violation {
		v.Result = linearize.Violation
		e.Result, e.Reason = v.Result.String(), p.Reason
	}
	e.Model, e.GuessReason = c.model, c.guessReason

	c.progress.Clear()
	if err := c.print(&e); err != nil {
		return err
	}
	if c.flags.report != "" {
		if err := c.writeReport(e, render); err != nil {
			return cli.Failure(err)
		}
	}

	switch v.Result {
	case linearize.Violation:
		return cli.ErrCheckFailed
	case linearize.Linearizable:
		return nil
	default:
		return cli.ErrUndecided
	}
}

// print writes the verdict e to the standard output, as text or with --json as JSON.
func (c *fileChecker) print(e *linearize.Explanation) error {
	if c.flags.json {
		encoder := json.NewEncoder(c.out)
		encoder.SetEscapeHTML(false)
		return encoder.Encode(struct {
			File string `json:"file"`
			*linearize.Explanation
		}{cli.DisplayName(c.name), e})
	}

	if c.multipleFiles {
		fmt.Fprintf(c.out, "%s: ", c.name) //nolint:errcheck // Flush returns the error
	}
	fmt.Fprintln(c.out, e) //nolint:errcheck // Flush returns the error
	return nil
}

// writeReport writes the HTML report of a verdict to the file named by --report.
func (c *fileChecker) writeReport(e linearize.Explanation, render func(io.Writer) error) error {
	if render == nil {
		p := &report.Picture{Bands: c.file.Bands}
		for i := range c.file.Entries {
			p.Bars = append(p.Bars, c.showOperation(i))
		}
		render = func(w io.Writer) error { return report.HTML(w, cli.DisplayName(c.name), e, p) }
	}

	var html bytes.Buffer
	if err := render(&html); err != nil {
		return err
	}
	return cli.WriteFile(c.flags.report, html.Bytes(), 0o666)
}
