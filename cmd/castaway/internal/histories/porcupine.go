package histories

import (
	"bytes"
	"io"

	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/linearize/crosscheck/picture"
	"github.com/castaway-kv/castaway/linearize/model"
)

// The values of --checker.
const (
	castawayChecker  = "castaway"
	porcupineChecker = "porcupine"
)

// checkWithPorcupine checks the history with porcupine only. p, unless it is nil, may put a violation into plain words.
func (c *fileChecker) checkWithPorcupine(f *findings, checker *crosscheck.Checker, p model.Prepared) {
	options := c.options(f.file)
	f.verdict = checker.Check(options)

	var contradiction linearize.Contradiction
	if p != nil {
		contradiction.Reason = p.Core(f.verdict, options).Reason
	}

	e := linearize.NewExplanation(f.verdict, contradiction, nil)
	if _, partitions := checker.Decided(); len(partitions) > 0 {
		f.porcupine = checker
	} else if c.flags.report != "" {
		e.Hints = append(e.Hints, "porcupine's visualization needs a verdict, so the report shows only the history")
	}
	if f.verdict.Result == linearize.Undecided {
		e.Hints = append(e.Hints, "use more --steps or time, a shorter history, or --checker "+castawayChecker)
	}
	f.explanation = e
}

// drawWithPorcupine writes porcupine's visualization, followed by the verdict and the notes of e.
func (f *findings) drawWithPorcupine(w io.Writer, e linearize.Explanation) error {
	page, err := picture.Draw(f.porcupine, func(op int) string { return f.file.Entries[op].Name })
	if err != nil {
		return err
	}

	notes := markup.Sprintf("<p><strong>%s</strong> %s</p>\n", e.Headline(), e.Reason)
	for _, note := range e.Notes() {
		notes.Printf("<p>%s</p>\n", note)
	}
	// The history's own text comes earlier, and could contain this tag too.
	end := max(0, bytes.LastIndex(page, []byte("</body>")))
	_, err = io.WriteString(w, string(page[:end])+notes.String()+string(page[end:]))
	return err
}

// DrawWithPorcupine returns porcupine's HTML visualization of a history of etcd requests. That is nil if the history is
// empty, or too hard for porcupine. nameClient returns the name of the client of an operation.
func DrawWithPorcupine(h linearize.History, nameClient func(op int) string) ([]byte, error) {
	checker := crosscheck.ForStore(h)
	checker.Check(linearize.Options{})
	return picture.Draw(checker, nameClient)
}
