package explain

import (
	"cmp"
	_ "embed"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

//go:embed style.css
var style string

// maxListed limits the list of all events, and with it the size of the page.
const maxListed = 3000

// HTML returns the report of a run that has a finding. command is shown as the way to repeat the run.
func HTML(run *trace.Run, command string) string { return formatPage(run, sections(run), command) }

func formatPage(run *trace.Run, list []section, command string) string {
	w := markup.NewPage(list[0].title+" · "+run.Test, style)
	w.Printf("<header><b>castaway</b> %s, seed %d</header>\n<main>", run.Test, run.Seed)

	for i, s := range list {
		level := min(i+1, 2)
		w.Printf("<section><h%d>%s</h%d>\n<p>%s</p>\n", level, s.title, level, s.introduction)
		writeEvents(w, run, s.events)
		if len(s.lines) > 0 {
			w.Printf("<pre>%s</pre>\n", strings.Join(s.lines, "\n"))
		}
		w.Printf(`<p class="soft">%s</p></section>`+"\n", s.advice)
	}

	w.Printf("<section><h2>Run it again</h2><pre>%s</pre>\n", command)
	if all := run.Events; len(all) > 0 {
		listed := lists.Last(all, maxListed)
		w.Printf("<details><summary>The last %d of %d events</summary><pre>%s</pre></details>\n",
			len(listed), max(len(all), all[len(all)-1].Number), formatEvents(listed))
	}
	w.Printf("</section></main>\n")
	return w.String()
}

// laneLabel matches what fits into a circle of a name such as "client a" or "server-0-2".
var laneLabel = regexp.MustCompile(`\b\w\d?$`)

// laneWidth is the distance between the members in a diagram, in pixels.
const laneWidth = 36

// writeEvents writes a sequence diagram, with a row for each event and its description.
func writeEvents(w *markup.Writer, run *trace.Run, events []*trace.Event) {
	lanes := countNodes(run)
	x := func(member int) int { return member*laneWidth + laneWidth/2 }
	for _, e := range events {
		class := ""
		isSame := func(f *trace.Event) bool { return f.Number == e.Number }
		if run.Finding != nil && slices.ContainsFunc(run.Finding.Events, isSame) {
			class = "evidence"
		}
		w.Printf(`<div class="event %s" style="--members:%d"><div class="lanes">`, class, lanes)

		w.Printf(`<svg viewBox="0 0 %d 40" aria-hidden="true">`, lanes*laneWidth)
		if e.Request != nil && e.Member != e.Peer {
			// The arrow ends at the edge of the member's circle.
			from := x(e.Member) + 12*cmp.Compare(e.Peer, e.Member)
			to := x(e.Peer)
			if e.Kind != trace.RequestSent && e.Kind != trace.ReplySent {
				from, to = to, from
			}
			barb := to + 7*cmp.Compare(from, to)
			w.Printf(`<path d="M%d 20H%dM%d 15L%d 20 %d 25"/>`, from, to, barb, to, barb)
		}
		if e.Member >= 0 {
			name := cmp.Or(e.MemberName, strconv.Itoa(e.Member))
			w.Printf(`<circle cx="%d" cy="20" r="11"/><text x="%d" y="25">%s</text>`,
				x(e.Member), x(e.Member), laneLabel.FindString(name))
		}

		w.Printf("</svg></div><p><time>%s</time> %s <code>%s</code></p></div>\n",
			formatWhen(e), e.String(), formatCode(e))
	}
}
