package check

import (
	"fmt"
	"strconv"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/linearize"
)

// Gap is a check that wasn't made, reduced to what a [Tally] needs. It's small enough to keep for many runs.
type Gap struct {
	// Key is the same for this gap in every run, even if its time or its reason differs.
	Key  string
	Kind Kind
	Text string
	Need Need
}

// Gaps returns the checks that weren't made, except for the routine ones.
func (l List) Gaps() (gaps []Gap) {
	for _, c := range l {
		needsNoHistory := c.Subject == Linearizability && c.Need == Optional // as in an experiment about elections
		if c.Result == linearize.NotChecked && !c.IsRoutine && !needsNoHistory {
			gaps = append(gaps, Gap{c.key(), c.Kind, c.Text, c.Need})
		}
	}
	return gaps
}

func (c Check) key() string {
	switch {
	case c.Skip == nil:
		return fmt.Sprint(c.Kind, c.Need, c.Subject)
	case c.Skip.WasUndone():
		// It takes several faults to lose data, and the simulator undoes whichever comes last. The combination is
		// untested if every run has had one of them undone.
		return "undone"
	case c.Skip.IsPartial || c.Skip.Statement == 0:
		return fmt.Sprint(c.Kind, c.Skip.Statement, c.Skip.Action)
	}
	return fmt.Sprint(c.Kind, c.Skip.Statement)
}

// Tally combines the gaps of many runs of one scenario or test. The zero value has no runs.
type Tally struct {
	runs int
	// positions maps the key of each group to its index.
	positions map[string]int
	// Groups has an entry for each gap, in the order in which they first appeared.
	Groups []GapGroup
}

// GapGroup is a gap and the runs in which it occurred. Its text comes from the first of those runs.
type GapGroup struct {
	Gap
	Seeds []uint64
	// varies is set if the text differs in another seed.
	varies bool
}

// Add adds a run.
func (t *Tally) Add(seed uint64, gaps []Gap) {
	if t.positions == nil {
		t.positions = map[string]int{}
	}

	t.runs++
	for _, gap := range gaps {
		i, isKnown := t.positions[gap.Key]
		if !isKnown {
			t.positions[gap.Key] = len(t.Groups)
			t.Groups = append(t.Groups, GapGroup{Gap: gap, Seeds: []uint64{seed}})
			continue
		}

		g := &t.Groups[i]
		if g.Seeds[len(g.Seeds)-1] != seed { // an action on several members can be skipped several times in one run
			g.Seeds = append(g.Seeds, seed)
			g.Need = min(g.Need, gap.Need)
			g.varies = g.varies || gap.Text != g.Text
		}
	}
}

// Missing returns the first gap that leaves the runs without a verdict, or nil if there is none.
func (t *Tally) Missing() *GapGroup {
	for i, g := range t.Groups {
		if g.Need.isUnmet(len(g.Seeds), t.runs) {
			return &t.Groups[i]
		}
	}
	return nil
}

// String returns the seeds and the gap, as in "seeds 3 and 7: liveness was not checked: …".
func (g GapGroup) String() string {
	text := FormatSeeds(g.Seeds) + ": " + g.Text
	if g.varies {
		text += fmt.Sprintf(" (with seed %d; the details vary)", g.Seeds[0])
	}
	return text
}

// FormatSeeds lists the first few seeds, as in "seeds 3, 7, and 12".
func FormatSeeds(seeds []uint64) string {
	const maxListed = 10
	var list []string
	for _, seed := range lists.First(seeds, maxListed) {
		list = append(list, strconv.FormatUint(seed, 10))
	}
	if more := len(seeds) - len(list); more > 0 {
		list = append(list, english.Number(more)+" more")
	}
	return english.Plural(len(seeds), "seed", "seeds") + " " + english.List(list)
}
