package view

import (
	"fmt"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/describe"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/verdict"
)

// Limits on the lists in a frame.
const (
	maxLogEntries = 12
	maxKeys       = 200
	maxTraceLines = 40
	maxConsoleOps = 50
)

// Options selects what a frame shows.
type Options struct {
	protocol.ViewOptions
	// Compared is the branch to show next to the current one, or timeline.NoBranch.
	Compared timeline.BranchID
	// Live is set for the mirror of a running cluster, which has no end and whose clients come and go.
	Live bool
	// Seeking is set if the playhead is still moving to its target. The verdict may then be stale.
	Seeking bool
}

// Builder builds the frames of one timeline. It never moves the playhead.
type Builder struct {
	timeline    *timeline.Timeline
	scenarioOf  func(timeline.BranchID) *scenario.Scenario
	eventBudget int64
	// options are those of the latest call of Frame.
	options Options

	branches map[timeline.BranchID]*branchCache
	// divergence is the latest comparison of two branches, or nil.
	divergence *divergence
	// recorder is nil unless the inspector or the space-time diagram is shown.
	recorder   *eventRecorder
	entryCache entryCache
	// sentCurrent and sentCompared are the tracks that the UI has for the current and the compared branch.
	sentCurrent, sentCompared sentTracks
}

// branchCache holds what has been derived from the events of one branch.
type branchCache struct {
	scenario *scenario.Scenario
	index    *runIndex
	checker  *verdict.Checker
}

// NewBuilder returns a Builder for a timeline. scenarioOf returns the current scenario of a branch. eventBudget limits
// how many new events of a compared branch one frame simulates.
func NewBuilder(
	t *timeline.Timeline, scenarioOf func(timeline.BranchID) *scenario.Scenario, eventBudget int64,
) *Builder {
	return &Builder{
		timeline:    t,
		scenarioOf:  scenarioOf,
		eventBudget: eventBudget,
		branches:    map[timeline.BranchID]*branchCache{},
	}
}

// cache returns the cache of a branch, after creating it or adapting it to a changed scenario.
func (b *Builder) cache(id timeline.BranchID) *branchCache {
	c, sc := b.branches[id], b.scenarioOf(id)
	if c == nil {
		c = &branchCache{scenario: sc, index: newRunIndex(), checker: verdict.NewChecker(sc.Length())}
		b.branches[id] = c
	} else if c.scenario != sc {
		c.scenario = sc
		c.checker.SetEnd(sc.Length())
	}
	return c
}

// Invalidate discards everything derived from a branch, and stops its check in progress. Call it when events of the
// branch have been discarded, and when the branch is no longer needed.
func (b *Builder) Invalidate(id timeline.BranchID) {
	if c := b.branches[id]; c != nil {
		c.checker.Stop()
		delete(b.branches, id)
	}
	b.divergence = nil
}

// Frame returns the frame at the playhead. Its tracks are relative to those of the previous frame.
func (b *Builder) Frame(options Options) protocol.Frame {
	b.options = options
	b.syncRecorder()
	at := b.playhead()
	w, sc := at.world, b.scenarioOf(at.branch)
	comparison := b.comparison() // may simulate more of the other branch
	f := protocol.Frame{
		Time:         int64(w.Now()),
		Head:         int64(b.timeline.Head()),
		Events:       w.Steps(),
		Hash:         Hash(w),
		Rules:        sc.Rules(),
		Seed:         w.Config().Seed,
		Bug:          sc.Bug(),
		Summary:      describe.ClusterSummary(w),
		Caption:      captionAt(sc, w.Now()),
		Lesson:       lessonState(sc, w),
		Members:      b.members(w),
		Membership:   membership(w),
		BlockedLinks: blockedLinks(w),
		Links:        linkStates(w),
		Messages:     messagesInFlight(w),
		Store:        b.store(at),
		Trace:        b.traceLines(),
		Console:      b.consoleOps(),
		Verdict:      b.verdictAt(at),
		Branch:       int(at.branch),
		Inspection:   b.inspection(w),
		SpaceTime:    b.spaceTime(),
		Comparison:   comparison,
		Seeking:      options.Seeking,
	}
	f.Clients, f.ClientCount = listClients(w, options.Live)
	if next, ok := w.NextStepTime(); ok {
		f.Next = int64(next)
	}
	f.Tracks, f.TracksPatch = b.tracksUpdate(&b.sentCurrent, at)
	if !options.Seeking {
		b.cache(at.branch).checker.Prefetch(w)
	}
	return f
}

func (b *Builder) verdictAt(at playhead) protocol.Verdict {
	checker := b.cache(at.branch).checker
	v := checker.Verdict(at.world, b.options.Seeking)
	if b.options.Seeking || b.options.Live {
		return v
	}
	return checker.AddCrossCheck(at.world, v)
}

// PrepareVerdict does a bounded amount of checking, and reports whether the verdict at the playhead is ready.
func (b *Builder) PrepareVerdict() bool {
	return b.cache(b.timeline.Branch()).checker.Prepare(b.timeline.World())
}

// IndexRun records what the tracks need from the world at the playhead. Frame does this too, so IndexRun is needed only
// after simulating without building frames.
func (b *Builder) IndexRun() { b.updateIndex(b.playhead()) }

// FirstViolation returns the time of the first known violation in the current branch. If none is known yet, it checks
// the history up to the playhead.
func (b *Builder) FirstViolation() (at unit.Time, ok bool) {
	b.IndexRun()
	c := b.cache(b.timeline.Branch())
	if c.firstViolation() < 0 {
		c.checker.Verdict(b.timeline.World(), false)
	}
	at = c.firstViolation()
	return at, at >= 0
}

// firstViolation returns the time of the first known violation of any property, or −1.
func (c *branchCache) firstViolation() unit.Time {
	first := c.index.safetyViolationAt
	if at, ok := c.checker.FirstViolation(); ok && (first < 0 || at < first) {
		return at
	}
	return first
}

// Hash returns the hash of all events so far, in the format of Frame.Hash.
func Hash(w *raftsim.World) string { return fmt.Sprintf("%016x", w.Hash()) }
