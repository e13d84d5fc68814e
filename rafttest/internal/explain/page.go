package explain

import (
	"cmp"
	_ "embed" // for the style sheet
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/internal/spacetime"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// narrativesURL is the base URL of the Markdown pages that explain known bugs.
const narrativesURL = "https://github.com/castaway-kv/castaway/blob/main/examples/bugs/"

// unrepeatable explains a run that did not happen again with the same seed and faults.
const unrepeatable = "This run did not repeat, so its faults were not reduced, and the command may pass. The seed " +
	"does not control simultaneous timers, select, the order of maps, other random sources, or a busy machine."

// HTML returns the report of a run that has a finding. command is shown as the way to repeat the run.
func HTML(run *trace.Run, command string) string {
	f := run.Finding
	steps, at := orderedSteps(run)
	w := markup.NewPage(markup.Clip(f.Summary, 100)+" · "+run.Test, spacetime.Style+style)
	writeHeader(w, run)

	end := replay(run, at)
	highlighted := cmp.Or(f.Subject.Indices...)
	writeFinding(w, run, &figure{w, end, nil, windowAround(highlighted, wideColumns, end)})
	messages := collectMessages(run)
	writeSteps(w, run, steps, messages, highlighted)
	writeRule(w, f)

	if title, chain := causalChain(run, at); len(chain) > 0 {
		w.Printf("<section><h2>%s</h2>\n<pre>%s</pre></section>\n", title, formatSteps(chain))
	}
	if len(run.Events) > 0 {
		writeOverview(w, run, steps)
	}
	if len(messages) > 0 && len(steps) > 0 {
		writeCloseUps(w, run, steps, messages)
	}

	writeFaults(w, run)
	writeRerun(w, run, command)
	w.Printf("</main>\n")
	return w.String()
}

// orderedSteps returns the steps of the run's finding in the order of time, and the time of the finding.
func orderedSteps(run *trace.Run) (steps []trace.Step, at time.Duration) {
	steps = slices.Clone(run.Finding.Steps)
	trace.SortSteps(steps)
	if run.Finding.DeviationOnly && len(steps) > 0 { // a mere deviation from Figure 2 does not end the run
		return steps, steps[len(steps)-1].At
	}
	return steps, run.Length
}

// writeHeader writes the report's header with the test's name and seed, and defines the SVG arrowhead for all figures.
func writeHeader(w *markup.Writer, run *trace.Run) {
	w.Printf(`<svg class="hidden" aria-hidden="true"><defs>` +
		`<marker id="head" viewBox="0 0 10 10" refX="9" refY="5" markerWidth="7" markerHeight="7" orient="auto">` +
		`<path class="tip" d="M0 0 10 5 0 10z"/></marker></defs></svg>` + "\n")
	w.Printf(`<header><b>castaway</b> <span>%s, seed %d</span></header><main>`+"\n", run.Test, run.Seed)
}

// writeFinding writes the top section of the report: the summary of the finding and its source locations. Without
// locations, it draws finalState, the cluster at the time of the failure.
func writeFinding(w *markup.Writer, run *trace.Run, finalState *figure) {
	f := run.Finding
	headline, rest, _ := strings.Cut(f.Summary, "\n")
	w.Printf(`<section class="top"><div>`)
	switch {
	case f.DeviationOnly:
		w.Printf(`<p class="result">Warning: this differs from Figure 2, but no property is violated</p>`)
	case f.Property == "NoPanic":
		w.Printf(`<p class="result violation">✗ Your program panics</p>`)
	default:
		w.Printf(`<p class="result violation">✗ %s is violated</p>`, f.Property)
	}

	w.Printf("<h1")
	if len(headline) > 70 {
		w.Printf(` class="long"`)
	}
	w.Printf(">%s</h1>\n", markup.Clip(headline, 200))

	if f.Mistake != "" {
		w.Printf(`<p class="mistake">The evidence shows: <b>%s</b>.</p>`+"\n", f.Mistake)
	} else {
		w.Printf(`<p class="mistake">The cause is unknown.</p>` + "\n")
	}
	for _, note := range notes(run) {
		w.Printf("<p>%s</p>\n", note)
	}
	if rest != "" {
		w.Printf("<pre>%s</pre>\n", rest)
	}
	w.Printf("</div>")

	if len(f.Locations) > 0 {
		writeStack(w, f.Locations)
	} else if len(finalState.members) > 0 {
		finalState.draw("the members at that moment", arcX-2)
	}
	w.Printf("</section>\n")
}

// writeStack writes lines, source locations in the code under test, as an HTML list.
func writeStack(w *markup.Writer, lines []string) {
	w.Printf(`<ol class="code">`)
	for _, line := range lines {
		place, function, _ := strings.Cut(line, " ")
		w.Printf("<li><code><b>%s</b> %s</code></li>\n", place, function)
	}
	w.Printf("</ol>")
}

// writeSteps writes the steps that led to run's failure, each with a drawing of the cluster. highlighted is the log
// index to emphasize, or 0 for none.
func writeSteps(w *markup.Writer, run *trace.Run, steps []trace.Step, messages []message, highlighted int) {
	if len(steps) == 0 {
		return
	}
	w.Printf("<section><h2>How it happened</h2>\n")
	if highlighted > 0 {
		w.Printf(`<p class="soft">A square is an entry of the log, with its term. ` +
			`Those with a solid border were applied. The logs follow Figure 2; your program's may differ.</p>` + "\n")
	}

	w.Printf(`<ol class="steps">` + "\n")
	for i, s := range steps {
		w.Printf(`<li><i>%d</i><h3>%s</h3><p class="soft">at %s</p>`, i+1, formatStep(s), formatTime(s.At))
		then := replay(run, s.At)
		f := &figure{w, then, messagesAt(messages, s.Member, s.At), windowAround(highlighted, narrowColumns, then)}
		f.draw("the members at "+formatTime(s.At), 0)
		w.Printf("</li>\n")
	}
	w.Printf("</ol></section>\n")
}

// formatStep returns one step of a failure's explanation as a sentence: "Member 1 votes for member 2".
func formatStep(s trace.Step) string {
	if s.Member < 0 {
		return s.Text
	}
	return fmt.Sprintf("Member %d %s", s.Member, s.Text)
}

// writeRule writes the HTML section that quotes the Raft rule violated in failure f, and explains why it matters.
func writeRule(w *markup.Writer, f *trace.Finding) {
	if f.Rule == "" && f.Consequence == "" {
		return
	}
	w.Printf(`<section class="rule"><h2>The rule that was missed</h2>` + "\n")
	if f.Rule != "" {
		w.Printf("<blockquote>%s</blockquote>\n", f.Rule)
	}
	if other, ok := strings.CutPrefix(f.RuleSource, "not in Figure 2; "); ok {
		w.Printf(`<p class="soft">Not in the Raft paper, but in %s.</p>`+"\n", other)
	} else if f.RuleSource != "" {
		w.Printf(`<p class="soft">In the Raft paper: %s.</p>`+"\n", f.RuleSource)
	}
	if f.Consequence != "" {
		w.Printf("<p><b>Why it matters.</b> %s</p>\n", f.Consequence)
	}
	if f.RelatedBug != "" {
		w.Printf(`<p><a href="%s">A simulated run with such a mistake</a></p>`+"\n", narrativesURL+f.RelatedBug+".md")
	}
	w.Printf("</section>\n")
}

// writeFaults writes the section that lists the injected faults and their times.
func writeFaults(w *markup.Writer, run *trace.Run) {
	w.Printf("<section><h2>The faults</h2>\n")
	if len(run.Faults) == 0 {
		w.Printf("<p>None: it happens without any fault.</p></section>\n")
		return
	}

	w.Printf(`<table class="faults">`)
	for _, f := range run.Faults {
		w.Printf("<tr><td>%s</td><td>%s</td></tr>\n", formatPeriod(f), f.Text)
	}
	w.Printf("</table></section>\n")
}

// writeRerun writes the command that reproduces the run.
func writeRerun(w *markup.Writer, run *trace.Run, command string) {
	w.Printf("<section><h2>Run it again</h2>\n")
	if run.Unrepeatable {
		w.Printf("<p>%s</p>\n", unrepeatable)
	}
	w.Printf(`<pre>%s</pre>`+"\n", command)
	w.Printf(`<p class="soft">%d members, %s of virtual time, %d events.`,
		run.Members, formatTime(run.Length), len(run.Events))
	if run.Hash != "" {
		w.Printf(" Hash %s: it changes when your program does something else.", run.Hash)
	}
	w.Printf("</p></section>\n")
}

//go:embed style.css
var style string
