package report

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/internal/spacetime"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
)

// Page contains the parts of a page that don't come from the run.
type Page struct {
	// Title of the page, such as the name of the file.
	Title string
	// Engine is the version that ran the scenario.
	Engine string
	// Again lists commands that repeat the run.
	Again []string
	// Broken is the broken property that a search reported, if there is one.
	Broken *Broken
	// Steps describe a run without a scenario, line by line.
	Steps string
}

// Broken is a property that broke.
type Broken struct {
	Property, Detail string
	// Excuse is the fault that no replicated system can survive, or "".
	Excuse string
}

// HTML writes a page about the recorded run, as one self-contained file. It returns the
// first error of out.
func (r *Recorder) HTML(out io.Writer, about Page, s *scenario.Scenario, result *scenario.Result) error {
	r.annotate(s)
	return r.html(out, about, s, result)
}

// WorldHTML is HTML for a run without a scenario. It judges the run as it stands.
func (r *Recorder) WorldHTML(out io.Writer, about Page, w *raftsim.World) error {
	v := check.Run(w)
	result := &scenario.Result{World: w, History: v.History, Verdict: v.Store, Guarantees: v.Guarantees, Elections: r.elections}
	if v.Store.Operations == 0 || v.Commands.Result == linearize.Violation {
		result.Verdict = v.Commands
	}
	return r.html(out, about, nil, result)
}

// html writes the page; s is nil for a run without a scenario.
func (r *Recorder) html(out io.Writer, about Page, s *scenario.Scenario, result *scenario.Result) error {
	w := &markup.Writer{}
	p := newPicture(r, result)
	w.Put(`<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width,initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>%s</title>
`, about.Title)
	w.Style(style)
	w.Put("<h1>%s</h1>\n", about.Title)
	summary(w, about, s, result)
	p.glance(w)
	p.closer(w)
	p.film(w)
	r.tell(w, s)
	again(w, about, s)
	w.Put("</html>\n")
	_, err := w.WriteTo(out)
	return err
}

// again says how to repeat the run.
func again(w *markup.Writer, about Page, s *scenario.Scenario) {
	if s == nil && len(about.Again) == 0 {
		return
	}
	w.Put("<h2>Run it again</h2>\n")
	if s != nil {
		w.Put("<p>The same text gives the same run on every machine, to the last bit of its hash.</p>\n")
	}
	for _, command := range about.Again {
		w.Put("<pre>%s</pre>\n", command)
	}
	if s != nil {
		w.Put("<pre>%s</pre>\n", s.String())
	}
}

// tell begins the page with the broken property and the steps that break it.
func (b *Broken) tell(w *markup.Writer, s *scenario.Scenario) {
	w.Put(`<p><span class="chip violation">✗ %s is broken</span></p>`+"\n<p>%s</p>\n", b.Property, b.Detail)
	meaning(w, b.Property)
	if b.Excuse != "" {
		w.Put("<p class=\"soft\">It is excused by a fault that no replication survives: %s.</p>\n", b.Excuse)
	}
	if s != nil {
		w.Put("<h2>The way there</h2>\n<table class=\"steps\">\n")
		for step, comment := range s.Lines() {
			w.Put("<tr><td><code>%s</code></td><td>%s</td></tr>\n", step, comment)
		}
		w.Put("</table>\n")
	}
}

// summary writes the result of the run.
func summary(w *markup.Writer, about Page, s *scenario.Scenario, result *scenario.Result) {
	if about.Broken != nil {
		about.Broken.tell(w, s)
	}
	if about.Steps != "" {
		w.Put("<h2>The way there</h2>\n<pre>%s</pre>\n", about.Steps)
	}
	if about.Broken != nil || about.Steps != "" {
		w.Put("<h2>The run</h2>\n")
	}
	if about.Broken == nil || !strings.Contains(result.Reason(), about.Broken.Detail) {
		judgement(w, result)
	}
	c := result.World.Config()
	figures(w, result)
	w.Put("<dl><dt>members</dt><dd>%d</dd><dt>seed</dt><dd>%s</dd><dt>length</dt><dd>%s, %d events</dd><dt>elections</dt><dd>%d won</dd><dt>hash</dt><dd><code>%s</code></dd>",
		c.Members, strconv.FormatUint(c.Seed, 10), spacetime.Clock(now(result.World)), result.World.Steps(), result.Elections, result.Hash())
	if about.Engine != "" {
		w.Put("<dt>engine</dt><dd>castaway %s</dd>", about.Engine)
	}
	w.Put("</dl>\n")
}

// meaning explains a broken property to readers who don't know its name.
func meaning(w *markup.Writer, property string) {
	if text := check.Meaning(property); text != "" {
		w.Put("<p class=\"soft\"><b>%s</b> means: %s</p>\n", property, text)
	}
}

// judgement writes the judge's verdict.
func judgement(w *markup.Writer, result *scenario.Result) {
	verdict := result.OverallResult()
	sign := map[linearize.Result]string{linearize.Linearizable: "✓", linearize.Violation: "✗"}[verdict]
	w.Put(`<p><span class="chip %s">%s %s</span> <span class="soft">%d operations judged</span></p>`+"\n",
		verdict, cmp.Or(sign, "?"), result.VerdictName(), result.Verdict.Operations)
	if reason := result.Reason(); reason != "" {
		w.Put("<p><b>Why:</b> %s</p>\n", reason)
	}
	meaning(w, result.ViolatedProperty())
	w.Put("<p class=\"soft\"><b>Checkers:</b> %s</p>\n", result.CrossCheck.String())
}

// figures lists expectations, goals, properties and counters.
func figures(w *markup.Writer, result *scenario.Result) {
	w.Put("<ul>\n")
	for _, e := range result.Expectations {
		item(w, e.Holds, e.String())
	}
	for _, g := range result.Goals {
		item(w, g.Reached, g.String())
	}
	for _, p := range result.Guarantees {
		if p.Result != linearize.NotChecked {
			item(w, p.Result == linearize.Holds, p.String())
		}
	}
	for _, c := range result.Counters {
		w.Put("<li>%s</li>\n", c)
	}
	w.Put("</ul>\n")
}

// item writes something that holds or fails.
func item(w *markup.Writer, holds bool, text string) {
	class := "no"
	if holds {
		class = "yes"
	}
	w.Put(`<li class="%s">%s</li>`+"\n", class, text)
}

// annotate adds the captions and marks of a scenario to the story and the picture.
func (r *Recorder) annotate(s *scenario.Scenario) {
	for _, c := range s.Captions() {
		r.story = append(r.story, line{at: time.Duration(c.At), said: true, text: c.Text})
	}
	for _, m := range s.Marks() {
		r.story = append(r.story, line{at: time.Duration(m.At), said: true, text: "◆ " + m.Name})
		r.marks = append(r.marks, mark{at: time.Duration(m.At), kind: trace.ActionDone, text: "◆ " + m.Name, score: 200, named: true})
	}
	slices.SortStableFunc(r.story, func(a, b line) int { return cmp.Compare(a.at, b.at) })
	slices.SortStableFunc(r.marks, func(a, b mark) int { return cmp.Compare(a.at, b.at) })
}

// glance draws the whole run in one strip, without messages.
func (p *picture) glance(w *markup.Writer) {
	w.Put("<h2>The run at a glance</h2>\n")
	p.legend(w)
	w.Put(`<div class="strips" tabindex="0">`)
	p.Plain = true
	p.Draw(w, 0, max(p.End, time.Millisecond))
	p.Plain = false
	w.Put("</div>\n")
}

// closer draws a few short periods in which single messages can be seen.
func (p *picture) closer(w *markup.Writer) {
	list := p.closeUps()
	if len(list) == 0 {
		return
	}
	w.Put("<h2>A closer look</h2>\n")
	p.Drawn = spacetime.All()
	for _, s := range list {
		w.Put(`<h3>%s: %s</h3><div class="strips" tabindex="0">`, spacetime.Clock(s.from), s.title)
		p.Draw(w, s.from, s.to)
		w.Put("</div>\n")
	}
}

// film draws the run in consecutive strips.
func (p *picture) film(w *markup.Writer) {
	strips, leftOut := p.strips()
	p.Drawn = spacetime.Selection{}
	unseen := p.chooseClasses(strips)
	if n := len(p.Operations) - maxBars; n > 0 {
		p.Operations = p.Operations[:maxBars]
		unseen = append(unseen, fmt.Sprintf("the last %d operations", n))
	}
	w.Put("<h2>Space and time</h2>\n<p class=\"soft\">Time goes to the right, and on to the next strip. A lane is a member, below them a client; " +
		"a slanted line is a message. A number in a bar is the operation's place in the order of effect, the dot its moment. Point at anything to read all of it.</p>\n")
	if len(unseen) > 0 {
		w.Put("<p class=\"soft\">Too many to draw them here: %s.</p>\n", strings.Join(unseen, ", "))
	}
	if p.unkept > 0 {
		w.Put("<p class=\"soft\">Messages after the first %d are not kept: %d.</p>\n", maxMessages, p.unkept)
	}
	if leftOut > 0 {
		w.Put("<p class=\"soft\">%d strips are left out, in which the least happens.</p>\n", leftOut)
	}
	w.Put(`<div class="strips" tabindex="0">`)
	at := time.Duration(0)
	for _, s := range strips {
		if s.from > at {
			w.Put("<p class=\"gap\">… from %s to %s, where little happens</p>\n", spacetime.Clock(at), spacetime.Clock(s.from))
		}
		p.Draw(w, s.from, s.to)
		at = s.to
	}
	if at < p.End {
		w.Put("<p class=\"gap\">… from %s to the end, where little happens</p>\n", spacetime.Clock(at))
	}
	w.Put("</div>\n")
}

// legend explains the signs and colours.
func (p *picture) legend(w *markup.Writer) {
	w.Put(`<div class="legend">`)
	spacetime.StateLegend(w)
	spacetime.MessageLegend(w, spacetime.All())
	for _, k := range []struct{ kind, words string }{
		{"answered", "answered"}, {"failed", "a compare failed"}, {"unknown", "no answer: unknown"}, {"refused", "refused: it did not happen"},
	} {
		w.Put(`<span><svg class="key"><rect class="%s" x="1" y="1" width="24" height="10"/></svg>%s</span>`, k.kind, k.words)
	}
	w.Put("<span>✕ crash</span><span>▲ restart</span><span>▣ snapshot installed</span></div>\n")
}

// tell writes the events as text.
func (r *Recorder) tell(w *markup.Writer, s *scenario.Scenario) {
	w.Put("<h2>The story</h2>\n<table>\n")
	for _, l := range r.story {
		class := ""
		switch l.kind {
		case trace.RoleChanged:
			class = "election"
		case trace.ActionDone, trace.MemberCrashed, trace.MemberStarted, trace.DiskFailed, trace.DataLossDetected, trace.LinkFlapped:
			class = "fault"
		case trace.OpUnknown:
			class = "open"
		case trace.PropertyViolated:
			class = "bad"
		default:
		}
		if l.said {
			class = "said"
		}
		w.Put(`<tr class="%s"><td>%s</td><td>%s</td></tr>`+"\n", class, spacetime.Clock(l.at), markup.Clip(l.text, 4*spacetime.MaxTitle))
	}
	w.Put("</table>\n")
	if r.untold > 0 {
		hint := ""
		if s != nil {
			hint = "; castaway run prints them all"
		}
		w.Put("<p class=\"soft\">%d more lines are left out%s.</p>\n", r.untold, hint)
	}
}
