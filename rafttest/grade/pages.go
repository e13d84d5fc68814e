package main

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/markup"
)

// formatResultCounts formats the number of submissions with each result: "passed: 131, failed: 48, incomplete: 2".
func formatResultCounts(rows []row) string {
	counts := map[string]int{}
	for _, r := range rows {
		counts[r.Result]++
	}
	var parts []string
	for _, result := range []string{resultPassed, resultFailed, resultIncomplete, resultUntestable} {
		if n := counts[result]; n > 0 {
			parts = append(parts, fmt.Sprintf("%s: %d", result, n))
		}
	}
	return strings.Join(parts, ", ")
}

// groupByFinding groups the rows of failed submissions by their finding, the most frequent first.
func groupByFinding(rows []row) [][]row {
	groups := map[string][]row{}
	for _, r := range rows {
		if r.Result == resultFailed {
			groups[r.groupName()] = append(groups[r.groupName()], r)
		}
	}

	return slices.SortedFunc(maps.Values(groups), func(a, b []row) int {
		return cmp.Or(cmp.Compare(len(b), len(a)), cmp.Compare(a[0].groupName(), b[0].groupName()))
	})
}

// writeIndex writes the HTML overview of all results to the named file.
func writeIndex(name string, rows []row) error {
	rows = slices.SortedFunc(slices.Values(rows), func(a, b row) int { return cmp.Compare(a.ID, b.ID) })
	w := markup.NewPage("Results", "")
	w.Printf("<h1>%d submissions</h1>\n<p>%s</p>\n", len(rows), formatResultCounts(rows))

	if groups := groupByFinding(rows); len(groups) > 0 {
		w.Printf("<h2>What to explain again</h2>\n")
		w.Table("runs", "Students", "Finding", "Who")
		for _, group := range groups {
			who := link(group[0])
			for _, r := range group[1:] {
				who.Printf(", %s", link(r))
			}
			w.Row("", len(group), group[0].groupName(), who)
		}
		w.EndTable()
	}

	w.Printf("<h2>All submissions</h2>\n")
	w.Table("runs", "Submission", "Result", "Exercised", "Failed runs", "Property", "What happened")
	for _, r := range rows {
		w.Row("", link(r), r.Result, r.Exercised, r.formatFailedRuns(), r.Property, cmp.Or(r.Sentence, r.Remark))
	}
	w.EndTable()
	return os.WriteFile(name, []byte(w.String()), 0o644)
}

// link returns the ID of a submission, linked to its report if it has one.
func link(r row) *markup.Writer {
	if r.Page == "" {
		return markup.Sprintf("%s", r.ID)
	}
	return markup.Sprintf(`<a href="%s">%s</a>`, &url.URL{Path: r.Page}, r.ID)
}

// maxOutputBytes limits the program output that a report shows.
const maxOutputBytes = 10_000

// fallbackOutcome returns the outcome of a submission whose test wrote no report. Its page has the program's output.
func fallbackOutcome(r row, output string) outcome {
	if len(output) > maxOutputBytes {
		output = "…" + output[len(output)-maxOutputBytes:]
	}

	w := markup.NewPage(r.Result, "")
	w.Printf("<p>%s</p>\n<h1>%s</h1>\n", r.Result, r.Sentence)
	if output != "" {
		w.Printf("<h2>Output</h2><pre>%s</pre>\n", output)
	}
	return outcome{r, []byte(w.String())}
}
