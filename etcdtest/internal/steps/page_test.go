package steps

import (
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/report/figure"
)

// reportWith returns a report that has every part of the page, with text in each field that a test can influence.
func reportWith(text string) Report {
	value, revision := figure.Value{Text: text}, figure.Value{Text: "7", IsRevision: true}
	return Report{
		Test: text, Verdict: text, Output: text, Command: text, Log: text, Faults: text, Regression: text,
		Acceptance: text, Quotes: []Quote{{text, text, text, text, text}},
		Steps: List{
			Fault(text),
			{Kind: figure.ReadRow, Client: "c1", Request: text, Response: text, ReadAt: 3, Omitted: 2},
			{Kind: figure.WriteRow, Client: "c2", Status: "OK", Revision: 4, Changes: []string{text}},
			{Kind: figure.WriteRow, Client: "c2", Source: text},
			{Kind: figure.PushRow, Client: "c1", Note: text},
			{Kind: figure.PendingRow, Client: "c1"},
			{Kind: figure.WriteRow, Client: "c1", Mismatch: &figure.Comparison{
				Subject: text, Operator: "=", Expected: value, Actual: value,
			}},
			{Kind: figure.WriteRow, Client: "c1", Revision: 8, Mismatch: &figure.Comparison{
				Subject: text, Operator: "<", Expected: revision, Actual: revision,
			}},
		},
	}
}

func TestPageKeepsTextAsText(t *testing.T) {
	const placeholder = "PLACEHOLDER"
	want := strings.ReplaceAll(reportWith(placeholder).HTML(""), placeholder, "&lt;b&gt;&#34;%d&amp;")
	if got := reportWith(`<b>"%d&`).HTML(""); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestPageAcceptsWindowsLineEndings(t *testing.T) {
	page := func(text string) string {
		return Report{Output: text, Log: text, Quotes: []Quote{{Before: text, Line: text, After: text}}}.HTML("")
	}
	if got, want := page("a\r\nb\r\n"), page("a\nb\n"); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestPageLinksOnlyToAValidScenario(t *testing.T) {
	for run, want := range map[string]bool{"castaway 1\nrun 1s\n": true, "": false, "not a scenario": false} {
		if got := strings.Contains(Report{}.HTML(run), "lab.html#"); got != want {
			t.Errorf("for the scenario %q, the page has a link: %v, want %v", run, got, want)
		}
	}
}
