package page

import (
	"regexp"
	"strconv"

	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// entryNumber finds the entry that a sentence is about.
var entryNumber = regexp.MustCompile(`\bentr(?:y|ies) (\d+)`)

// entryIn returns the index of the first entry that one of the sentences names, or 0.
func entryIn(sentences ...string) int {
	for _, s := range sentences {
		if found := entryNumber.FindStringSubmatch(s); found != nil {
			if index, err := strconv.Atoi(found[1]); err == nil {
				return index
			}
		}
	}
	return 0
}

// entryOf returns the index of the entry that a finding is about, or 0 if it is not about entries.
func entryOf(f *trace.Finding) int {
	sentences := []string{f.Summary}
	for _, s := range f.Steps {
		sentences = append(sentences, s.Text)
	}
	return entryIn(sentences...)
}

// around returns the part of the logs that shows an entry with its neighbours. It is empty if about is 0.
func around(about int, c *cluster) window {
	const before, columns = 5, 9
	if about == 0 {
		return window{}
	}
	from := max(first(c), about-before)
	return window{from, from + columns, about}
}

// first returns the first index that a log has: 0 or 1.
func first(c *cluster) int {
	for id := range c.members {
		if _, ok := c.members[id].log[0]; ok {
			return 0
		}
	}
	return 1
}

// logs writes the end of the members' logs as a table: a column for each index.
func logs(w *markup.Writer, c *cluster, about int) {
	const columns = 16
	last := 0
	for id := range c.members {
		last = max(last, c.members[id].last)
	}
	if last == 0 {
		return
	}
	from := max(first(c), last-columns+1)
	if about > 0 {
		from = max(first(c), min(from, about-3))
	}
	to := min(last, from+columns-1)
	w.Put(`<section><h2>The logs at that moment</h2><p class="soft">As far as messages tell. A number is the entry's term; below it is the command. ` +
		`Entries with a full edge were applied.</p>` + "\n" + `<div class="scroll" role="group" aria-label="logs" tabindex="0"><table class="logs"><tr><td></td>`)
	for i := from; i <= to; i++ {
		w.Put(`<th scope="col">%d</th>`, i)
	}
	w.Put("</tr>\n")
	for id := range c.members {
		m := &c.members[id]
		w.Put(`<tr><th scope="row">member %d</th>`, id)
		for i := from; i <= to; i++ {
			if e, ok := m.log[i]; ok {
				w.Put(`<td class="%s"><b>%s</b>%s</td>`, cellClass(m, i, i == about), termWord(e), markup.Clip(e.Command, 12))
			} else {
				w.Put("<td></td>")
			}
		}
		w.Put("</tr>\n")
	}
	w.Put("</table></div></section>\n")
}
