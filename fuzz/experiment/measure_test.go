package experiment

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// The compiler ensures that a row has all of its fields. This test checks what is in them.
func TestDefinitions(t *testing.T) {
	reference, err := os.ReadFile("../../docs/test/experiments.md")
	if err != nil {
		t.Fatal(err)
	}

	for m := range NumMeasures {
		d := m.Definition()
		texts := []string{d.Name, d.Labels.Title, d.Labels.Suffix, d.Labels.Unfinished[0], d.columns.value}
		if slices.Contains(texts, "") {
			t.Errorf("measure %d has no row in definitions, or an empty text in it", m)
			continue
		}

		if slices.Index(MeasureNames[:], d.Name) != int(m) {
			t.Errorf("two measures have the name %s", m)
		}
		if (d.Unit == Time) != strings.HasSuffix(d.columns.value, "_ms") {
			t.Errorf("%s has the unit %s and the column %s, but exactly the columns of times end in _ms",
				m, d.Unit, d.columns.value)
		}
		if (d.source.fromMeter == nil) == (d.source.fromRequests == nil) {
			t.Errorf("%s needs exactly one function in its source", m)
		}
		if !strings.Contains(string(reference), "| `"+d.Name+"` |") {
			t.Errorf("the table in docs/test/experiments.md does not explain %s", m)
		}
	}
}

// Users' scripts read the CSV, so a new measure may only add columns at the end.
func TestColumnsAreStable(t *testing.T) {
	const published = "variant,seed,ok,no_leader_ms,no_leader_unfinished,write_gap_ms,write_gap_unfinished," +
		"latency_ms,errors,terms,failed_compares,leader_changes,downtime_ms,tail_latency_ms,lag,"
	if heading := strings.Join(Columns, ",") + ","; !strings.HasPrefix(heading, published) {
		t.Errorf("the columns are %s; they must begin with %s", heading, published)
	}
	if cells := new(Run).Cells(""); len(cells) != len(Columns) {
		t.Errorf("a row has %d cells for %d columns", len(cells), len(Columns))
	}
}
