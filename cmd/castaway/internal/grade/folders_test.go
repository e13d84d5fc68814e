package grade

import (
	"fmt"
	"strings"
	"testing"
)

// Learning platforms name the files, and add some of their own.
func TestGradeDownloadedDirectories(t *testing.T) {
	good := linkTo(t, testSolution)
	moodle := writeFiles(t, map[string]string{
		"Anna Li_101_assignsubmission_file_/run.txt":               good,
		"Anna Li_101_assignsubmission_file_/draft.txt":             linkTo(t, testTask),
		"Anna Li_101_assignsubmission_onlinetext_/onlinetext.html": "<p>See the file.</p>",
		"Anna Li_102_assignsubmission_onlinetext_/onlinetext.html": "<p>I gave up.</p>",
		"__MACOSX/x": "\x00",
		"Thumbs.db":  "\x00",
	})
	checkVerdicts(t, gradeRows(t, moodle), "Anna Li_101 yes", "Anna Li_102 missing")
	checkVerdicts(t, gradeRows(t, moodle, "--folders", "sections"), "Anna Li_101 yes", "Anna Li_102 missing")

	checkVerdicts(t, gradeRows(t, writeFiles(t, map[string]string{
		"HW_2_anna_li_attempt_2027-01-05-10-00-00.txt":     "Name: Anna Li (anna_li)\nFiles: run.txt",
		"HW_2_anna_li_attempt_2027-01-05-10-00-00_run.txt": good,
		"HW_2_ben_li_attempt_2027-01-05-11-00-00.txt":      "Name: Ben Li (ben_li)",
	})), "anna_li yes", "ben_li missing")
}

// classDirectory returns a directory with the given files, which are correct if their name is preceded by "+". All have
// anna's seed.
func classDirectory(t *testing.T, names string) string {
	files := map[string]string{}
	for name := range strings.FieldsSeq(names) {
		name, isCorrect := strings.CutPrefix(name, "+")
		files[name] = losingLink
		if isCorrect {
			files[name] = winningLink
		}
	}
	return writeFiles(t, files)
}

func TestFoldersWithSeveralAnswersNeedTheFlag(t *testing.T) {
	for _, c := range []struct{ names, students, sections string }{
		{
			"+morning/01.txt morning/02.txt night/01.txt +night/03.txt",
			"morning yes,night yes", "morning/01 yes,02 no,night/01 no,03 yes",
		},
		{"ben/try1.txt +ben/try2.txt", "ben yes", "try1 no,try2 yes"},
		{"x/al/1.txt +x/al/2.txt x/bo/run.txt y/cy/run.txt", "x yes,y no", "al yes,bo no,cy no"},
		{"al.txt +late/al.txt late/bo.txt", "al no,late yes", "al no,late/al yes,bo no"},
		{"+x/A_1_assignsubmission_/a.txt x/B_2_assignsubmission_/a.txt", "x yes", "A_1 yes,B_2 no"},
	} {
		dir := classDirectory(t, c.names)
		checkRefusal(t, []string{"2", dir}, "--folders students", "--folders sections")
		checkVerdicts(t, mustGrade(t, "2", "--folders", "students", dir), strings.Split(c.students, ",")...)
		checkVerdicts(t, mustGrade(t, "2", "--folders", "sections", dir), strings.Split(c.sections, ",")...)
	}
	checkRefusal(t, []string{"2", "--folders", "groups", t.TempDir()}, "students or sections")
}

// Unpacking an archive can add a folder around the sections.
func TestSectionsInsideAnotherFolder(t *testing.T) {
	t.Chdir(classDirectory(t, "+hw/x/1.txt hw/x/2.txt hw/y/3.txt readme.txt"))
	checkRefusal(t, []string{"2", "--folders", "sections", "."}, "grade hw instead")
	checkVerdicts(t, mustGrade(t, "2", "--folders", "sections", "hw"), "1 yes", "2 no", "3 no")
}

// A section can have more files than one student may.
func TestLargeSection(t *testing.T) {
	names := ""
	for i := range 30 {
		names += fmt.Sprintf(" +x/%d.txt", i)
	}
	dir := classDirectory(t, names)
	checkRefusal(t, []string{"2", dir}, "--folders")
	checkVerdicts(t, mustGrade(t, "2", "--folders", "students", dir), "x review")
	if _, summary, _ := runGrade(t, "2", "--folders", "sections", dir); !strings.HasPrefix(summary, "30 of 30 ") {
		t.Error(summary)
	}
}

func TestSeedsShowWhoseFolderItIs(t *testing.T) {
	task := writeFile(t, "task.scenario", testTask)
	labLink := func(id string) string {
		return mustGrade(t, task, "--seed-from-id", "--links", "--base", "lab.html", id)[0][1]
	}
	const logs = "logs.html#homework=b%d&winners=1.3.4&safe=3"

	for _, c := range []struct{ task, annas, bens, want string }{
		{"2", winningLink, winningLinkFor("ben"), "anna yes"},
		{"logs", fmt.Sprintf(logs, 936764), fmt.Sprintf(logs, 513515), "anna yes"},
		{task, labLink("anna"), labLink("ben"), "anna no"},
	} {
		files := map[string]string{"anna/a.txt": c.annas, "anna/b.txt": c.annas, "anna/notes.txt": "It was hard."}
		rows := mustGrade(t, c.task, "--seed-from-id", writeFiles(t, files))
		checkVerdicts(t, rows, c.want)
		if !strings.HasSuffix(rows[0][5], "merged from anna/a.txt, anna/b.txt") {
			t.Errorf("%q", rows[0])
		}

		files["anna/b.txt"] = c.bens
		checkRefusal(t, []string{c.task, "--seed-from-id", writeFiles(t, files)}, "--folders")
	}
}

func TestSectionsKeepTheirStudentsSeeds(t *testing.T) {
	dir := classDirectory(t, "+x/anna.txt +x/ben.txt y/anna.txt")
	checkVerdicts(t, mustGrade(t, "2", "--seed-from-id", "--folders", "sections", dir), "x/anna yes", "ben no", "y/anna no")
}

func TestSeveralPathsNeverMergeStudents(t *testing.T) {
	t.Chdir(classDirectory(t, "+a/al.txt a/bo.txt b/cy.txt +f/al/answer.txt f/bo/answer.txt"))
	checkRefusal(t, []string{"2", "a", "b"}, "a has answers in several files (a/al.txt, a/bo.txt)")
	checkVerdicts(t, mustGrade(t, "2", "--folders", "sections", "a", "b/"), "al yes", "bo no", "cy no")
	checkVerdicts(t, mustGrade(t, "2", "f/al", "f/bo/", "b/cy.txt"), "al yes", "bo no", "cy no")
	checkVerdicts(t, mustGrade(t, "2", "f/al/answer.txt", "f/bo/answer.txt"), "f/al/answer yes", "f/bo/answer no")
}
