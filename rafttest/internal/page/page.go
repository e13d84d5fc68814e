package page

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// stories is where the stories of known bugs are.
const stories = "https://github.com/castaway-kv/castaway/blob/main/examples/bugs/"

// Write writes a page about a run with a finding. The commands in again repeat the run. Write returns the first error of out.
func Write(out io.Writer, run *trace.Run, again []string) error {
	w := &markup.Writer{}
	f := run.Finding
	if f == nil {
		return fmt.Errorf("page: the run of seed %d has no finding", run.Seed)
	}
	steps := slices.Clone(f.Steps)
	slices.SortStableFunc(steps, func(a, b trace.Step) int { return cmp.Compare(a.At, b.At) })
	head(w, run)
	at := run.Length // what only differs from Figure 2 does not end the run
	if f.DeviationOnly && len(steps) > 0 {
		at = steps[len(steps)-1].At
	}
	end := replay(run, at)
	about := entryOf(f)
	top(w, f, &figure{w, end, nil, around(about, end)})
	messages := messagesOf(run)
	explain(w, run, steps, messages, about)
	rule(w, f)
	if len(run.Events) > 0 {
		glance(w, run, steps)
		periods := closeUpsOf(steps)
		if len(steps) == 0 || !f.DeviationOnly && at > periods[len(periods)-1].to {
			periods = append(periods, ending(run, messages))
		}
		if len(messages) > 0 {
			closer(w, run, periods, steps, messages)
		}
		logs(w, end, about)
	}
	faults(w, run)
	repeat(w, run, again)
	w.Put("</main></html>\n")
	_, err := w.WriteTo(out)
	return err
}

// head begins the page. It contains the arrowhead that all figures use.
func head(w *markup.Writer, run *trace.Run) {
	w.Put(`<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width,initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>%s · %s</title>
`, markup.Clip(run.Finding.Summary, 100), run.Test)
	w.Style(style)
	w.Put(`<svg class="hidden" aria-hidden="true"><defs><marker id="head" viewBox="0 0 10 10" refX="9" refY="5" markerWidth="7" markerHeight="7" orient="auto">` +
		`<path class="tip" d="M0 0 10 5 0 10z"/></marker></defs></svg>` + "\n")
	w.Put(`<header><b>castaway</b> <span>%s, seed %s</span></header><main>`+"\n", run.Test, strconv.FormatUint(run.Seed, 10))
}

// top says what broke, and shows the members at that moment. Of a long text, such as that of a panic, the first line is the title.
func top(w *markup.Writer, f *trace.Finding, end *figure) {
	headline, rest, _ := strings.Cut(f.Summary, "\n")
	w.Put(`<section class="top"><div>`)
	switch {
	case f.DeviationOnly:
		w.Put(`<p class="what">Nothing broke yet, but this differs from Figure 2</p>`)
	case f.Property == "NoPanic":
		w.Put(`<p class="what broken">✗ Your program panics</p>`)
	default:
		w.Put(`<p class="what broken">✗ %s is broken</p>`, f.Property)
	}
	if w.Put("<h1"); len(headline) > 70 {
		w.Put(` class="long"`)
	}
	w.Put(">%s</h1>\n", markup.Clip(headline, 200))
	if f.Mistake != "" {
		w.Put(`<p class="mistake">The likely mistake: <b>%s</b>.</p>`+"\n", f.Mistake)
	}
	if rest != "" {
		w.Put("<pre>%s</pre>\n", rest)
	}
	w.Put("</div>")
	if len(f.Locations) > 0 {
		code(w, f.Locations)
	} else if len(end.members) > 0 {
		end.draw("the members at that moment", arcX-2)
	}
	w.Put("</section>\n")
}

// code shows lines of the tested program, the most important first.
func code(w *markup.Writer, lines []string) {
	w.Put(`<ol class="code">`)
	for _, line := range lines {
		place, function, _ := strings.Cut(line, " ")
		w.Put("<li><code><b>%s</b> %s</code></li>\n", place, function)
	}
	w.Put("</ol>")
}

// explain shows how it came to the finding, step by step. about is the entry that the finding is about, or 0.
func explain(w *markup.Writer, run *trace.Run, steps []trace.Step, messages []message, about int) {
	if len(steps) == 0 {
		return
	}
	w.Put("<section><h2>How it happened</h2>\n")
	if about > 0 {
		w.Put(`<p class="soft">A square is an entry of the log, with its term. Those with a full edge were applied. The logs are as Figure 2 wants them: those of your program can differ.</p>` + "\n")
	}
	w.Put(`<ol class="steps">` + "\n")
	entry := about
	for i, s := range steps {
		if i > 0 && s.Member != steps[i-1].Member { // or else it may go on about the same entry
			entry = about
		}
		entry = cmp.Or(entryIn(s.Text), entry)
		w.Put(`<li><i>%d</i><h3>%s</h3><p class="soft">at %s</p>`, i+1, who(s), clock(s.At))
		then := replay(run, s.At)
		f := &figure{w, then, sentAt(messages, s.Member, s.At), around(entry, then)}
		f.draw("the members at "+clock(s.At), 0)
		w.Put("</li>\n")
	}
	w.Put("</ol></section>\n")
}

// who returns a step as a sentence.
func who(s trace.Step) string {
	if s.Member < 0 {
		return s.Text
	}
	return fmt.Sprintf("Member %d %s", s.Member, s.Text)
}

// rule says what is right instead, and why it matters.
func rule(w *markup.Writer, f *trace.Finding) {
	if f.Rule == "" && f.Consequence == "" {
		return
	}
	w.Put(`<section class="rule"><h2>The rule that was missed</h2>` + "\n")
	if f.Rule != "" {
		w.Put("<blockquote>%s</blockquote>\n", f.Rule)
	}
	if other, ok := strings.CutPrefix(f.RuleSource, "not in Figure 2; "); ok {
		w.Put(`<p class="soft">Not in the Raft paper, but in %s.</p>`+"\n", other)
	} else if f.RuleSource != "" {
		w.Put(`<p class="soft">In the Raft paper: %s.</p>`+"\n", f.RuleSource)
	}
	if f.Consequence != "" {
		w.Put("<p><b>Why it matters.</b> %s</p>\n", f.Consequence)
	}
	if f.RelatedBug != "" {
		w.Put(`<p><a href="%s">The same mistake in a real system</a></p>`+"\n", stories+f.RelatedBug+".md")
	}
	w.Put("</section>\n")
}

// faults lists what the test did to the cluster.
func faults(w *markup.Writer, run *trace.Run) {
	w.Put("<section><h2>The faults</h2>\n")
	if len(run.Faults) == 0 {
		w.Put("<p>None: it happens without any fault.</p></section>\n")
		return
	}
	w.Put(`<table class="faults">`)
	for _, f := range run.Faults {
		when := "the whole time"
		if f.From < f.To {
			when = clock(f.From) + " to " + clock(min(f.To, run.Length))
		}
		w.Put("<tr><td>%s</td><td>%s</td></tr>\n", when, f.Text)
	}
	w.Put("</table></section>\n")
}

// repeat says how to make the same run again.
func repeat(w *markup.Writer, run *trace.Run, again []string) {
	w.Put("<section><h2>Run it again</h2>\n")
	for _, command := range again {
		w.Put(`<pre>%s</pre>`+"\n", command)
	}
	w.Put(`<p class="soft">%d members, %s of virtual time, %d events.`, run.Members, clock(run.Length), len(run.Events))
	if run.Hash != "" {
		w.Put(" Hash %s: it changes when your program does something else.", run.Hash)
	}
	w.Put("</p></section>\n")
}
