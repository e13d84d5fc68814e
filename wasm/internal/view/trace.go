package view

import (
	"slices"
	"sort"

	"github.com/castaway-kv/castaway/internal/cow"
	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// traceLines returns the latest notable events up to the playhead, formatted for the trace panel, oldest first.
func (b *Builder) traceLines() []protocol.TraceLine {
	var all []int32
	idx := b.updateIndex(b.playhead())
	until := b.timeline.NumLandmarksUntil(b.timeline.World().Steps())
	// Responses and other events each get half of the lines.
	for _, numbers := range []*cow.Vector[int32]{&idx.responseLines, &idx.otherLines} {
		n := sort.Search(numbers.Len(), func(i int) bool { return int(numbers.At(i)) >= until })
		for room := maxTraceLines / 2; n > 0 && room > 0; n-- {
			if number := numbers.At(n - 1); b.traceLine(idx, number).Text != "" {
				all = append(all, number)
				room--
			}
		}
	}

	slices.Sort(all)
	var list []protocol.TraceLine
	for _, number := range all {
		list = append(list, b.traceLine(idx, number))
	}
	return list
}

// traceLine formats the current branch's recorded event at eventIndex for the trace panel, and caches the line in idx.
// The line's Text is empty if the panel omits that event.
func (b *Builder) traceLine(idx *runIndex, eventIndex int32) protocol.TraceLine {
	line, ok := idx.lineCache[eventIndex]
	if !ok {
		if len(idx.lineCache) > 4*maxTraceLines {
			clear(idx.lineCache)
		}
		mark := b.timeline.Landmark(int(eventIndex))
		if text, ok := mark.Sentence(); ok {
			line = protocol.TraceLine{
				Time: int64(mark.Time),
				Kind: lineKind(mark.Kind),
				Text: display.Clip(display.ExpandTxn(text, mark.Request)),
			}
		}
		if mark.Kind == trace.OpCompleted && idx.ops.At(mark.Op).isStale {
			line.Kind = protocol.LineStale
			line.Text += " (stale)"
		}
		idx.lineCache[eventIndex] = line
	}
	return line
}

// lineKind returns the category that determines how the UI styles a trace event of kind k.
func lineKind(k trace.Kind) protocol.LineKind {
	switch k {
	case trace.RoleChanged:
		return protocol.LineElection
	case trace.MemberCrashed, trace.MemberStarted, trace.StartFailed, trace.MemberRemoved, trace.ActionDone,
		trace.ActionSkipped, trace.ActionWithoutEffect, trace.TransferBlocked, trace.TransferAborted,
		trace.PropertyViolated:
		return protocol.LineFault
	case trace.OpCompleted, trace.WatchDelivered:
		return protocol.LineResponse
	case trace.OpRefused:
		return protocol.LineRefused
	case trace.OpUnknown:
		return protocol.LineUnknown
	default:
		return protocol.LineOther
	}
}

// consoleOps returns the latest requests typed into the playground's console, with their state at the playback
// position.
func (b *Builder) consoleOps() (list []protocol.Op) {
	count := b.timeline.World().Steps()
	id := b.timeline.Branch()
	idx := b.updateIndex(b.playhead())

	// Skip the requests that were sent after the playhead.
	n := len(idx.console)
	for n > 0 && b.timeline.Landmark(int(idx.ops.At(idx.console[n-1]).called)).Count > count {
		n--
	}
	for _, i := range tail(idx.console[:n], maxConsoleOps) {
		list = append(list, b.opAt(id, idx, i, count))
	}
	return list
}
