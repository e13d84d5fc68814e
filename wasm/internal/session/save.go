package session

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/raftsim/display"
	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// A saved run contains only what can't be recomputed: the scenario and the user's actions. In the encoding, a number
// ends with a colon, and a string is prefixed with its length.
const (
	savedFormat = "castaway run 1"
	// maxSavedBytes limits the size of a saved run. Browsers store about 5 MB per origin.
	maxSavedBytes = 2 << 20
)

// save serializes the session with all its branches, for restoring after a page reload. If the result would exceed
// maxSavedBytes, it keeps only the current branch, without undo history.
func (s *Session) save() string {
	var w saveWriter
	branches := s.timeline.Branches()
	// A saved run refers to branches by position, because deleted branches leave gaps in the IDs.
	index := map[timeline.BranchID]int{timeline.NoBranch: -1}
	for i := range branches {
		index[branches[i].ID] = i
	}

	w.writeHeader(len(branches), index[s.timeline.Branch()], index[s.compared])
	bases := map[timeline.BranchID]string{}
	for _, b := range branches {
		br := s.branches[b.ID]
		bases[b.ID] = br.baseScenario()
		w.writeBranch(br, index[b.Parent], b.At, bases[b.Parent])
	}

	if len(w) > maxSavedBytes {
		w = nil
		// One branch, which is the current one. -1 means no compared branch here, and no parent below.
		w.writeHeader(1, 0, -1)
		w.writeBranch(&branch{scenario: s.currentBranch().scenario, label: "main"}, -1, 0, "")
	}
	return string(w)
}

// saveWriter is a buffer into which a session is serialized. saveReader decodes the result.
type saveWriter []byte

// writeInts appends each number in decimal, followed by a colon.
func (w *saveWriter) writeInts(numbers ...int) {
	for _, n := range numbers {
		*w = fmt.Append(*w, n, ":")
	}
}

// writeString appends s, prefixed with its length.
func (w *saveWriter) writeString(s string) {
	w.writeInts(len(s))
	*w = append(*w, s...)
}

// writeHeader appends the format version and the number of timeline branches. Two branch indexes follow: current is
// the branch being shown, and compared is the branch shown beside it, or -1 if there is none.
func (w *saveWriter) writeHeader(branches, current, compared int) {
	w.writeString(savedFormat)
	w.writeInts(branches, current, compared)
}

// baseScenario returns br's scenario text as it was before the user added faults or requests interactively.
func (br *branch) baseScenario() string {
	if len(br.actions) > 0 {
		return br.actions[0].before.String()
	}
	return br.scenario.String()
}

// writeBranch serializes br, which forked at forkTime from the branch at parentIndex. It omits br's scenario text
// (without user actions) if that equals parentText.
func (w *saveWriter) writeBranch(br *branch, parentIndex int, forkTime unit.Time, parentText string) {
	w.writeInts(parentIndex, int(forkTime))
	w.writeString(br.label)
	base := br.baseScenario()
	if base == parentText {
		base = ""
	}
	w.writeString(base)

	w.writeActions(br.actions)
	w.writeActions(br.undone)
	w.writeInts(br.numInherited)
	if br.forkedByAction {
		w.writeInts(1)
	} else {
		w.writeInts(0)
	}
}

// writeActions appends the length of list, and then the time and text of each action.
func (w *saveWriter) writeActions(list []userAction) {
	w.writeInts(len(list))
	for _, a := range list {
		w.writeInts(int(a.at))
		w.writeString(a.text)
	}
}

// saveReader decodes a saved run, which is untrusted input. After an error, failed is set and reads return defaults.
type saveReader struct {
	rest   string
	failed bool
}

// readInt decodes a colon-terminated integer. If it is not in [lo, hi], it sets r.failed and returns lo.
func (r *saveReader) readInt(lo, hi int) int {
	digits, rest, ended := strings.Cut(r.rest, ":")
	n, err := strconv.Atoi(digits)
	r.rest = rest
	if !ended || err != nil || n < lo || n > hi {
		r.failed = true
		r.rest = ""
		return lo
	}
	return n
}

// readString decodes a length-prefixed string.
func (r *saveReader) readString() string {
	n := r.readInt(0, maxSavedBytes)
	if n > len(r.rest) {
		r.failed = true
		r.rest = ""
		return ""
	}
	s := r.rest[:n]
	r.rest = r.rest[n:]
	return s
}

// readTime decodes a simulated time in nanoseconds.
func (r *saveReader) readTime() unit.Time { return unit.Time(r.readInt(0, int(unit.MaxDuration))) }

// readActions decodes a count, followed by the time and text of that many user actions.
func (r *saveReader) readActions() []userAction {
	var list []userAction
	for range r.readInt(0, maxActions) {
		list = append(list, userAction{at: r.readTime(), text: r.readString()})
	}
	return list
}

// savedBranch is a timeline branch decoded from a saved session. Its scenario is still text; buildScenario parses it.
type savedBranch struct {
	branch
	parent int
	at     unit.Time
	// head is how far the branch had been simulated.
	head position
	// base is the scenario text without the user's actions, or "" if it equals that of the parent branch.
	base string
}

// readBranch decodes the saved branch with index i, and checks that its parent has a lower index.
func (r *saveReader) readBranch(i int) savedBranch {
	// The parent of branch 0 must be -1, for none.
	b := savedBranch{parent: r.readInt(min(i-1, 0), i-1), at: r.readTime()}
	b.label = display.Truncate(r.readString(), maxLabelLength)
	b.base = r.readString()
	b.actions = r.readActions()
	b.undone = r.readActions()
	b.numInherited = r.readInt(0, len(b.actions))
	b.forkedByAction = r.readInt(0, 1) == 1
	return b
}
