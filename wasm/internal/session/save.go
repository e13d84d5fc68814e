package session

import (
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/describe"
)

// A saved run contains only what can't be recomputed: the scenario and the user's actions. In the encoding, a number
// ends with a colon, and a string is prefixed with its length.
const (
	savedFormat = "castaway run 1"
	// maxSavedBytes limits the size of a saved run. Browsers store about 5 MB per origin.
	maxSavedBytes = 2 << 20
)

// save returns the run as text, with all its branches. If that is too long, it returns only the
// current branch, without the actions that could be undone.
func (s *Session) save() string {
	var w saveWriter
	branches := s.timeline.Branches()
	index := map[timeline.BranchID]int{timeline.NoBranch: -1}
	for i := range branches {
		index[branches[i].ID] = i
	}
	w.header(len(branches), index[s.timeline.Branch()], index[s.compared])
	bases := map[timeline.BranchID]string{}
	for _, b := range branches {
		br := s.branches[b.ID]
		bases[b.ID] = br.baseScenario()
		w.branch(br, index[b.Parent], b.At, bases[b.Parent])
	}
	if len(w) > maxSavedBytes {
		w = nil
		w.header(1, 0, -1)
		w.branch(&branch{scenario: s.currentBranch().scenario, label: "main"}, -1, 0, "")
	}
	return string(w)
}

// saveWriter writes a saved run.
type saveWriter []byte

func (w *saveWriter) number(n int) { *w = append(strconv.AppendInt(*w, int64(n), 10), ':') }

func (w *saveWriter) text(s string) {
	w.number(len(s))
	*w = append(*w, s...)
}

func (w *saveWriter) header(branches, current, compared int) {
	w.text(savedFormat)
	w.number(branches)
	w.number(current)
	w.number(compared)
}

// baseScenario returns the scenario text without the user's actions.
func (br *branch) baseScenario() string {
	if len(br.actions) > 0 {
		return br.actions[0].before.String()
	}
	return br.scenario.String()
}

// branch encodes a branch. Its base scenario is omitted if it equals parentBase, as it usually does.
func (w *saveWriter) branch(br *branch, parent int, at unit.Time, parentBase string) {
	w.number(parent)
	w.number(int(at))
	w.text(br.label)
	if base := br.baseScenario(); base != parentBase {
		w.text(base)
	} else {
		w.text("")
	}
	w.actions(br.actions)
	w.actions(br.undone)
	w.number(br.numInherited)
	if br.forkedByAction {
		w.number(1)
	} else {
		w.number(0)
	}
}

func (w *saveWriter) actions(list []userAction) {
	w.number(len(list))
	for i := range list {
		w.number(int(list[i].at))
		w.text(list[i].text)
	}
}

// saveReader decodes a saved run, which is untrusted input. After an error, failed is set and reads return defaults.
type saveReader struct {
	rest   string
	failed bool
}

// number decodes a number in the range [lo, hi].
func (r *saveReader) number(lo, hi int) int {
	digits, rest, ended := strings.Cut(r.rest, ":")
	n, err := strconv.Atoi(digits)
	if r.rest = rest; !ended || err != nil || n < lo || n > hi {
		r.failed, r.rest = true, ""
		return lo
	}
	return n
}

func (r *saveReader) text() string {
	n := r.number(0, maxSavedBytes)
	if n > len(r.rest) {
		r.failed, r.rest = true, ""
		return ""
	}
	s := r.rest[:n]
	r.rest = r.rest[n:]
	return s
}

func (r *saveReader) time() unit.Time { return unit.Time(r.number(0, int(unit.MaxDuration))) }

func (r *saveReader) actions() []userAction {
	var list []userAction
	for range r.number(0, maxActions) {
		list = append(list, userAction{at: r.time(), text: r.text()})
	}
	return list
}

// savedBranch is a decoded branch whose scenario has not been parsed yet.
type savedBranch struct {
	branch
	parent int
	at     unit.Time
	// base is the scenario before the actions, or "" if it is the same as the parent's.
	base string
}

// branch decodes branch i, whose parent comes before it.
func (r *saveReader) branch(i int) savedBranch {
	b := savedBranch{parent: r.number(min(i-1, 0), i-1), at: r.time()}
	b.label = describe.Truncate(r.text(), maxLabelLength)
	b.base, b.actions, b.undone = r.text(), r.actions(), r.actions()
	b.numInherited, b.forkedByAction = r.number(0, len(b.actions)), r.number(0, 1) == 1
	return b
}
