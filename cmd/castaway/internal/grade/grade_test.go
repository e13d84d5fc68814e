package grade

import (
	"encoding/csv"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/grade/intake"
	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

const (
	testTask     = "castaway 1\nrun 2s\ngoal 'Crash S2.' member-crashed at S2\n"
	testSolution = testTask + "at 1s crash S2\n"

	// These links are for lesson 2, and have anna's seed.
	taskLink    = "https://example.org/lessons.html#lessons/02-lost-write&homework=936764"
	winningLink = taskLink + "&moves=write-Ann-sushi-S1.crash-S1.read-Bob-S3"
	losingLink  = taskLink + "&moves=write-Ann-sushi-S1.read-Bob-S1"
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

// runGrade runs castaway grade and returns the rows below the heading, and the summary.
func runGrade(t *testing.T, args ...string) (rows [][]string, summary string, err error) {
	t.Helper()
	var stdout, stderr strings.Builder
	cmd := newGradeCommand()
	cmd.SetOut(&stdout)
	cmd.SetErr(&stderr)
	cmd.SetArgs(args)
	cmd.SilenceErrors, cmd.SilenceUsage = true, true
	if err := cmd.Execute(); err != nil {
		if stdout.Len() > 0 {
			t.Errorf("a refusal has printed %q", &stdout)
		}
		return nil, "", err
	}

	rows, err = csv.NewReader(strings.NewReader(stdout.String())).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	return rows[1:], stderr.String(), nil
}

func mustGrade(t *testing.T, args ...string) [][]string {
	t.Helper()
	rows, _, err := runGrade(t, args...)
	if err != nil {
		t.Fatal(err)
	}
	return rows
}

// writeFile returns the path of a new file.
func writeFile(t *testing.T, name, text string) string {
	t.Helper()
	return filepath.Join(writeFiles(t, map[string]string{name: text}), name)
}

// gradeRows grades paths against testTask.
func gradeRows(t *testing.T, paths ...string) [][]string {
	t.Helper()
	return mustGrade(t, append([]string{writeFile(t, "task.SCENARIO", testTask)}, paths...)...)
}

func checkVerdicts(t *testing.T, rows [][]string, want ...string) {
	t.Helper()
	if !slices.Equal(verdicts(rows), want) {
		t.Errorf("got %q\nwant %q", rows, want)
	}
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
		"forger/all.csv": "id,link\na," + idle + "\nb," + good + "\n=1+1," + good,
		"large.txt":      good + strings.Repeat(" ", intake.MaxSubmissionBytes),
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
		"a yes", "b no", "binary review", "empty missing", "forger review", "hidden missing", "inflates review",
		"large review", "many review", "symlink review", "truncated review", "unfinished review",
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

func TestGradeWritesNoFormulas(t *testing.T) {
	files := map[string]string{"x/=cmd.scenario": "castaway 1\nnonsense"}
	for _, id := range []string{"=1+1", "+1", "-1", "@SUM(A1)", " =1", "\t=2", "a;=1", "a\n=1", "＝1"} {
		files[id+".scenario"] = "castaway 1\n'a;=1\t=2'"
	}

	rows := gradeRows(t, writeFiles(t, files))
	if len(rows) != len(files) {
		t.Fatalf("%q", rows)
	}

	for _, cell := range slices.Concat(rows...) {
		for part := range strings.SplitSeq(cell, ";") {
			if strings.ContainsAny(part, "\t\r\n") || strings.IndexAny(strings.TrimSpace(part), "=+-@＝") == 0 {
				t.Errorf("a spreadsheet could evaluate %q", cell)
			}
		}
	}
}
