package run

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"slices"
	"strconv"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/terminal"
	"github.com/castaway-kv/castaway/fuzz/experiment"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/syntax"
)

// results prints an experiment. All variants have the same seeds, and at least one.
type results struct {
	all []*series
	// name is the argument that names the scenario.
	name string
	// measure and showsAll are the flags --measure and --verbose.
	measure  string
	showsAll bool
}

// count returns the number of runs that match.
func (r *results) count(matches func(experiment.Run) bool) (n int) {
	for _, v := range r.all {
		for _, run := range v.runs {
			if matches(run) {
				n++
			}
		}
	}
	return n
}

func (r *results) writeCSV(out *cli.Output) error {
	table := csv.NewWriter(out)
	table.Write(experiment.Columns) //nolint:errcheck // the error is sticky
	for _, v := range r.all {
		for _, run := range v.runs {
			table.Write(run.Cells(v.Name)) //nolint:errcheck // the error is sticky
		}
	}
	table.Flush()
	return cmp.Or(table.Error(), out.Flush())
}

// selectMeasures divides the measures for which some run has a value: those to print, those that are skipped because
// they are equal in all variants, and those that are printed only on request.
func (r *results) selectMeasures() (shown, equal, others []experiment.Measure) {
	for m := range experiment.NumMeasures {
		hasValue := r.count(func(run experiment.Run) bool { return run.Values[m].Kind != experiment.Empty }) > 0
		switch {
		case r.measure == m.String():
			shown = append(shown, m)
		case r.measure != "" || !hasValue: // --measure has selected another one, or there is nothing to print
		case r.showsAll:
			shown = append(shown, m)
		case m.Definition().Visibility == experiment.OnRequest:
			others = append(others, m)
		case len(r.all) > 1 && !r.variantsDiffer(m):
			equal = append(equal, m)
		default:
			shown = append(shown, m)
		}
	}

	// The outage says most about a fault. It's only listed last because the CSV's columns keep their order.
	if i := slices.Index(shown, experiment.Outage); i > 0 {
		shown = slices.Concat(shown[i:i+1], shown[:i], shown[i+1:])
	}
	return shown, equal, others
}

// variantsDiffer reports whether the statistics of m differ between the variants.
func (r *results) variantsDiffer(m experiment.Measure) bool {
	first := formatStatistics("", r.all[0], m)
	return slices.ContainsFunc(r.all, func(v *series) bool { return !slices.Equal(formatStatistics("", v, m), first) })
}

func statisticsHeader(title string) []string {
	return []string{title, "median", "p99", "max", "worst seed", "unfinished"}
}

// formatStatistics returns a row below statisticsHeader for one measure of a variant.
func formatStatistics(label string, v *series, m experiment.Measure) []string {
	s := experiment.Summarize(v.runs, m)
	worstSeed := "-"
	if s.Measured > 0 {
		worstSeed = strconv.FormatUint(s.WorstSeed, 10)
	}

	cells := []string{
		label, m.Format(s.Median), m.Format(s.P99), m.Format(s.Max), worstSeed, strconv.Itoa(s.Unfinished),
	}
	if s.Measured < len(v.runs) {
		cells = append(cells, fmt.Sprintf("(of %s)", english.Count(s.Measured, "run")))
	}
	return cells
}

// printMeasures prints a table with a row for each variant and measure. With several variants, each measure has a table
// of its own.
func (r *results) printMeasures(out *terminal.Printer) {
	shown, equal, others := r.selectMeasures()
	if len(shown)+len(equal)+len(others) == 0 { // every run has failed
		return
	}
	out.Text("Measured " + r.formatPeriod() + ".")
	if p := r.all[0].period; slices.Contains(shown, experiment.Outage) && p.OutageStart > p.Start {
		out.Text("Outages are counted from the first action.")
	}

	var rows [][]string
	for _, m := range shown {
		if len(r.all) == 1 {
			rows = append(rows, formatStatistics(m.String(), r.all[0], m))
			continue
		}

		variants := lists.Map(r.all, func(v *series) []string { return formatStatistics(v.Name, v, m) })
		out.Break()
		out.Numbers(statisticsHeader(m.String()), variants)
	}
	if len(rows) > 0 {
		out.Break()
		out.Numbers(statisticsHeader(r.all[0].Name), rows)
	}

	out.Break()
	if len(equal) > 0 {
		out.Text("The variants do not differ in " + english.List(syntax.Names(equal)) + ".")
	}
	if len(others) > 0 {
		out.Text("With -v, you also get " + english.List(syntax.Names(others)) + ".")
	}
}

// formatPeriod returns the simulated time that the measures cover, such as "from 500ms to 5s of each run".
func (r *results) formatPeriod() string {
	first := r.all[0]
	if slices.ContainsFunc(r.all, func(v *series) bool { return v.Scenario.Length() != first.Scenario.Length() }) {
		return fmt.Sprintf("from %v to the end of each run, which differs among the variants", first.period.Start)
	}
	return fmt.Sprintf("from %v to %v of each run", first.period.Start, first.Scenario.Length())
}
