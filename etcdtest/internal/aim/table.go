package aim

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
)

// isCovered reports whether a fault has had its effect at a site, and the test has passed or accepted the failure.
func isCovered(cell string) bool { return cell == tested || cell == accepted }

// isGap reports whether a fault applies to a site, but has not been tested there. Such a cell holds the reason.
func isGap(cell string) bool { return cell != "" && !isCovered(cell) && cell != inOtherShard }

// states returns the cells of r, in no particular order.
func (r *row) states() []string { return slices.Collect(maps.Values(r.cells)) }

// isNeverHit reports whether no fault has been tested at a site. A cell of another shard is assumed to be tested there,
// unless this shard has found that the site runs only after the end of the faults, which holds in all shards.
func (r *row) isNeverHit() bool {
	states := r.states()
	isHitElsewhere := slices.Contains(states, inOtherShard) && !slices.Contains(states, tooLate)
	return !slices.ContainsFunc(states, isCovered) && !isHitElsewhere
}

// gap returns the reason why a kind of fault has not been tested at this site, or only in some of its runs. It returns
// "" if there is no such gap.
func (r *row) gap(kind faults.Kind) string {
	if isGap(r.cells[kind]) {
		return r.cells[kind]
	}
	return r.interruptions[kind]
}

// isComplete reports whether a site has passed all its faults.
func (r *row) isComplete() bool {
	states := r.states()
	return !slices.ContainsFunc(states, isGap) && !slices.Contains(states, accepted) && len(r.interruptions) == 0
}

// Table returns a table with a row for each site and a column for each kind of fault, followed by the reasons for its
// gaps. The sites at which no fault was tested come last.
func (s *Search) Table() string {
	const maxCompleteRows = 20
	rows := lists.Without(s.rows, (*row).isNeverHit)
	kinds := lists.Filter(aimedKinds, func(k aimedKind) bool {
		return slices.ContainsFunc(rows, func(r *row) bool { return r.cells[k.kind] != "" })
	})

	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	addLine := func(cellOf func(aimedKind) string, site string) {
		for _, k := range kinds {
			_, _ = fmt.Fprint(table, cellOf(k), "\t")
		}
		_, _ = fmt.Fprintln(table, site)
	}

	addLine(func(k aimedKind) string { return string(k.kind) }, "call site")
	complete := 0
	for _, r := range rows {
		if r.isComplete() {
			complete++
		}
		if !r.isComplete() || complete <= maxCompleteRows {
			addLine(r.mark, r.Site.String()+r.Site.Branches)
		}
	}
	_ = table.Flush() // a strings.Builder does not fail

	if complete > maxCompleteRows {
		var scope string
		if s.config.Shards > 1 {
			scope = " in this shard"
		}
		fmt.Fprintf(&text, "%s passed every fault%s.\n",
			english.Count(complete-maxCompleteRows, "more call site"), scope)
	}
	notes := append(s.untested(rows), s.omissions()...)
	notes = append(notes, "Code that never ran, or ran only during an outage, isn't listed.")
	return text.String() + strings.Join(notes, "\n")
}

// mark returns the text of a cell in the table: "NO" for a gap, "part" if a run was interrupted, "-" if the kind has no
// plan at this site, and otherwise the cell's state.
func (r *row) mark(k aimedKind) string {
	switch {
	case isGap(r.cells[k.kind]):
		return "NO"
	case r.interruptions[k.kind] != "" && r.cells[k.kind] != accepted:
		return "part"
	}
	return cmp.Or(r.cells[k.kind], "-")
}

// untested returns a paragraph for each reason for a gap in rows, which lists the first faults and sites with that
// reason.
func (s *Search) untested(rows []*row) (lines []string) {
	const maxListed = 3
	gaps := map[string][]string{}
	for _, r := range rows {
		for _, k := range aimedKinds {
			if reason := r.gap(k.kind); reason != "" {
				gaps[reason] = append(gaps[reason], fmt.Sprintf("%s at %v", k.kind, r.Site))
			}
		}
	}

	for _, reason := range slices.Sorted(maps.Keys(gaps)) {
		list := gaps[reason]
		if len(list) > maxListed {
			list = append(list[:maxListed], fmt.Sprint("and ", len(list)-maxListed, " more"))
		}
		lines = append(lines, "Not tested because "+reason+":\n    "+strings.Join(list, "\n    "))
	}
	return lines
}

// omissions returns the gaps that no cell shows.
func (s *Search) omissions() (lines []string) {
	for _, r := range s.rows {
		if kinds := s.kindsAt(&r.Usage, 0); r.isNeverHit() && len(kinds) > 0 && len(s.config.Only) < 2 {
			lines = append(lines, fmt.Sprintf("No fault was tested at %v because %s", r.Site, r.whyNeverHit(kinds)))
		}
	}

	if len(s.queue) > 0 {
		skipped := english.Count(len(s.queue), "aimed run")
		lines = append(lines, fmt.Sprintf("Skipped %s because %s", skipped, overBudget))
	}
	return lines
}

// whyNeverHit returns the reason why none of the kinds has been tested at this site.
func (r *row) whyNeverHit(kinds []aimedKind) string {
	for _, k := range kinds {
		if isGap(r.cells[k.kind]) {
			return r.cells[k.kind]
		}
	}
	if r.Count == 0 {
		return tooLate
	}
	return tooDeep
}

// LeaseGap returns why a complete search has not tested what the program does when it loses a lease, and how to ask for
// less. It returns "" if there is no such gap. Faults of watches need no such check, because it is normal that a watch
// has no event to miss, for example in an election.
func (s *Search) LeaseGap() string {
	isWithoutEffect := func(cell string) bool {
		return cell == noLease || cell == leaseSurvived || cell == callerStopped || cell == cutShort
	}
	for _, kind := range []faults.Kind{faults.ProgramPause, faults.LeaseOutage} {
		remedy := ".\nTo pass without testing that, use etcdtest.Without(" + constantOf(kind) + ")."
		var cells []string
		for _, r := range s.rows {
			if !r.HasLease {
				continue
			}
			cells = append(cells, r.cells[kind])

			// It is normal that a short test ends during a fault, but then it misses what a former leader does next. If
			// the test does wait, the program itself has ended that run, and another may have covered the site.
			isCutShort := kind == faults.ProgramPause && r.interruptions[kind] == cutShort
			if isCutShort && (s.waited == 0 || !isCovered(r.cells[kind])) {
				return fmt.Sprintf("the pause at %v didn't outlast its lease because %s%s", r.Site, cutShort, remedy)
			}
		}

		i := slices.IndexFunc(cells, isWithoutEffect)
		mayBeTested := slices.ContainsFunc(cells, isCovered) || slices.Contains(cells, inOtherShard)
		if i >= 0 && !mayBeTested {
			return fmt.Sprintf("no aimed run tested %s because %s%s", kind, cells[i], remedy)
		}
	}
	return ""
}
