package runpage

import (
	"cmp"
	_ "embed" // for the style sheet
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/report/internal/spacetime"
)

// Page holds the caller-supplied parts of an HTML report, such as its title and the commands that reproduce the run.
type Page struct {
	// Title is the report's heading, such as the name of the scenario file.
	Title string
	// Engine is the version of Castaway that ran the scenario.
	Engine string
	// RerunCommands lists commands that repeat the run.
	RerunCommands []string
	// LabURL opens the run in the lab of castaway play, and PorcupineURL leads to porcupine's picture of the history.
	// Each is "" if there is no such link.
	LabURL, PorcupineURL string
	// Violation is the violation that the fuzzer reported, or nil.
	Violation *Violation
	// Steps is preformatted text for the section "Steps to reproduce", for a run that has no scenario.
	Steps string
}

// Violation describes a violated correctness property, such as ElectionSafety, for the top of an HTML report.
type Violation struct {
	Property, Detail string
	// Excuse describes an earlier fault outside the fault model, because of which the violation is not a bug, or is
	// "".
	Excuse string
}

// HTML writes a self-contained HTML report of the recorded run of scenario s to out. It returns the first write
// error.
func (r *Recorder) HTML(out io.Writer, info Page, s *scenario.Scenario, result *scenario.Result) error {
	r.annotate(s)
	return r.writeHTML(out, info, s, result)
}

// WorldHTML checks simulation w, and writes a self-contained HTML report of it to out. Use it instead of HTML for a
// run that has no scenario.
func (r *Recorder) WorldHTML(out io.Writer, info Page, w *raftsim.World) error {
	result := scenario.ResultOf(w)
	result.Elections = r.elections
	return r.writeHTML(out, info, nil, result)
}

// writeHTML writes the complete HTML report to out. s is nil for a run without a scenario.
func (r *Recorder) writeHTML(out io.Writer, info Page, s *scenario.Scenario, result *scenario.Result) error {
	w := markup.NewPage(info.Title, spacetime.Style+style)
	p := newRunDiagram(r, result)

	w.Printf("<h1>%s</h1>\n", info.Title)
	writeSummary(w, info, s, result)
	p.writeOverview(w)
	p.writeCloseUps(w)
	p.writeStrips(w)
	r.writeTrace(w, s)
	writeRerun(w, info, s)

	_, err := w.WriteTo(out)
	return err
}

// writeRerun writes the report's "Run it again" section: the shell commands in info, and the text of scenario s unless
// it is nil.
func writeRerun(w *markup.Writer, info Page, s *scenario.Scenario) {
	if s == nil && len(info.RerunCommands) == 0 {
		return
	}

	w.Printf("<h2>Run it again</h2>\n")
	if s != nil {
		w.Printf("<p>This scenario gives exactly the same run, with the same hash, on every machine.</p>\n")
	}
	for _, command := range info.RerunCommands {
		w.Printf("<pre>%s</pre>\n", command)
	}
	if s != nil {
		w.Printf("<pre>%s</pre>\n", s.String())
	}
}

// write renders the violation as HTML, followed by the lines of scenario s, if not nil, as the steps to reproduce it.
func (b *Violation) write(w *markup.Writer, s *scenario.Scenario, evidence []trace.Table) {
	w.Verdict("violation", b.Property+" is violated", "")
	w.Printf("<p>%s</p>\n", b.Detail)
	if meaning := check.Meaning(b.Property); meaning != "" { // only a built-in property has one
		w.Printf("<p class=\"soft\"><b>%s</b> means: %s</p>\n", b.Property, meaning)
	}
	if b.Excuse != "" {
		w.Printf("<p class=\"soft\">This violation is excused by a fault that no cluster survives: %s.</p>\n", b.Excuse)
	}
	writeEvidence(w, evidence)

	if s != nil {
		w.Printf("<h2>Steps to reproduce</h2>\n<table class=\"steps\">\n")
		for step := range s.Statements() {
			w.Printf("<tr><td><code>%s</code></td><td>%s</td></tr>\n", step.Text(), step.FullComment())
		}
		w.Printf("</table>\n")
	}
}

// writeSummary writes the top of the HTML report: any violation, the verdict, each check's result, and details such
// as the seed.
func writeSummary(w *markup.Writer, info Page, s *scenario.Scenario, result *scenario.Result) {
	if info.Violation != nil {
		info.Violation.write(w, s, result.World.Evidence())
	}
	if info.Steps != "" {
		w.Printf("<h2>Steps to reproduce</h2>\n<pre>%s</pre>\n", info.Steps)
	}
	if info.Violation != nil || info.Steps != "" {
		w.Printf("<h2>The run</h2>\n")
	}

	if info.Violation == nil {
		writeResult(w, result)
	}
	writeChecks(w, result, info.Violation)
	writeLinks(w, info)
	if info.Violation == nil && len(result.World.Evidence()) > 0 {
		writeEvidence(w, result.World.Evidence())
		w.Printf("<h2>The run</h2>\n")
	}

	c := result.World.Config()
	w.Printf("<dl><dt>members</dt><dd>%d</dd><dt>seed</dt><dd>%s</dd><dt>length</dt><dd>%s, %d events</dd>"+
		"<dt>elections</dt><dd>%d won</dd><dt>hash</dt><dd><code>%s</code></dd>",
		c.Members, strconv.FormatUint(c.Seed, 10), spacetime.FormatTime(now(result.World)), result.World.Steps(),
		result.Elections, result.Hash())
	if info.Engine != "" {
		w.Printf("<dt>engine</dt><dd>castaway %s</dd>", info.Engine)
	}
	w.Printf("</dl>\n")
}

// writeEvidence writes the tables of a violation. On a narrow screen, each scrolls on its own.
func writeEvidence(w *markup.Writer, tables []trace.Table) {
	if len(tables) > 0 {
		w.Printf("<h2>Evidence</h2>\n")
	}
	for _, t := range tables {
		w.Printf(`<h3>%s</h3><div class="evidence" tabindex="0"><table>`, t.Title)
		if t.MarkedColumn > 0 {
			w.Printf(`<colgroup><col span="%d"/><col class="marked"/></colgroup>`, t.MarkedColumn)
		}

		w.Printf("<tr>")
		for _, heading := range t.Header {
			w.Printf(`<th scope="col">%s</th>`, heading)
		}
		for _, row := range t.Rows {
			w.Printf("</tr>\n<tr>")
			for _, cell := range row {
				w.Printf("<td>%s</td>", cell)
			}
		}
		w.Printf("</tr></table></div>\n")

		if t.Legend != "" {
			w.Printf("<p class=\"soft\">%s</p>\n", t.Legend)
		}
	}
}

// writeResult writes whether the run has passed, as the last line of castaway run does.
func writeResult(w *markup.Writer, result *scenario.Result) {
	classes := [...]linearize.Result{
		check.NoVerdict: linearize.Undecided, check.Passed: linearize.Linearizable, check.Failed: linearize.Violation,
	}
	checks := result.Checks()
	w.Verdict(classes[checks.Status()].String(), checks.Status().String(), checks.Deciding().Conclusion())
}

// checkClasses has the class in the style sheet for each result of a check.
var checkClasses = [...]string{linearize.Holds: "yes", linearize.Violated: "no", linearize.NotChecked: "unknown"}

// writeChecks writes the checks and the notes of the run. It omits the check of shown, a violation that the report
// begins with, unless that is nil.
func writeChecks(w *markup.Writer, result *scenario.Result, shown *Violation) {
	const maxLength = 2000 // an expectation can have a long value
	w.Printf("<ul class=\"checks\">\n")
	for _, c := range result.Checks().Notable() {
		if shown == nil || c.Subject != shown.Property {
			w.Printf(`<li class="%s">%s</li>`+"\n", checkClasses[c.Result], markup.Clip(c.Text, maxLength))
		}
	}
	for _, note := range result.Notes() {
		w.Printf("<li>%s</li>\n", note)
	}
	w.Printf("</ul>\n")
}

// writeLinks writes the links to other views of the run.
func writeLinks(w *markup.Writer, info Page) {
	if info.LabURL != "" {
		w.Printf(`<p><a href="%s">Watch this run in the lab</a> <span class="soft">while <code>castaway play</code> `+
			"is running</span></p>\n", info.LabURL)
	}
	if info.PorcupineURL != "" {
		w.Printf(`<p><a href="%s">See porcupine’s visualization of the history</a></p>`+"\n", info.PorcupineURL)
	}
}

// annotate adds the author's annotations in scenario s to the report: captions go into the table of events, and labels
// for points in time into both the table and the diagram.
func (r *Recorder) annotate(s *scenario.Scenario) {
	for _, c := range s.Captions() {
		r.lines = append(r.lines, traceLine{at: time.Duration(c.At), class: "caption", text: c.Text})
	}
	for _, m := range s.Marks() {
		drawn := spacetime.Mark{At: time.Duration(m.At), Text: "◆ " + m.Name}
		r.lines = append(r.lines, traceLine{at: drawn.At, class: "caption", text: drawn.Text})
		// This score ranks the author's marks above elections and faults, but below violations.
		r.marks = append(r.marks, mark{Mark: drawn, kind: trace.ActionDone, score: 200, named: true})
	}

	slices.SortStableFunc(r.lines, func(a, b traceLine) int { return cmp.Compare(a.at, b.at) })
	slices.SortStableFunc(r.marks, func(a, b mark) int { return cmp.Compare(a.At, b.At) })
}

// writeOverview draws the whole run as a single space-time diagram, without messages.
func (p *runDiagram) writeOverview(w *markup.Writer) {
	w.Printf("<h2>The run at a glance</h2>\n")
	p.writeLegend(w)
	w.Printf(`<div class="strips" tabindex="0">`)
	p.HideOperationText = true
	p.Draw(w, 0, max(p.End, time.Millisecond))
	p.HideOperationText = false
	w.Printf("</div>\n")
}

// writeCloseUps draws zoomed-in diagrams, with individual messages, of a few moments such as violations and the first
// elections.
func (p *runDiagram) writeCloseUps(w *markup.Writer) {
	list := p.closeUps()
	if len(list) == 0 {
		return
	}

	w.Printf("<h2>A closer look</h2>\n")
	p.NumVisibleClasses = spacetime.NumClasses
	for _, s := range list {
		w.Printf(`<h3>%s</h3><div class="strips" tabindex="0">`, s.title)
		p.Draw(w, s.from, s.to)
		w.Printf("</div>\n")
	}
}

// writeStrips draws the detailed space-time diagram, wrapped into rows (strips) of equal duration. It skips
// uneventful periods.
func (p *runDiagram) writeStrips(w *markup.Writer) {
	strips, omitted := p.strips()
	unseen := p.chooseClasses(strips)
	if n := len(p.Operations) - maxDrawnOps; n > 0 {
		p.Operations = p.Operations[:maxDrawnOps]
		unseen = append(unseen, fmt.Sprintf("the last %d operations", n))
	}

	w.Printf("<h2>Space and time</h2>\n<p class=\"soft\">Time runs from left to right and continues in the next " +
		"strip. Each lane is a member or, further down, a client, and slanted lines are messages. " +
		"The number in a bar is the operation's position in the linearization order, and the dot marks " +
		"when it takes effect. Hover over anything for details.</p>\n")
	if len(unseen) > 0 {
		w.Printf("<p class=\"soft\">Too many to draw here: %s.</p>\n", strings.Join(unseen, ", "))
	}
	if p.omittedMessages > 0 {
		w.Printf("<p class=\"soft\">Only the first %d messages were recorded; %d are omitted.</p>\n",
			maxMessages, p.omittedMessages)
	}
	if omitted > 0 {
		w.Printf("<p class=\"soft\">%d strips are omitted because little happens in them.</p>\n", omitted)
	}

	w.Printf(`<div class="strips" tabindex="0">`)
	at := time.Duration(0)
	for _, s := range strips {
		if s.from > at {
			w.Printf("<p class=\"gap\">… from %s to %s, where little happens</p>\n",
				spacetime.FormatTime(at), spacetime.FormatTime(s.from))
		}
		p.Draw(w, s.from, s.to)
		at = s.to
	}
	if at < p.End {
		w.Printf("<p class=\"gap\">… from %s to the end, where little happens</p>\n", spacetime.FormatTime(at))
	}
	w.Printf("</div>\n")
}

// writeLegend writes the HTML legend for the symbols and colors of the space-time diagram.
func (p *runDiagram) writeLegend(w *markup.Writer) {
	w.Printf(`<div class="legend">`)
	spacetime.StateLegend(w)
	spacetime.MessageLegend(w)
	for _, k := range []struct{ kind, words string }{
		{"succeeded", "succeeded"},
		{"failed", "a compare failed"},
		{"unknown", "no response: unknown"},
		{"refused", "refused: it had no effect"},
		{"uncounted", "serializable read: not counted"},
	} {
		w.Printf(`<span><svg class="key"><rect class="%s" x="1" y="1" width="24" height="10"/></svg>%s</span>`,
			k.kind, k.words)
	}
	w.Printf("<span>✕ crash</span><span>▲ restart</span><span>▣ snapshot installed</span></div>\n")
}

// writeTrace writes the recorded events as an HTML table of times and descriptions. s is nil for a run without a
// scenario.
func (r *Recorder) writeTrace(w *markup.Writer, s *scenario.Scenario) {
	w.Printf("<h2>Trace</h2>\n<table>\n")
	for _, l := range r.lines {
		w.Printf(`<tr class="%s"><td>%s</td><td>%s</td></tr>`+"\n", l.class, spacetime.FormatTime(l.at),
			markup.Clip(l.text, 4*spacetime.MaxTitle))
	}
	w.Printf("</table>\n")

	if r.omittedLines > 0 {
		hint := ""
		if s != nil {
			hint = "; castaway run -v prints them all"
		}
		w.Printf("<p class=\"soft\">%d more lines are omitted%s.</p>\n", r.omittedLines, hint)
	}
}

//go:embed style.css
var style string
