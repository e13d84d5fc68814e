package session

import (
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/timeline"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// A run is saved as text that contains only what can't be computed again: the scenario and the
// actions of the page. Numbers end with a colon, and texts begin with their length.
const (
	savedFormat = "castaway run 1"
	// maxSaved bounds the text in bytes. A browser stores about 5 MB for a page.
	maxSaved = 2 << 20
)

// save returns the run as text, with all its branches. If that is too long, it returns only the
// current branch, without the actions that could be undone.
func (s *Session) save() string {
	var k saver
	branches := s.timeline.Branches()
	index := map[timeline.BranchID]int{timeline.NoBranch: -1}
	for i := range branches {
		index[branches[i].ID] = i
	}
	compared := -1
	if s.compared != nil {
		compared = index[s.compared.id]
	}
	k.header(len(branches), index[s.timeline.Branch()], compared)
	bases := map[timeline.BranchID]string{}
	for _, b := range branches {
		p := s.paths[b.ID]
		bases[b.ID] = p.base()
		k.path(p, index[b.Parent], b.At, bases[b.Parent])
	}
	if len(k) > maxSaved {
		k = nil
		k.header(1, 0, -1)
		k.path(&path{scenario: s.current().scenario, label: "main"}, -1, 0, "")
	}
	return string(k)
}

// saver writes a saved run.
type saver []byte

func (k *saver) number(n int) { *k = append(strconv.AppendInt(*k, int64(n), 10), ':') }

func (k *saver) text(s string) {
	k.number(len(s))
	*k = append(*k, s...)
}

func (k *saver) header(branches, current, compared int) {
	k.text(savedFormat)
	k.number(branches)
	k.number(current)
	k.number(compared)
}

// base returns the scenario before all actions.
func (p *path) base() string {
	if len(p.acts) > 0 {
		return p.acts[0].before.String()
	}
	return p.scenario.String()
}

// path encodes a branch. before is the base scenario of its parent, which is usually the same.
func (k *saver) path(p *path, parent int, at unit.Time, before string) {
	k.number(parent)
	k.number(int(at))
	k.text(p.label)
	if base := p.base(); base != before {
		k.text(base)
	} else {
		k.text("")
	}
	k.acts(p.acts)
	k.acts(p.undone)
	k.number(p.own)
	if p.byAct {
		k.number(1)
	} else {
		k.number(0)
	}
}

func (k *saver) acts(list []act) {
	k.number(len(list))
	for i := range list {
		k.number(int(list[i].at))
		k.text(list[i].text)
	}
}

// savedReader reads a saved run. Anybody may have written it, so it checks everything.
type savedReader struct {
	rest string
	bad  bool
}

// number decodes a number between least and most.
func (r *savedReader) number(least, most int) int {
	digits, rest, ended := strings.Cut(r.rest, ":")
	n, err := strconv.Atoi(digits)
	if r.rest = rest; !ended || err != nil || n < least || n > most {
		r.bad, r.rest = true, ""
		return least
	}
	return n
}

func (r *savedReader) text() string {
	n := r.number(0, maxSaved)
	if n > len(r.rest) {
		r.bad, r.rest = true, ""
		return ""
	}
	s := r.rest[:n]
	r.rest = r.rest[n:]
	return s
}

func (r *savedReader) time() unit.Time { return unit.Time(r.number(0, int(scenario.MaxRun))) }

func (r *savedReader) acts() []act {
	var list []act
	for range r.number(0, maxAdded) {
		list = append(list, act{at: r.time(), text: r.text()})
	}
	return list
}

// savedBranch is a branch of a saved run. Its path has no scenario yet.
type savedBranch struct {
	path
	parent int
	at     unit.Time
	// base is the scenario before the actions, or "" if it is the same as the parent's.
	base string
}

// path decodes branch i, whose parent comes before it.
func (r *savedReader) path(i int) savedBranch {
	b := savedBranch{parent: r.number(min(i-1, 0), i-1), at: r.time()}
	b.label, b.base, b.acts, b.undone = shorten(r.text(), maxLabel), r.text(), r.acts(), r.acts()
	b.own, b.byAct = r.number(0, len(b.acts)), r.number(0, 1) == 1
	return b
}
