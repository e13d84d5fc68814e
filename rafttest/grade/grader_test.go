package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestResultsEditedInExcel(t *testing.T) {
	out := t.TempDir()
	anna := row{ID: "anna", Result: resultPassed}
	for name, text := range map[string]string{
		"results.csv": "\ufeff" + strings.Join(columns, ",") + "\r\n" + strings.Join(anna.fields(), ",") + "\r\n",
		"ben.html":    "the report for a row that was deleted",
	} {
		if err := os.WriteFile(filepath.Join(out, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	g, err := newGrader(options{out: out}, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	if err := g.record(outcome{ID: "ben", Result: resultPassed}, "", 1); err != nil {
		t.Fatal(err)
	}

	if _, err := os.Stat(filepath.Join(out, "ben.html")); err == nil {
		t.Error("ben has passed, but his old report is still there")
	}
	if saved, err := openTable(g.table.name); err != nil || len(saved.rows) != 2 || saved.rows[0] != anna {
		t.Errorf("the table is %+v: %v", saved, err)
	}
}
