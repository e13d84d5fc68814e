package report

import (
	"regexp"
	"strconv"

	"github.com/castaway-kv/castaway/rafttest/internal/trace"
)

// entryNumber matches a mention of a log entry, such as "entry 7", and captures the index.
var entryNumber = regexp.MustCompile(`\bentr(?:y|ies) (\d{1,9})\b`)

// firstMentionedIndex returns the first log index that text mentions, as in "entry 7", or 0 if there is none.
func firstMentionedIndex(text string) (index int) {
	if found := entryNumber.FindStringSubmatch(text); found != nil {
		index, _ = strconv.Atoi(found[1])
	}
	return index
}

// findingIndex returns the first log index that the description of failure f mentions, or 0 if there is none.
func findingIndex(f *trace.Finding) int {
	text := f.Summary
	for _, s := range f.Steps {
		text += "\n" + s.Text
	}
	return firstMentionedIndex(text)
}

// windowAround returns a range of log indexes around focusIndex, which is empty if that is 0.
func windowAround(focusIndex, columns int, c *cluster) logWindow {
	if focusIndex == 0 {
		return logWindow{}
	}

	firstIndex := 1
	for _, m := range c.members {
		if _, ok := m.log[0]; ok { // this Raft counts from 0
			firstIndex = 0
		}
	}
	from := max(firstIndex, focusIndex-(columns+1)/2)
	return logWindow{from, from + columns, focusIndex}
}
