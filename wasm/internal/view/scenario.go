package view

import (
	"cmp"
	"slices"

	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// Marks returns the captions (`say` lines) and bookmarks (`mark` lines) of sc, ordered by time.
func Marks(sc *scenario.Scenario) []protocol.Mark {
	var list []protocol.Mark
	for _, m := range sc.Marks() {
		list = append(list, protocol.Mark{Time: int64(m.At), Text: display.Clip(m.Name)})
	}
	for _, c := range sc.Captions() {
		list = append(list, protocol.Mark{Time: int64(c.At), Text: display.Clip(c.Text)})
	}
	slices.SortStableFunc(list, func(a, b protocol.Mark) int { return cmp.Compare(a.Time, b.Time) })
	return list
}

// maxCaptionLength is the maximum length of a caption, in characters.
const maxCaptionLength = 600

// captionAt returns the text of sc's last caption at or before now, or "" if there is none.
func captionAt(sc *scenario.Scenario, now unit.Time) string {
	text := ""
	for _, c := range sc.Captions() {
		if c.At <= now {
			text = c.Text
		}
	}
	return display.Truncate(text, maxCaptionLength)
}
