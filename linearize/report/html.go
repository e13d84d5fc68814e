package report

import (
	"fmt"
	"io"
	"slices"

	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/linearize"
)

// pageStyle is the CSS that puts the HTML report's timeline diagram in a scrollable box.
const pageStyle = ".picture { overflow-x: auto; border: 1px solid var(--line); border-radius: 6px; }"

// HTML writes a self-contained page with the given title to out. It shows the explanation e and the timeline p, whose
// Order and Core it sets from e, and embeds e as JSON. The page runs no script.
func HTML(out io.Writer, title string, e linearize.Explanation, p *Picture) error {
	p.Order = e.Order
	p.Core = nil
	for _, op := range slices.Concat(e.Core, e.Timeouts) {
		p.Core = append(p.Core, op.Op)
	}

	w := markup.NewPage(title, pageStyle)
	w.Printf("<h1>%s</h1>\n", title)
	w.Verdict(e.Result, e.Headline(), e.Coverage().Checked())
	if e.Reason != "" {
		w.Printf("<p>%s.</p>\n", e.Reason)
	}

	for _, section := range e.Sections() {
		w.Printf("<h2>%s</h2>\n<ul>\n", section.Heading)
		for _, op := range section.Operations {
			w.Printf("<li><code>%s</code></li>\n", op)
		}
		w.Printf("</ul>\n")
	}
	if len(e.Core) > 0 {
		w.Printf("<div class=\"picture\" tabindex=\"0\">\n")
		p.closeUp().draw(w)
		w.Printf("</div>\n")
	}

	for _, note := range e.Notes() {
		w.Printf("<p>%s</p>\n", note)
	}
	for _, property := range e.Guarantees {
		if property.Result != linearize.NotChecked {
			w.Printf("<p><b>Guarantee:</b> %s</p>\n", property.String())
		}
	}
	w.Printf("<p class=\"soft\">%s</p>\n", e.FormatMethod())

	w.Printf("<h2>The history</h2>\n<p class=\"soft\">Each row is a client. Time, counted in events, runs from " +
		"left to right and continues in the rows below. " +
		"Each bar starts with its operation number and is dashed if there was no response. " +
		"A dot marks when the operation takes effect. " +
		"Hover over a bar for its times and its position in the order.</p>\n<div class=\"picture\" tabindex=\"0\">\n")
	p.draw(w)
	w.Printf("</div>\n")

	if err := w.JSON("explanation", e); err != nil {
		return err
	}
	_, err := w.WriteTo(out)
	return err
}

// closeUp returns a copy of p with only the operations that contradict each other (p.Core).
func (p *Picture) closeUp() *Picture {
	core := &Picture{Bands: p.Bands, Core: p.Core}
	for _, b := range p.Bars {
		if slices.Contains(p.Core, b.Op) {
			core.Bars = append(core.Bars, b)
		}
	}
	return core
}

// Model writes an HTML report with the given title to out. v must be the verdict of linearize.CheckModel on m and
// history.
func Model[S, I, O any](
	out io.Writer, title string, m linearize.Model[S, I, O], history []linearize.Event[I, O], v linearize.Verdict,
) error {
	p := &Picture{}
	for i := range history {
		op := &history[i]
		p.Bars = append(p.Bars, Bar{
			Op: i, Client: fmt.Sprint(op.Client), Call: op.Call, Return: op.Return, Outcome: op.Outcome,
			Description: m.DescribeEvent(op),
		})
	}
	return HTML(out, title, linearize.ExplainModel(m, history, v, linearize.Options{}), p)
}
