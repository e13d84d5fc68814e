package grade

import (
	"encoding/csv"
	"fmt"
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
		"a yes", "b no", "binary review", "empty no", "forger review", "hidden no", "inflates review", "large review",
		"many review", "symlink review", "truncated review", "unfinished review",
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

// Learning platforms name the files, and add some of their own.
func TestGradeDownloadedDirectories(t *testing.T) {
	good := linkTo(t, testSolution)
	checkVerdicts(t, gradeRows(t, writeFiles(t, map[string]string{
		"Anna Li_101_assignsubmission_file_/run.txt":               good,
		"Anna Li_101_assignsubmission_onlinetext_/onlinetext.html": "<p>See the file.</p>",
		"Anna Li_102_assignsubmission_onlinetext_/onlinetext.html": "<p>I gave up.</p>",
		"__MACOSX/x": "\x00",
		"Thumbs.db":  "\x00",
	})), "Anna Li_101 yes", "Anna Li_102 no")

	checkVerdicts(t, gradeRows(t, writeFiles(t, map[string]string{
		"HW_2_anna_li_attempt_2027-01-05-10-00-00.txt":     "Name: Anna Li (anna_li)\nFiles: run.txt",
		"HW_2_anna_li_attempt_2027-01-05-10-00-00_run.txt": good,
		"HW_2_ben_li_attempt_2027-01-05-11-00-00.txt":      "Name: Ben Li (ben_li)",
	})), "anna_li yes", "ben_li no")
}

// classDirectory returns a directory with the given files, in which only anna's links and the final ones are correct.
func classDirectory(t *testing.T, names string) string {
	files := map[string]string{}
	for name := range strings.SplitSeq(names, ",") {
		files[name] = losingLink
		if strings.Contains(name, "anna") || strings.Contains(name, "final") {
			files[name] = winningLink
		}
	}
	return writeFiles(t, files)
}

func TestSectionsAreRefused(t *testing.T) {
	large := "x/anna.txt"
	for i := range maxSubmissionFiles {
		large += fmt.Sprintf(",x/%d.txt", 1000+i)
	}
	for names, want := range map[string]string{
		"x/anna/run.txt,x/ben/run.txt,y/cleo/run.txt,y/dora/run.txt":        "x might hold several students (anna, ben)",
		"x/anna.txt,x/ben.txt,y/cleo.txt":                                   "x might hold several students (anna, ben)",
		"sectionA/anna/run.txt,sectionB/ben/run.txt":                        "sectionA might hold several students (anna)",
		"fall/x/anna.txt,fall/x/ben.txt":                                    "(x/anna, x/ben)",
		"hw1/anna.txt,hw1/ben.txt,hw2/anna.txt,hw2/ben.txt":                 "(anna, ben)",
		"x/hw2_anna.txt,x/hw2_ben.txt":                                      "(hw2_anna, hw2_ben)",
		"x/submission_101/run.txt,x/submission_102/run.txt":                 "(submission_101, submission_102)",
		"x/A_1_assignsubmission_/a.txt,x/B_2_assignsubmission_/a.txt":       "(a_1/a, b_2/a)",
		"hw1/al.txt,hw1/bo.txt,hw2/al.txt,hw2/bo.txt,hw3/al.txt,hw3/bo.txt": "(al, bo)",
		"x/1.txt,x/2.txt": "(1, 2)",
		large:             "(1000, 1001, 1002)",
	} {
		if rows, _, err := runGrade(t, "2", classDirectory(t, names)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s gives %q and the error %v", names, rows, err)
		}
	}

	dir := classDirectory(t, "anna.txt,ben.txt,late/anna.txt,late/cleo.txt")
	checkVerdicts(t, mustGrade(t, "2", dir), "anna yes", "ben no", "late review")
}

func TestAttemptsAreNoSection(t *testing.T) {
	for _, names := range []string{
		"ben/try1.txt,ben/try2.txt,ben/My final answer.txt",
		"ben/v1/run.txt,ben/final/run.txt",
		"ben/Ben_hw2.txt,ben/ben-final.md",
		"ben/lost-write.txt,ben/lost-write (1).txt,ben/lost-write.html,ben/final.txt",
	} {
		checkVerdicts(t, mustGrade(t, "2", classDirectory(t, names)), "ben yes")
	}

	assigned := "anna/hw1a.txt,anna/hw1b.txt,bo/hw1a.txt,bo/hw1b.txt,cy/hw1a.txt,cy/hw1b.txt"
	checkVerdicts(t, mustGrade(t, "2", classDirectory(t, assigned)), "anna yes", "bo no", "cy no")
}

func TestSummaryListsMergedFiles(t *testing.T) {
	_, summary, _ := runGrade(t, "2", classDirectory(t, "ben/draft.txt,ben/final.txt"))
	if !strings.Contains(summary, "ben (draft.txt, final.txt)") {
		t.Error(summary)
	}
}

func TestPathsThatMergeStudentsAreRefused(t *testing.T) {
	t.Chdir(writeFiles(t, map[string]string{
		"a/anna.txt": winningLink, "a/ben.txt": losingLink, "b/cleo.txt": losingLink,
		"f/anna/answer.txt": winningLink, "f/anna/notes.txt": "It was hard.", "f/ben/answer.txt": losingLink,
	}))
	for paths, want := range map[string]string{
		"a b":                                "a might hold several students (anna, ben)",
		"b/cleo.txt f":                       "f might hold several students (anna, ben)",
		"f/anna/answer.txt f/ben/answer.txt": `both give the ID "answer"`,
	} {
		rows, _, err := runGrade(t, strings.Fields("2 "+paths)...)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s gives %q and the error %v", paths, rows, err)
		}
	}
	checkVerdicts(t, mustGrade(t, "2", "f/anna", "f/ben/", "b/cleo.txt"), "anna yes", "ben no", "cleo no")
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
