package fuzz

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/fuzz/campaign"
)

// The report claims a clean campaign only if runs were made and all of them passed.
func TestReportVerdict(t *testing.T) {
	for _, test := range []struct {
		want     string
		total    campaign.Total
		findings []listedFinding
	}{
		{"linearizable", campaign.Total{Runs: 5}, nil},
		{"undecided", campaign.Total{}, nil},
		{"undecided", campaign.Total{Runs: 5, Undecided: 1}, []listedFinding{{label: undecidedLabel}}},
		{"violation", campaign.Total{Runs: 5, Violations: map[string]int{"Honesty": 1}}, nil},
		{"violation", campaign.Total{Runs: 5}, []listedFinding{{label: "Honesty"}}}, // the shard's state was lost
	} {
		page := (&campaignReport{&test.total, test.findings}).render()
		if !strings.Contains(page, `"chip `+test.want) || strings.Contains(page, "NaN") || strings.Contains(page, "%!") {
			t.Errorf("want %s:\n%s", test.want, page)
		}
	}
}

func TestReportContents(t *testing.T) {
	root := t.TempDir()
	dir, err := openDirectory(filepath.Join(root, "a #1"), nil)
	if err != nil {
		t.Fatal(err)
	}

	for _, name := range []string{"Honesty-01.scenario", "Honesty-01.html", "Honesty-whole-02.scenario", "undecided-03.scenario", "notes"} {
		if err := os.WriteFile(filepath.Join(dir.path, foundDir, name), []byte("<script>"), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	total := campaign.Total{Runs: 2000, Counts: campaign.Counts{"action/Crash": {Runs: 1000, Times: 25_400}, "action/Wipe": {Runs: 3, Times: 3}}}
	name := filepath.Join(root, "report.html")
	if err := (&campaignReport{total: &total}).save(name, dir.path); err != nil {
		t.Fatal(err)
	}

	page, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}

	for text, want := range map[string]int{
		`href="a%20%231/found/`:               4,
		"<pre>&lt;script&gt;</pre>":           1,
		"<script":                             0,
		`width:50.0%"></div><td>1,000<td>25k`: 1,
		`<tr class="rare"><td>wipe`:           1,
		"<span>flip bit</span>":               1,
		"<span>crash</span>":                  0,
	} {
		if got := strings.Count(string(page), text); got != want {
			t.Errorf("%q occurs %d times, want %d", text, got, want)
		}
	}
}

// What is impossible is not listed as never reached, and is marked if it has occurred.
func TestReportImpossible(t *testing.T) {
	total := campaign.Total{Runs: 5, Counts: campaign.Counts{"cause/no-client": {Runs: 2, Times: 2}}}
	before, after, _ := strings.Cut((&campaignReport{total: &total}).render(), "<h2>Impossible</h2>")
	for _, text := range []string{"<span>AppendEntries of the same term to a leader</span>", "each term has at most one leader", "occurred in 2 of the runs"} {
		if strings.Contains(before, text) || strings.Count(after, text) != 1 {
			t.Errorf("%q must occur once, under Impossible", text)
		}
	}
}
