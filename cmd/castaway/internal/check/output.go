package check

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"strconv"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/report"
)

// explained is a verdict with the data for a report.
type explained struct {
	linearize.Explanation
	// client returns the name of an operation's client, or "" if the operation is no longer in memory.
	client func(op int) string
	// bars returns the operations that are still in memory.
	bars func() []report.Bar
	// visualize, if not nil, writes the report.
	visualize func(io.Writer) error
}

// verdict prints a verdict and returns the error for the exit status. If e is nil, no
// operations are in memory.
func (c *checking) verdict(v linearize.Verdict, e *explained) error {
	c.progress.Clear()
	if e == nil {
		e = &explained{
			Explanation: linearize.NewExplanation(v, linearize.Contradiction{}, nil),
			client:      func(int) string { return "" },
			bars:        func() []report.Bar { return nil },
		}
	}
	if v.Result == linearize.Linearizable && v.Answered == 0 {
		v.Result = linearize.Undecided
		e.Result, e.Reason = v.Result.String(), "no operation had an answer that can be judged"
	}
	if p := linearize.FirstViolated(e.Guarantees); p != nil && v.Result != linearize.Violation {
		v.Result = linearize.Violation
		e.Result, e.Reason = v.Result.String(), p.Reason
	}
	e.Model, e.GuessReason = c.model, c.guessed
	e.Reason = named(e.Reason, e.client)
	if err := c.print(&e.Explanation); err != nil {
		return err
	}
	if c.flags.report != "" {
		if err := c.writeReport(e); err != nil {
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

func (c *checking) print(e *linearize.Explanation) error {
	if c.flags.json {
		encoder := json.NewEncoder(c.out)
		encoder.SetEscapeHTML(false)
		return encoder.Encode(struct {
			File string `json:"file"`
			*linearize.Explanation
		}{cli.DisplayName(c.name), e})
	}
	if c.many {
		fmt.Fprintf(c.out, "%s: ", c.name) //nolint:errcheck // buffered; Flush returns the error
	}
	fmt.Fprintln(c.out, e) //nolint:errcheck // buffered; Flush returns the error
	return nil
}

// numbered matches the way in which a judge refers to an operation and its client's number.
var numbered = regexp.MustCompile(`operation (\d+) \(client -?\d+:`)

// named replaces the numbers of clients in a reason by their names.
func named(reason string, client func(op int) string) string {
	return numbered.ReplaceAllStringFunc(reason, func(words string) string {
		number, _ := strconv.Atoi(numbered.FindStringSubmatch(words)[1])
		if name := client(number); name != "" {
			return fmt.Sprintf("operation %d (client %s:", number, name)
		}
		return words
	})
}

// writeReport writes the HTML page.
func (c *checking) writeReport(e *explained) error {
	var html bytes.Buffer
	if err := c.renderReport(&html, e); err != nil {
		return err
	}
	return cli.WriteFile(c.flags.report, html.Bytes(), 0o666)
}

func (c *checking) renderReport(out io.Writer, e *explained) error {
	if e.visualize != nil {
		return e.visualize(out)
	}
	p := &report.Picture{Bars: e.bars(), Bands: c.reader.Bands(), Order: e.Order}
	for _, w := range e.Core {
		p.Core = append(p.Core, w.Op)
	}
	return report.HTML(out, cli.DisplayName(c.name), e.Explanation, p)
}
