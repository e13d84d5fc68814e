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
)

func isCovered(cell string) bool { return cell == tested || cell == accepted }

func isGap(cell string) bool { return cell != "" && !isCovered(cell) && cell != inOtherShard }

func (r *row) has(matches func(cell string) bool) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(r.cells)), matches)
}

// isNeverHit reports whether no fault has hit a site, also in other shards as far as this one can tell.
func (r *row) isNeverHit() bool {
	isLate := r.has(func(cell string) bool { return cell == tooLate })
	return !r.has(func(cell string) bool { return isCovered(cell) || (cell == inOtherShard && !isLate) })
}

// gap returns why some runs with a kind of fault have not tested a site, or "".
func (r *row) gap(kind faults.Kind) string {
	if isGap(r.cells[kind]) {
		return r.cells[kind]
	}
	return r.interruptions[kind]
}

// isComplete reports whether a site has passed all its faults.
func (r *row) isComplete() bool {
	isAccepted := func(cell string) bool { return cell == accepted }
	return !r.has(isGap) && !r.has(isAccepted) && len(r.interruptions) == 0
}

// Table returns which site has had which fault, and why others were not tested. Warnings has the sites without any.
func (s *Search) Table() string {
	const maxCompleteRows = 20
	rows := slices.DeleteFunc(slices.Clone(s.rows), (*row).isNeverHit)
	kinds := slices.DeleteFunc(slices.Clone(aimedKinds), func(k aimedKind) bool {
		return !slices.ContainsFunc(rows, func(r *row) bool { return r.cells[k.kind] != "" })
	})

	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	addLine := func(cellOf func(aimedKind) string, site string) {
		for _, k := range kinds {
			_, _ = fmt.Fprint(table, cellOf(k), "\t")
		}
		_, _ = fmt.Fprintln(table, site)
	}

	addLine(func(k aimedKind) string { return k.heading }, "site")
	complete := 0
	for _, r := range rows {
		if r.isComplete() {
			complete++
		}
		if !r.isComplete() || complete <= maxCompleteRows {
			addLine(r.mark, r.Site.String())
		}
	}
	_ = table.Flush() // a strings.Builder does not fail

	if complete > maxCompleteRows {
		var scope string
		if s.config.Shards > 1 {
			scope = " of this shard"
		}
		fmt.Fprintf(&text, "%s had every fault%s.\n", english.Count(complete-maxCompleteRows, "more site"), scope)
	}
	notes := append(s.untested(rows), "Code that did not run, or only during an outage, is not listed.")
	return text.String() + strings.Join(notes, "\n")
}

func (r *row) mark(k aimedKind) string {
	switch {
	case isGap(r.cells[k.kind]):
		return "NO"
	case r.interruptions[k.kind] != "" && r.cells[k.kind] != accepted:
		return "part"
	}
	return cmp.Or(r.cells[k.kind], "-")
}

// untested returns a sentence for each reason why some rows lack a fault.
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
		lines = append(lines, "Not tested, because "+reason+":\n    "+strings.Join(list, "\n    "))
	}
	return lines
}

// Warnings returns the gaps that a user should learn of even without the table.
func (s *Search) Warnings() (lines []string) {
	for _, r := range s.rows {
		if kinds := s.kindsAt(&r.Usage, 0); r.isNeverHit() && len(kinds) > 0 && len(s.config.Only) < 2 {
			lines = append(lines, fmt.Sprintf("Never hit: %v: %s", r.Site, r.whyNeverHit(kinds)))
		}
	}

	lines = append(lines, s.formatKindsWithoutEffect()...)
	lines = append(lines, s.formatInterruptions()...)
	if len(s.queue) > 0 {
		lines = append(lines, fmt.Sprintf("%s left, because %s", english.Count(len(s.queue), "aimed run"), overBudget))
	}
	return lines
}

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

// formatKindsWithoutEffect returns a warning for each kind of fault that should have let a lease expire, but has had no
// effect anywhere. The faults of watches get none, because the watch of an election often has no event at all.
func (s *Search) formatKindsWithoutEffect() (lines []string) {
	isWithoutEffect := func(cell string) bool {
		return cell == noLease || cell == leaseSurvived || cell == callerStopped
	}
	for _, k := range aimedKinds {
		var cells []string
		for _, r := range s.rows {
			if r.HasLease {
				cells = append(cells, r.cells[k.kind])
			}
		}

		i := slices.IndexFunc(cells, isWithoutEffect)
		if i >= 0 && !slices.ContainsFunc(cells, isCovered) && !slices.Contains(cells, inOtherShard) {
			lines = append(lines, fmt.Sprintf("No aimed run tested %s, because %s", k.kind, cells[i]))
		}
	}
	return lines
}

// formatInterruptions returns a warning for each reason why a run that has found its call has tested nothing.
func (s *Search) formatInterruptions() (lines []string) {
	for _, r := range s.rows {
		for kind, reason := range r.interruptions {
			// A short test cuts many faults short. That matters if it hides a former leader, and under Only.
			switch {
			case reason != cutShort || len(s.config.Only) > 0:
				lines = append(lines, "Not every run was tested, because "+reason)
			case kind == faults.ProgramPause && r.HasLease:
				lines = append(lines, "Not every pause outlasted its lease, because "+reason)
			}
		}
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}
