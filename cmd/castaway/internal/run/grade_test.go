package run

import (
	"encoding/csv"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

const (
	testTask     = "castaway 1\nrun 2s\ngoal 'Crash S2.' member-crashed at S2\n"
	testSolution = testTask + "at 1s crash S2\n"
)

func linkTo(t *testing.T, text string) string {
	t.Helper()
	sc, err := scenario.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return "https://example.org/lab.html" + (&link.Link{Scenario: sc}).String()
}

func writeFiles(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// gradeRows grades paths against testTask, and returns the rows below the heading.
func gradeRows(t *testing.T, paths ...string) [][]string {
	t.Helper()
	task := filepath.Join(writeFiles(t, map[string]string{"task.scenario": testTask}), "task.scenario")
	var out strings.Builder
	cmd := newGradeCommand()
	cmd.SetOut(&out)
	cmd.SetErr(io.Discard)
	cmd.SetArgs(append([]string{task}, paths...))
	if err := cmd.Execute(); err != nil {
		t.Fatal(err)
	}

	rows, err := csv.NewReader(strings.NewReader(out.String())).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	return rows[1:]
}

// verdicts returns the columns id and all of each row.
func verdicts(rows [][]string) (list []string) {
	for _, row := range rows {
		list = append(list, row[0]+" "+row[2])
	}
	return list
}

func TestGradeFindsTheRun(t *testing.T) {
	good, idle := linkTo(t, testSolution), linkTo(t, testTask)
	utf16 := "\xff\xfe"
	for _, b := range []byte(good + "\r\n") {
		utf16 += string([]byte{b, 0})
	}

	files := map[string]string{
		"bare.txt":            good,
		"sentence.txt":        "My run is " + good + ".",
		"brackets.md":         "[my run](" + good + ") or <" + good + ">",
		"emphasis.md":         "_" + good + "_",
		"parameters.html":     `<a href="` + good + `&amp;at=1.5s">run</a>`,
		"escaped.eml":         strings.Replace(good, "#s=", "%23s%3D", 1),
		"second-try.txt":      "First try: " + idle + "\nFinal: " + good,
		"reply.eml":           good + "\n> Your task: " + idle,
		"title.txt":           "castaway 1, homework 2\n" + good,
		"windows.txt":         utf16,
		"bom.scenario":        "\ufeff" + strings.ReplaceAll(testSolution, "\n", "\r\n"),
		"a.b@c.org/notes":     "I crashed S2.",
		"a.b@c.org/run/x.txt": good,
	}

	rows := gradeRows(t, writeFiles(t, files))
	if len(rows) != len(files)-1 || rows[0][0] != "a.b@c.org" {
		t.Errorf("the rows are %q", verdicts(rows))
	}

	for _, row := range rows {
		if row[2] != "yes" {
			t.Errorf("%q", row)
		}
	}
}

// Whatever a student hands in, it becomes one row, and the others stay the same.
func TestGradeIsolatesStudents(t *testing.T) {
	good, idle := linkTo(t, testSolution), linkTo(t, testTask)
	many := ""
	for i := range maxAttempts + 1 {
		many += linkTo(t, testSolution+strings.Repeat("\n", i)) + "\n"
	}

	dir := writeFiles(t, map[string]string{
		"a.txt":          good,
		"b.txt":          idle,
		"forger.csv":     "id,link\na," + idle + "\nb," + good + "\n=1+1," + good,
		"large.txt":      good + strings.Repeat(" ", maxSubmissionBytes),
		"many.txt":       many,
		"inflates.txt":   linkTo(t, testSolution+strings.Repeat("# padding\n", 100_000)),
		"empty.txt":      "",
		"binary.pdf":     "\x00\xff#s=2.AAAA",
		"hidden/.a.txt":  good,
		"truncated.txt":  good[:len(good)-9],
		"unfinished.txt": "castaway 1\nat 1s " + strings.Repeat("when settled ", 50_000),
	})
	if err := os.Symlink("a.txt", filepath.Join(dir, "symlink.txt")); err != nil {
		t.Fatal(err)
	}

	want := []string{
		"a yes", "b no", "binary no", "empty no", "forger yes", "hidden no", "inflates no", "large no", "many no",
		"symlink no", "truncated no", "unfinished no",
	}
	paths, err := filepath.Glob(filepath.Join(dir, "*"))
	if err != nil {
		t.Fatal(err)
	}

	for _, args := range [][]string{{dir}, paths} {
		rows := gradeRows(t, args...)
		if got := verdicts(rows); !slices.Equal(got, want) {
			t.Errorf("got  %q\nwant %q", got, want)
		}
		for _, row := range rows {
			if (row[2] == "yes") != (row[5] == "") || len(row[5]) > maxReasonLength {
				t.Errorf("%.500q", row)
			}
		}
	}
}

func TestGradeTable(t *testing.T) {
	good, idle := linkTo(t, testSolution), linkTo(t, testTask)
	for name, text := range map[string]string{
		"plain.csv": "a," + good + "\nb," + idle,
		"form.csv":  "Time;ID;Link\r\n9:00;a;" + good + "\r\n9:05;b;\"see below\n9:06;a;" + idle + "\"\r\n",
		"twice.csv": "a," + idle + "\nb,no idea\na,I did it: " + good,
	} {
		rows := gradeRows(t, filepath.Join(writeFiles(t, map[string]string{name: text}), name))
		if got := verdicts(rows); !slices.Equal(got, []string{"a yes", "b no"}) {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestGradeWritesNoFormulas(t *testing.T) {
	files := map[string]string{"x/=cmd.scenario": "castaway 1\nnonsense"}
	for _, id := range []string{"=1+1", "+1", "-1", "@SUM(A1)", " =1", "\t=1", "a;=1", "a\n=1", "＝1"} {
		files[id+".scenario"] = "castaway 1\n'a;=1\t=2'"
	}

	rows := gradeRows(t, writeFiles(t, files))
	if len(rows) != len(files) {
		t.Fatalf("%q", rows)
	}

	for _, cell := range slices.Concat(rows...) {
		if strings.ContainsAny(cell, ";\t\r\n") || strings.IndexAny(cell, " =+-@＝") == 0 {
			t.Errorf("a spreadsheet could evaluate %q", cell)
		}
	}
}
