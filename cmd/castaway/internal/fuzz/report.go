package fuzz

import (
	_ "embed" // for the style sheet
	"fmt"
	"maps"
	"math"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/fuzz/campaign"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/markup"
	"github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// reportFile is the name of the report in a campaign's directory.
const reportFile = "campaign.html"

//go:embed report.css
var reportStyle string

// campaignReport is the content of the HTML report of a campaign.
type campaignReport struct {
	total    *campaign.Total
	findings []listedFinding
}

// listedFinding is a failing or undecided run in the report.
type listedFinding struct {
	// label is the violated property, or undecidedLabel.
	label string
	// shrunk is the text of the scenario, or "" if the run was not shrunk.
	shrunk string
	// scenarioFile and reportFile are paths relative to the report, or "" if there is no such file.
	scenarioFile, reportFile string
}

// readFindings lists the findings in the campaign directory dir, for a report in the file named report. The directory
// has more of them than the shards' states know, because it outlives a damaged state and can be merged.
func readFindings(dir, report string) (list []listedFinding, err error) {
	found, err := filepath.Abs(filepath.Join(dir, foundDir))
	if err != nil {
		return nil, err
	}
	if report, err = filepath.Abs(report); err != nil {
		return nil, err
	}
	relative, err := filepath.Rel(filepath.Dir(report), found)
	if err != nil {
		return nil, err
	}

	files, err := os.ReadDir(found)
	for _, file := range files {
		// The files are named LABEL-DIGEST.scenario.
		name, ok := strings.CutSuffix(file.Name(), ".scenario")
		label, _, hasDigest := strings.CutLast(name, "-")
		if !ok || !hasDigest {
			continue
		}

		label, whole := strings.CutSuffix(label, wholeSuffix)
		f := listedFinding{label: label, scenarioFile: filepath.Join(relative, file.Name())}
		if !whole && label != undecidedLabel {
			if f.shrunk, err = cli.ReadText(filepath.Join(found, file.Name()), nil, scenario.MaxBytes); err != nil {
				return nil, err
			}
		}
		if _, err := os.Stat(filepath.Join(found, name+".html")); err == nil {
			f.reportFile = filepath.Join(relative, name+".html")
		}
		list = append(list, f)
	}
	return list, err
}

// save writes the report to the named file. Unless dir is "", its findings are those in that campaign directory.
func (r *campaignReport) save(name, dir string) (err error) {
	if dir != "" {
		r.findings, err = readFindings(dir, name)
	}
	if err == nil {
		err = cli.WriteFileAtomic(name, []byte(r.render()))
	}
	return cli.Failure(err)
}

// render returns the report as a self-contained HTML page.
func (r *campaignReport) render() string {
	const title = "Fuzzing campaign"
	w := markup.NewPage(title, reportStyle)
	w.Printf("<h1>%s</h1>\n", title)
	r.writeSummary(w)
	r.writeFindings(w)
	r.writeCoverage(w)
	r.writeNeverReached(w)
	r.writeImpossible(w)
	r.writeCounts(w)
	return w.String()
}

// writeSummary writes the verdict and the totals.
func (r *campaignReport) writeSummary(w *markup.Writer) {
	t := r.total
	failed := countFailed(t)

	settings := map[string]bool{}
	for _, s := range t.Shards {
		text := fmt.Sprintf("profile %s, seed %d", s.Profile, s.Seed)
		if s.Bug != "" {
			text += ", with the injected bug " + s.Bug
		}
		settings[text] = true
	}
	detail := strings.Join(slices.Sorted(maps.Keys(settings)), "; ") + " · castaway " + cli.Version()

	switch {
	case failed > 0 || slices.ContainsFunc(r.findings, func(f listedFinding) bool { return f.label != undecidedLabel }):
		w.Verdict("violation", "violations found", detail)
	case len(t.Incomplete) > 0:
		w.Verdict("undecided", "incomplete", strings.Join(t.Incomplete, "; "))
	case t.Undecided > 0:
		w.Verdict("undecided", "no violation, but not every run was decided", detail)
	case t.Runs == 0:
		w.Verdict("undecided", "no run finished", detail)
	default:
		// The first argument is the style sheet's name for the color of a success.
		w.Verdict("linearizable", "no violation", detail)
	}

	w.Printf(`<dl class="totals">`)
	for _, x := range [][2]string{
		{"runs", english.Number(t.Runs)},
		{"simulated", (time.Duration(t.Simulated) * time.Second).String()},
		{"features", english.Number(t.Features)},
		{"failed", english.Number(failed)},
		{"undecided", english.Number(t.Undecided)},
		{"cross-checked", english.Number(t.CrossChecks.Agreed + t.CrossChecks.Disagreed)},
	} {
		w.Printf("<div><dt>%s</dt><dd>%s</dd></div>", x[0], x[1])
	}
	w.Printf("</dl>\n")
}

// writeFindings writes a section for each violated property, and one for the undecided runs.
func (r *campaignReport) writeFindings(w *markup.Writer) {
	byLabel := map[string][]listedFinding{}
	for _, property := range r.total.Properties() {
		byLabel[property] = nil
	}
	for _, f := range r.findings {
		byLabel[f.label] = append(byLabel[f.label], f)
	}

	if len(byLabel) > 0 {
		w.Printf("<h2>Findings</h2>\n")
	}
	for _, label := range slices.Sorted(maps.Keys(byLabel)) {
		if label == undecidedLabel {
			w.Printf(`<h3 class="undecided">Undecided</h3><p class="soft">The checker ran out of steps. ` +
				"<code>castaway run</code> has a larger budget.</p>\n")
		} else {
			w.Printf(`<h3 class="violation">%s`, label)
			if n := r.total.Violations[label]; n > 0 {
				w.Printf(` <span class="soft">in %s of %s runs</span>`, english.Number(n), english.Number(r.total.Runs))
			}
			w.Printf(`</h3><p class="soft">%s</p>`+"\n", check.Meaning(label))
		}
		writeRuns(w, byLabel[label])
	}
}

// writeRuns writes the shrunk scenarios in list, and then links to the others.
func writeRuns(w *markup.Writer, list []listedFinding) {
	var whole []listedFinding
	for _, f := range list {
		if f.shrunk == "" {
			whole = append(whole, f)
			continue
		}
		steps, evidence, hasEvidence := strings.Cut(strings.TrimSpace(f.shrunk), "\n\n")
		w.Printf("<pre>%s</pre>\n", steps)
		if hasEvidence {
			w.Printf(`<pre class="evidence" tabindex="0">%s</pre>`+"\n", evidence)
		}
		if f.scenarioFile != "" {
			w.Printf("<p>%s</p>\n", f.links())
		}
	}
	if len(whole) == 0 {
		return
	}

	w.Printf("<details><summary>Runs before shrinking (%d)</summary><ul>\n", len(whole))
	for _, f := range whole {
		w.Printf("<li>%s</li>\n", f.links())
	}
	w.Printf("</ul></details>\n")
}

// links returns links to the files of f.
func (f *listedFinding) links() *markup.Writer {
	link := func(path, text string) *markup.Writer {
		return markup.Sprintf(`<a href="%s">%s</a>`, &url.URL{Path: filepath.ToSlash(path)}, text)
	}

	scenario := link(f.scenarioFile, filepath.Base(f.scenarioFile))
	if f.reportFile == "" {
		return scenario
	}
	return markup.Sprintf("%s · %s", link(f.reportFile, "Report with diagrams"), scenario)
}

// maxCurves is the number of shards whose coverage is plotted.
const maxCurves = 32

// writeCoverage plots the coverage of each shard over its runs. The labels are positioned in percent, outside the
// scaled drawing, so that they keep their size at any width.
func (r *campaignReport) writeCoverage(w *markup.Writer) {
	// The axis spans at least 10 runs, which also keeps its logarithm above 0.
	shards := lists.First(r.total.Shards, maxCurves)
	maxRuns := 10
	for _, s := range shards {
		maxRuns = max(maxRuns, s.Runs)
	}
	step := gridStep(r.total.Features)
	top := (r.total.Features/step + 1) * step
	x := func(runs int) string { return formatPercent(math.Log(float64(runs)) / math.Log(float64(maxRuns))) }
	y := func(features int) string { return formatPercent(1 - float64(features)/float64(top)) }

	w.Printf(`<h2>Coverage</h2><p class="soft">Features reached as the number of runs grows (logarithmic scale). ` +
		"A feature is an event kind combined with the member's role, or two such events in a row.")
	if n := len(r.total.Shards); n > maxCurves {
		w.Printf(" The curves are the first %d of %d shards.", maxCurves, n)
	} else if n > 1 {
		w.Printf(" Each curve is a shard.")
	}
	w.Printf(`</p><figure class="plot"><svg role="img" aria-label="Coverage grows to %d features in %d runs">`+"\n",
		r.total.Features, r.total.Runs)

	for n := 0; n <= top; n += step {
		w.Printf(`<line x2="100%%" y1="%[1]s%%" y2="%[1]s%%"/>`+
			`<text x="-8" y="%[1]s%%" dy="4" text-anchor="end">%s</text>`+"\n", y(n), english.Number(n))
	}
	for exponent := range len(strconv.Itoa(maxRuns)) {
		n := int(math.Pow10(exponent))
		w.Printf(`<line x1="%[1]s%%" x2="%[1]s%%" y2="100%%"/>`+
			`<text x="%[1]s%%" y="100%%" dy="20" text-anchor="middle">%s</text>`+"\n", x(n), formatShort(int64(n)))
	}

	w.Printf(`<line class="union" x2="100%%" y1="%[1]s%%" y2="%[1]s%%"/>`+
		`<text class="union" x="6" y="%[1]s%%" dy="-6">%s in total</text>`+"\n",
		y(r.total.Features), english.Number(r.total.Features))

	w.Printf(`<svg viewBox="0 0 100 100" preserveAspectRatio="none">`)
	for _, s := range shards {
		w.Printf(`<polyline points="`)
		for _, p := range append(slices.Clip(s.Growth), campaign.Sample{Runs: max(1, s.Runs), Features: s.Features}) {
			w.Printf("%s,%s ", x(p.Runs), y(p.Features))
		}
		w.Printf(`"/>` + "\n")
	}
	w.Printf("</svg></svg></figure>\n")
}

// gridStep returns a round distance between grid lines, of which at most five lie between 0 and n.
func gridStep(n int) int {
	for power := 1; ; power *= 10 {
		for _, step := range []int{power, 2 * power, 5 * power} {
			if n < 5*step {
				return step
			}
		}
	}
}

// topics lists what the report counts, with the heading of each table.
var topics = []struct {
	topic   campaign.Topic
	heading string
}{
	{campaign.Actions, "Faults and other actions"},
	{campaign.Messages, "Messages delivered"},
	{campaign.Refusals, "Errors returned to clients"},
	{campaign.Events, "Events"},
	{campaign.Causes, "Causes of drops and skips"},
}

// writeNeverReached lists what a run can contain, but none did.
func (r *campaignReport) writeNeverReached(w *markup.Writer) {
	w.Printf(`<h2>Never reached</h2><p class="soft">These never occurred in any run, ` +
		`so the campaign says nothing about them.</p><dl class="never">` + "\n")
	isEmpty := true
	for _, t := range topics {
		rows := slices.DeleteFunc(r.total.Counts.Rows(t.topic), func(row campaign.Row) bool {
			return row.Runs > 0 || row.WhyImpossible != ""
		})
		if len(rows) == 0 {
			continue
		}

		isEmpty = false
		w.Printf("<dt>%s</dt><dd>", t.heading)
		for _, row := range rows {
			w.Printf("<span>%s</span> ", row.Label)
		}
		w.Printf("</dd>\n")
	}
	w.Printf("</dl>\n")
	if isEmpty {
		w.Printf("<p>None.</p>\n")
	}
}

// writeImpossible lists what no run should contain, by reason.
func (r *campaignReport) writeImpossible(w *markup.Writer) {
	byReason := map[string][]campaign.Row{}
	for _, t := range topics {
		for _, row := range r.total.Counts.Rows(t.topic) {
			byReason[row.WhyImpossible] = append(byReason[row.WhyImpossible], row)
		}
	}
	delete(byReason, "")

	w.Printf(`<h2>Impossible</h2><p class="soft">These can't occur without a bug or a fault beyond the model.</p>` +
		`<dl class="never impossible">` + "\n")
	for _, reason := range slices.Sorted(maps.Keys(byReason)) {
		w.Printf("<dt>%s</dt><dd>", reason)
		for _, row := range byReason[reason] {
			w.Printf("<span>%s", row.Label)
			if row.Runs > 0 {
				w.Printf(`: <b class="rare">occurred in %s of the runs</b>`, english.Number(row.Runs))
			}
			w.Printf("</span> ")
		}
		w.Printf("</dd>\n")
	}
	w.Printf("</dl>\n")
}

// writeCounts writes a table for each topic, with a bar for the share of runs.
func (r *campaignReport) writeCounts(w *markup.Writer) {
	w.Printf(`<h2>What occurred</h2><p class="soft">The number of runs and the total count for each. Anything in ` +
		`fewer than 1%% of the runs is <b class="rare">rare</b>.</p><div class="topics">` + "\n")
	for _, t := range topics {
		rows := slices.DeleteFunc(r.total.Counts.Rows(t.topic), func(row campaign.Row) bool { return row.Runs == 0 })
		if len(rows) == 0 {
			continue
		}

		w.Printf("<section><h3>%s</h3>", t.heading)
		w.Table("", "", "", "runs", "times")
		for _, row := range rows {
			share := float64(row.Runs) / float64(max(row.Runs, r.total.Runs))
			class := ""
			if share < 0.01 {
				class = "rare"
			}
			bar := markup.Sprintf(`<div class="bar" style="width:%s%%"></div>`, formatPercent(share))
			w.Row(class, row.Label, bar, english.Number(row.Runs), formatShort(row.Times))
		}
		w.EndTable()
		w.Printf("</section>\n")
	}
	w.Printf("</div>\n")
}

// formatPercent formats a fraction as a percentage, without the sign.
func formatPercent(fraction float64) string { return strconv.FormatFloat(100*fraction, 'f', 1, 64) }

// formatShort formats n with at most four digits and a suffix for thousands, millions and so on, such as "120k".
func formatShort(n int64) string {
	suffix := 0
	// Round thousands are shortened too: 2000 becomes "2k".
	for ; n >= 10_000 || (n >= 1000 && n%1000 == 0); suffix++ {
		n = (n + 500) / 1000
	}
	return english.Number(n) + []string{"", "k", "M", "G", "T", "P", "E"}[suffix]
}
