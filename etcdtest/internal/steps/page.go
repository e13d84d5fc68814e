package steps

import (
	"cmp"
	_ "embed" // for pageStyle
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/report/figure"
)

//go:embed page.css
var pageStyle string

// HTML returns the report as a page that loads nothing else. run is the scenario that the page links to, or "".
//
// The npm package contains this code, so it avoids html/template, which would keep the linker from removing unused
// methods.
func (r Report) HTML(run string) string {
	w := markup.NewPage(r.Test, figure.HistoryStyle+pageStyle)
	w.Printf("<h1>%s</h1>\n<p>%s</p>\n", r.Test, r.Verdict)
	writeBlock(w, "failure", r.Output)
	r.writeHazard(w)
	writeBlock(w, "faults", r.Faults)
	writeQuotes(w, r.Quotes)
	if url := labURL(run); url != "" {
		w.Printf(`<p><a href="%s">Replay the cluster in the lab</a> (start <code>castaway play</code> first). `+
			"The lab checks the cluster, not your program.</p>\n", url)
	}

	r.writeHistory(w)

	if r.Log != "" {
		w.Printf("<h2>The program's log</h2>\n")
		writeBlock(w, "log", r.Log)
	}
	writeSection(w, "To reproduce", r.Command)
	writeSection(w, "To add a regression test", r.Regression)
	writeSection(w, "To accept it as a known finding", r.Acceptance)
	return w.String()
}

// labURL returns the address at which castaway play shows a run, or "" if there is none, or it is too long for a link.
func labURL(run string) string {
	const lab, maxScenarioBytes = "http://127.0.0.1:8473/lab.html", 1 << 20
	if len(run) > maxScenarioBytes {
		return ""
	}
	s, err := scenario.Parse(run)
	if err != nil {
		return ""
	}

	if url := lab + (&link.Link{Scenario: s}).String(); len(url) <= link.MaxText {
		return url
	}
	return ""
}

// unixLines converts Windows line endings, whose carriage returns would show up as replacement characters.
func unixLines(text string) string { return strings.ReplaceAll(text, "\r\n", "\n") }

func writeBlock(w *markup.Writer, class, text string) {
	if text != "" {
		w.Printf(`<pre class="%s" tabindex="0">%s</pre>`+"\n", class, unixLines(text))
	}
}

func writeSection(w *markup.Writer, heading, text string) {
	if text != "" {
		w.Printf("<h2>%s</h2>\n<pre>%s</pre>\n", heading, text)
	}
}

// writeHazard writes the headline and its steps, each of which links to its place in the history.
func (r Report) writeHazard(w *markup.Writer) {
	if r.Hazard == nil {
		return
	}

	w.Printf(`<section class="hazard"><h2>%s</h2>`+"\n<ol>\n", r.Hazard.Headline)
	for _, c := range r.Hazard.Steps {
		w.Printf(`<li class="%s"><span class="soft">%s</span><b>%s</b><code>%s</code><small>%s`,
			textIf(c.IsFault, "fault"), c.Time(), c.Actor, c.Text, c.Place())
		if i := slices.IndexFunc(r.Steps, func(s Step) bool { return s.Fact == c.Fact }); i >= 0 && c.Fact != 0 {
			w.Printf(` <a href="#step-%d">step %[1]d</a>`, i+1)
		}
		w.Printf("</small></li>\n")
	}
	w.Printf("</ol></section>\n")
}

func writeQuotes(w *markup.Writer, quotes []Quote) {
	if len(quotes) == 0 {
		return
	}

	w.Printf(`<div class="quotes">`)
	for _, q := range quotes {
		w.Printf("\n<figure><figcaption><b>%s</b> %s</figcaption>", q.Title, q.Place)
		w.Printf(`<pre tabindex="0">%s<mark>%s</mark>%s</pre></figure>`,
			unixLines(q.Before), unixLines(q.Line), unixLines(q.After))
	}
	w.Printf("</div>\n")
}

// writeHistory writes the steps with the markup of web/src/shared/figure/history.tsx, which figure.HistoryStyle styles.
func (r Report) writeHistory(w *markup.Writer) {
	w.Printf(`<p class="soft">Time runs from top to bottom. A shaded step is %s%s.%s</p>`+"\n",
		r.Marked(), textIf(r.IsSchedule, " from the default order"),
		textIf(r.Hazard != nil, " The steps listed above are outlined."))

	sides := r.Steps.sides()
	w.Printf(`<p class="k-headings" aria-hidden="true">`)
	w.Printf(`<span>%s</span><span>History of revisions</span><span>%s</span></p>`,
		strings.Join(sides[0], ", "), strings.Join(sides[1], ", "))

	w.Printf("\n" + `<div class="k-history"><ol aria-label="History of revisions">` + "\n")
	for i, s := range r.Steps {
		if s.Omitted > 0 {
			w.Printf(`<li class="soft">… %s</li>`+"\n", english.Count(s.Omitted, "step"))
		}

		side := "left"
		if slices.Contains(sides[1], s.Client) {
			side = "right"
		}
		w.Printf(`<li id="step-%d" class="k-%s k-%s%s%s">`,
			i+1, s.Kind, side, textIf(s.IsFault, " fault"), textIf(r.Hazard.cites(s), " cited"))
		s.writeCall(w, i+1)
		s.writeOutcome(w)
		w.Printf("</li>\n")
	}
	w.Printf("</ol></div>\n")
}

// sides returns the clients in the left and right columns. Sorted by name, the clients alternate between the two.
func (l List) sides() (sides [2][]string) {
	var names []string
	for _, s := range l {
		if s.Client != "" {
			names = append(names, s.Client)
		}
	}

	slices.Sort(names)
	for i, name := range slices.Compact(names) {
		sides[i%2] = append(sides[i%2], name)
	}
	return sides
}

// writeCall writes a step's arrow, with the request above it and the response below it.
func (s Step) writeCall(w *markup.Writer, number int) {
	w.Printf(`<div class="k-call k-%s"><span><b>%d. %s%s</b> <code>%s</code></span><i></i>`,
		s.Tone, number, textIf(s.Kind != figure.EventRow, s.Sender()+": "), s.Title, s.Request)

	w.Printf(`<span class="k-response">`)
	if s.Status != "" {
		w.Printf("<b>%s</b> ", s.Status)
	}
	w.Printf("%s <small>%s</small></span></div>", s.Response, s.Place())
}

// writeOutcome writes the middle column, which shows what a step did to the store.
func (s Step) writeOutcome(w *markup.Writer) {
	switch {
	case s.Mismatch != nil || s.Revision != 0:
		w.Printf(`<div class="k-outcome">`)
		s.writeMismatch(w)
		s.writeVersion(w)
		w.Printf("</div>")
	case s.ReadAt != 0:
		w.Printf(`<div class="k-outcome k-unchanged"><span>read at <span class="k-revision%s">%d</span></span></div>`,
			textIf(s.Tone == figure.Stale, " k-stale"), s.ReadAt)
	case s.Note != "" || s.Kind == figure.WriteRow:
		w.Printf(`<div class="k-outcome k-unchanged">%s</div>`, cmp.Or(s.Note, "no new revision"))
	case s.Kind != figure.PendingRow:
		w.Printf(`<i class="k-outcome k-dot"></i>`)
	}
}

func (s Step) writeMismatch(w *markup.Writer) {
	m := s.Mismatch
	if m == nil {
		return
	}

	class := "k-value"
	if m.Expected.IsRevision {
		class = "k-revision"
	}
	w.Printf(`<div class="k-mismatch">`)
	w.Printf(`<div><small>expected</small><span>%s<span class="%s k-stale">%s</span></span></div>`,
		textIf(m.Operator != "=", m.Operator+" "), class, m.Expected.Text)

	w.Printf("<b>%s</b><div><small>actual</small>", textIf(m.Operator == "=", "≠"))
	if m.Actual.IsRevision {
		w.Printf(`<span class="k-revision">%s</span>`, m.Actual.Text)
	} else {
		w.Printf(`<b class="k-value">%s</b>`, m.Actual.Text)
	}

	effect := "no new revision"
	if s.Revision != 0 {
		effect = "else branch wrote:"
	}
	w.Printf("</div><p><code>%s</code> %s</p></div>", m.Subject, effect)
}

func (s Step) writeVersion(w *markup.Writer) {
	if s.Revision == 0 {
		return
	}

	w.Printf(`<div class="k-version"><span class="k-revision">%d</span><span>`, s.Revision)
	for _, change := range s.Changes {
		w.Printf("<b>%s</b>", change)
	}
	w.Printf("</span><small>%s</small></div>", s.Note)
}

func textIf(condition bool, text string) string {
	if condition {
		return text
	}
	return ""
}
