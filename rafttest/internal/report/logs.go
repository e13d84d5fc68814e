package report

import (
	"regexp"
	"strconv"

	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// entryNumber matches a mention of a log entry, such as "entry 7", and captures the index.
var entryNumber = regexp.MustCompile(`\bentr(?:y|ies) (\d+)`)

// firstMentionedIndex returns the first log index that sentences mention, as in "entry 7", or 0 if there is none.
func firstMentionedIndex(sentences ...string) int {
	for _, s := range sentences {
		if found := entryNumber.FindStringSubmatch(s); found != nil {
			if index, err := strconv.Atoi(found[1]); err == nil {
				return index
			}
		}
	}
	return 0
}

// findingIndex returns the first log index that the description of failure f mentions, or 0 if there is none.
func findingIndex(f *trace.Finding) int {
	sentences := []string{f.Summary}
	for _, s := range f.Steps {
		sentences = append(sentences, s.Text)
	}
	return firstMentionedIndex(sentences...)
}

// windowAround returns the range of log indexes to draw around focusIndex. The range is empty if focusIndex is 0.
func windowAround(focusIndex int, c *cluster) logWindow {
	const before, columns = 5, 9
	if focusIndex == 0 {
		return logWindow{}
	}
	from := max(firstIndex(c), focusIndex-before)
	return logWindow{from, from + columns, focusIndex}
}

// firstIndex returns the index at which the logs of the Raft under test start: 0 or 1.
func firstIndex(c *cluster) int {
	for id := range c.members {
		if _, ok := c.members[id].log[0]; ok {
			return 0
		}
	}
	return 1
}

// writeLogs writes the members' logs as an HTML table with a column per index. It shows the entries around focusIndex,
// or the last entries if focusIndex is 0.
func writeLogs(w *markup.Writer, c *cluster, focusIndex int) {
	const columns = 16
	last := 0
	for id := range c.members {
		last = max(last, c.members[id].last)
	}
	if last == 0 {
		return
	}
	from := max(firstIndex(c), last-columns+1)
	if focusIndex > 0 {
		from = max(firstIndex(c), min(from, focusIndex-3))
	}
	to := min(last, from+columns-1)
	w.Printf(`<section><h2>The logs at that moment</h2><p class="soft">Reconstructed from the messages. ` +
		`A number is the entry's term; below it is the command. ` +
		`Entries with a solid border were applied.</p>` + "\n" +
		`<div class="scroll" role="group" aria-label="logs" tabindex="0"><table class="logs"><tr><td></td>`)
	for i := from; i <= to; i++ {
		w.Printf(`<th scope="col">%d</th>`, i)
	}
	w.Printf("</tr>\n")
	for id := range c.members {
		m := &c.members[id]
		w.Printf(`<tr><th scope="row">member %d<p class="soft">%s</p></th>`, id, m.formatRole())
		for i := from; i <= to; i++ {
			if end := min(m.snapshot, to); end > 0 && i <= end {
				w.Printf(`<td class="entry snapshot applied" colspan="%d">snapshot</td>`, end-i+1)
				i = end
			} else if e, ok := m.log[i]; ok {
				w.Printf(`<td class="%s"><b>%s</b>%s</td>`,
					cellClass(m, i, i == focusIndex), formatTerm(e), markup.Clip(e.Command, 12))
			} else {
				w.Printf("<td></td>")
			}
		}
		w.Printf("</tr>\n")
	}
	w.Printf("</table></div></section>\n")
}
