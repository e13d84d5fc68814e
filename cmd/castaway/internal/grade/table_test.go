package grade

import (
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
)

// expand replaces WIN and LOSE with links to lesson 2.
var expand = strings.NewReplacer("WIN", winningLink, "LOSE", losingLink).Replace

// In each of these tables, anna has solved the lesson and ben hasn't.
var ordinaryTables = map[string]string{
	"no headings":      "anna,WIN\nben,LOSE",
	"no headings, ;":   "anna;WIN\nben;LOSE",
	"escaped link":     "anna," + strings.ReplaceAll(winningLink, "&", "&amp;") + "\nben,LOSE",
	"escaped link, ;":  strings.ReplaceAll(expand("id;link\nanna;WIN\nben;LOSE"), "&", "&amp;"),
	"tabs":             "id\tlink\nanna\tWIN\nben\t",
	"Markdown":         "| ID | Link |\n|---|---|\n| anna | WIN |\n| ben | LOSE |",
	"CR":               "id,link\ranna,WIN\rben,LOSE\r",
	"separator line":   "\ufeffsep=|\r\nid|link\r\nanna|WIN\r\nben|LOSE",
	"title":            "Homework 2,,\n,,\nGroup,id,Link\nA,anna,WIN\n,,\nA,ben,LOSE\n,,\n",
	"title with link":  "Example: WIN\nid,link\nanna,WIN\nben,LOSE",
	"preamble":         "Name,Homework 2\nEmail,prof@uni.example\n\nTime,Username,Link\n9:00,anna,WIN\n9:00,ben,LOSE",
	"remarks":          "id,link\nanna,WIN\nben\n\nExported on Monday\n,2 students\n----",
	"comma in heading": "Name, first name;id;Link\nLi, Anna;anna;WIN\nLi, Ben;ben;no",
	"quoted heading":   "\"Name, first name\";id;Link\n\"Li, Anna\";anna;WIN\nLi, Ben;ben;no",
	"spaces":           "ID , Link\nanna , \"WIN\"\nben , LOSE",
	"loose comma":      "id,link\nanna,Well, WIN\nben,I gave up, sorry",
	"concatenated":     "id,link\nanna,WIN\nid,link\nben,LOSE",
	"resubmitted":      "id,link\nanna,LOSE\nben,LOSE\nAnna ,WIN\nANNA,LOSE",
	"lines in a cell":  "id,comment,link\nanna,\"Hi,\nthanks, Anna\",WIN\nben,,\"LOSE\nI tried min(a,b)\"",
	"solution":         "id,Response 1,Right answer 1\nanna,WIN,WIN\nben,,WIN",
	"solution first":   "id,Correct answer,Answer\nanna,WIN,WIN\nben,WIN,LOSE",
	"two attempts":     "id,Attempt 1,Attempt 2\nanna,LOSE,WIN\nben,,LOSE",
	"unusual heading":  "id,Abgabe,Notiz\nanna,WIN,\nben,LOSE,sorry",
	"same names":       "id,First name,Surname,link\nanna,Anna,Li,LOSE\nanna,anna,,WIN\nben,Ben,Li,LOSE",
	"answer first":     "Link,Student No.\nWIN,anna\nLOSE,ben",
	"names":            "Name,Link\nanna,WIN\nben,LOSE",
	"Sid":              "Username,Name,Link\nanna,Sid,WIN\nben,Sid,LOSE",
	"Google Forms": "Timestamp,Email Address,What is your student ID? (e.g. s123),Castaway 2 link\n" +
		"3/4/2027 10:15,a@uni.example,anna,WIN\n3/4/2027 10:15,b@uni.example,ben,LOSE",
	"Moodle": "Last name,First name,ID number,Email address,Response 1\n" +
		"Li,Anna,anna,a@uni.example,WIN\nLi,Ben,ben,b@uni.example,-",
	"Blackboard": "Username,Last Name,Full Name,Question ID 1,Question 1,Answer 1\n" +
		"anna,Li,Anna Li,Question ID 1,Your link?,\"<p><a href=\"\"WIN\"\">link</a></p>\"\n" +
		"ben,Li,Ben Li,Question ID 1,Your link?,<Unanswered>",
	"Gradescope": "Submission ID,Name,SID,Email,Question 1 Response\n71,Anna,anna,a@x,WIN\n72,Ben,ben,b@x,",
}

func TestOrdinaryTables(t *testing.T) {
	for name, table := range ordinaryTables {
		t.Run(name, func(t *testing.T) {
			for _, file := range []string{"form.csv", "form.TSV", "form.txt"} {
				checkVerdicts(t, mustGrade(t, "2", writeFile(t, file, expand(table))), "anna yes", "ben no")
			}

			// Among other submissions, the table mustn't count as one student.
			dir := writeFiles(t, map[string]string{"form.txt": expand(table), "cleo.txt": winningLink})
			for _, paths := range [][]string{{dir}, {dir + "/form.txt", dir + "/cleo.txt"}} {
				_, _, err := runGrade(t, append([]string{"2"}, paths...)...)
				if !strings.Contains(fmt.Sprint(err), "form.txt: this looks like a table") {
					t.Errorf("with %q: %v", paths, err)
				}
			}
		})
	}
}

// Each of these is refused, and graded once flag names the column, if that's all it takes.
var ambiguousTables = []struct{ table, wantErr, flag string }{
	{"Zeit,Kennung,Abgabe\n9:00,anna,WIN\n9:00,ben,LOSE", `line 1 has "Zeit", "Kennung", "Abgabe"`, "kennung"},
	{"Kennung,Rolle,Abgabe\ncleo,Student,\nanna,Student,WIN", `line 1 has "Kennung"`, ""},
	{"ID,4711\nZeit,Kennung,Abgabe\n9:00,anna,WIN\n9:00,ben,LOSE", `line 2 has "Zeit"`, "Kennung"},
	{"A,anna,WIN\nA,ben,LOSE", "no column has a usual heading", "2"},
	{"ID,id,Link\n1,anna,WIN\n2,ben,LOSE", "several columns", "id"},
	{"id,id,Link\n1,anna,WIN\n2,ben,LOSE", "several columns", "2"},
	{"name,id,sis_id,7: Link\nAnna,4711,anna,WIN\nBen,4712,ben,LOSE", "several columns", "sis_id"},
	{"ID,Start time,Email,Wer?,Link\n207,9:00,anonymous,anna,WIN\n209,9:00,anonymous,ben,LOSE", "number the rows", "Wer?"},
	{"Email,Wer?,Link\nanonymous,anna,WIN\nanonymous,ben,LOSE", `"anonymous" occurs twice`, "Wer?"},
	{"Name,Vorname,Link\nLi,anna,WIN\nLi,ben,LOSE", `"Li" occurs twice`, "Vorname"},
	{"10:15,WIN\n10:15,LOSE", "times instead of IDs", ""},
	{"Li, Anna;WIN\nLi, Ben;LOSE", "no column has a usual heading", ""},
	{"id,name,link\n,anna,WIN\n,ben,LOSE", "line 2: the row has no ID", "name"},
	{"link,id\nWIN,anna\nLOSE", "line 3: the row has no ID", ""},
	{"name,id,link\nLi, Anna,anna,WIN", "line 2: the row has more cells", ""},
	{"name,id,link\nAnna,anna,WIN\nben,LOSE", "line 3: the column \"id\" contains an answer", ""},
	{"id,group,link\nanna,A,WIN\ngroup,id,link\nA,ben,LOSE", "line 3: a second table", ""},
	{"id,link\n1.23457E+11,WIN\n1.23457E+11,LOSE", "line 2: a spreadsheet has rounded", ""},
	{"id\tlink\nben\t\"no\nanna\tWIN\ncleo\tsorry\"", "line 2: a quote in this row", ""},
	{"id,link\nben,\"no\nanna,WIN", "with quotes around its cells", ""},
	{"id,comment,link\nben,\",LOSE\nanna,\",WIN", "line 2: a quote in this row", ""},
	{"id,comment,link\nben,\"hard,LOSE\ncleo,,\nanna,5\",WIN", "line 2: a quote in this row", ""},
	{"id,comment,link\nben,\"hard,LOSE\nanna,,WIN\"", "line 2: a quote in this row", ""},
	{"id, comment, link\nben, \", LOSE\nanna, \", WIN", "line 2: a quote in this row", ""},
	{"id,link,Model answer\nanna,,WIN", "no row contains a link", ""},
	{"id link\nanna WIN", "separate the columns", ""},
	{"id,link\nanna,My link\nben,My link", "no row contains a link", ""},
	{"id,link\nanna,WIN\nJos\xe9,WIN", "form.csv:3: not UTF-8", ""},
	{",,\n,,\n", "the table is empty", ""},
}

func TestAmbiguousTables(t *testing.T) {
	for _, c := range ambiguousTables {
		path := writeFile(t, "form.csv", expand(c.table))
		if rows, _, err := runGrade(t, "2", path); !strings.Contains(fmt.Sprint(err), c.wantErr) {
			t.Errorf("%q gives %q and the error %v, want %s", c.table, rows, err, c.wantErr)
		}
		if c.flag != "" {
			checkVerdicts(t, mustGrade(t, "2", "--id-column", c.flag, path), "anna yes", "ben no")
		}
	}
}

func TestSolutionColumnUnderAnyHeading(t *testing.T) {
	for table, flag := range map[string]string{
		"id,Link,Key\nanna,WIN,WIN\nben,LOSE,WIN":                 "link",
		"id,Abgabe,Lösung\nanna,WIN,WIN\nben,,WIN":                "Abgabe",
		"id,Answer,Response\nanna,WIN,WIN\nben,WIN,LOSE":          "Response",
		"id,Link,Comment\nanna,WIN,Good\nben,,Compare with WIN":   "Link",
		"id,Link,Solution\nanna,WIN,WIN\nben,no idea,WIN&at=1.5s": "Link",
		"id,Link,\nanna,WIN,WIN\nben,LOSE,WIN":                    "2",
	} {
		path := writeFile(t, "form.csv", expand(table))
		if rows, _, err := runGrade(t, "2", path); !strings.Contains(fmt.Sprint(err), "might contain a solution") {
			t.Errorf("%q gives %q and the error %v", table, rows, err)
		}
		checkVerdicts(t, mustGrade(t, "2", "--answer-column", flag, path), "anna yes", "ben no")
	}

	for _, c := range []struct{ lesson, table, flag, wantErr string }{
		{"2", "id,Link,Key\nanna,,WIN\nben,no idea,WIN", "", `one of the columns "Link", "Key" might`},
		{"rules:quorum", "id,Q,Key\nben,rule quorum true,Use rule quorum votes > members / 2", "", `"Q", "Key" might`},
		{"2", "id,Link\nanna,WIN", "Lnik", `0 columns have the heading "Lnik"`},
		{"2", "id,Link,Note\nanna,WIN,late", "Note", "no row contains a link"},
	} {
		args := []string{c.lesson, writeFile(t, "form.csv", expand(c.table))}
		if c.flag != "" {
			args = append(args, "--answer-column", c.flag)
		}
		if rows, _, err := runGrade(t, args...); !strings.Contains(fmt.Sprint(err), c.wantErr) {
			t.Errorf("%q gives %q and the error %v", c.table, rows, err)
		}
	}
}

// Columns for different questions aren't rivals, even if everybody has given the same answer.
func TestOneColumnForEachRule(t *testing.T) {
	const answers = ",rule quorum votes > members / 2,rule leader-commit entry.term == my.term\n"
	path := writeFile(t, "form.csv", "id,How many?,When?\nanna"+answers+"ben"+answers)
	checkVerdicts(t, mustGrade(t, "rules:quorum,leader-commit", path), "anna yes", "ben yes")
}

func TestSummaryExplainsTheTable(t *testing.T) {
	const table = "Student ID,Name,Link\nanna,Anna,LOSE\nAnna,,WIN\nnone,Ben,WIN\nnone,Cleo,LOSE\nFour rows in all"
	rows, summary, _ := runGrade(t, "2", writeFile(t, "form.csv", expand(table)))
	checkVerdicts(t, rows, "anna yes", "none review")

	const want = `1 of 2 students reached all goals. Review 1 more by hand. The column "reason" says what is missing.
The IDs are from the column "Student ID".
Skipped line 6, with neither a student's ID nor an answer.
Merged the submissions of 2 students: anna (line 2, line 3), none (line 4, line 5).
`
	if summary != want {
		t.Errorf("the summary is\n%swant\n%s", summary, want)
	}
}

func TestRowsOfSeveralPeopleNeedReview(t *testing.T) {
	for table, want := range map[string][]string{
		"id,First name,Last name,link\n12,Anna,Li,WIN\n12,Ben,Li,LOSE": {"12 review"},
		"id,Given name,Surname,link\n12,Anna,Li,WIN\n12,Anna,Wu,LOSE":  {"12 review"},
		"id,link\n#N/A,WIN\n#N/A,LOSE\nAnonymous,WIN\nanonymous,LOSE":  {"#N/A review", "Anonymous review"},
		"id,link\n?,WIN\n?,LOSE\n000,WIN\n000,LOSE\n#7,WIN\n#7,LOSE":   {"? review", "000 review", "#7 yes"},
		"Time;ID;Link\n9:00;anna;WIN\n9:05;ben;\"no\n9:06;anna;WIN\"":  {"anna yes", "ben review"},
	} {
		checkVerdicts(t, mustGrade(t, "2", writeFile(t, "form.csv", expand(table))), want...)
	}
}

func TestSeveralTables(t *testing.T) {
	a := writeFile(t, "a.csv", expand("id,link\nanna,WIN"))
	b := writeFile(t, "b.csv", expand("Link;Username\nLOSE;ben\nLOSE;anna"))
	checkVerdicts(t, mustGrade(t, "2", a, b), "anna yes", "ben no")

	// Two sections can each have an Anna Li, or a student number 1.
	for heading, id := range map[string]string{"Name": "Anna Li", "Student number": "1"} {
		a = writeFile(t, "a.csv", heading+",Link\n"+id+","+winningLink)
		b = writeFile(t, "b.csv", heading+",Link\n"+id+","+losingLink)
		checkVerdicts(t, mustGrade(t, "2", a, b), id+" review")
		checkVerdicts(t, mustGrade(t, "2", "--id-column", heading, a, b), id+" yes")
	}

	// Neither a typed answer nor the task's own link stands out in the text of a whole table.
	for _, c := range []struct{ lesson, answer, want string }{
		{"rules:quorum", "rule quorum votes > members / 2", "yes"},
		{"2", taskLink, "no"},
	} {
		a = writeFile(t, "a.csv", "Student ID,Answer\n11,"+c.answer)
		b = writeFile(t, "b.csv", "Student ID,Answer\n12,"+c.answer)
		checkVerdicts(t, mustGrade(t, c.lesson, a, b), "11 "+c.want, "12 "+c.want)

		_, _, err := runGrade(t, c.lesson, a, writeFile(t, "cleo.txt", c.answer))
		if !strings.Contains(fmt.Sprint(err), "a.csv: this looks like a table") {
			t.Errorf("%s next to a student's file: %v", c.answer, err)
		}
	}
}

func TestOtherExportsAreRefused(t *testing.T) {
	for name, text := range map[string]string{
		"responses.html": "<table><tr><th>ID<th>Link<tr><td>anna</td><td>WIN</td><tr><td>ben</td></table>",
		"responses.json": `[{"id": "anna", "link": "WIN"}, {"id": "ben"}]`,
		"responses.txt":  "ben,I gave up\nanna,WIN",
		"responses.zip":  "PK\x03\x04\x00WIN",
	} {
		if rows, _, err := runGrade(t, "2", writeFile(t, name, expand(text))); err == nil {
			t.Errorf("%s gives %q", name, rows)
		}
	}
}

// A student's own text can have commas and several lines without being a table.
func TestProseIsNoTable(t *testing.T) {
	for _, text := range []string{
		"Hi,\nsorry, I'm late.\nAnyway, WIN\nAgain, sorry.\nBest,\nAnna,\n",
		"First try, LOSE\nSecond try, WIN",
		"ID,anna\nLink,WIN",
		"WIN\nAnna Li | Student | Example University",
		"<p>WIN</p><table><tr><th>Anna Li</th></tr></table>",
		strings.ReplaceAll(losingLink+"\n"+winningLink+"\n"+winningLink, "&", "&amp;"),
	} {
		checkVerdicts(t, mustGrade(t, "2", writeFile(t, "anna.txt", expand(text))), "anna yes")
	}
}

// The bound is on all allocations, which unlike peak memory don't depend on when the garbage collector runs.
func TestLargeTables(t *testing.T) {
	// With the race detector, the same code exceeds these bounds, so only the errors are checked then.
	info, _ := debug.ReadBuildInfo()
	hasRaceDetector := slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})

	const mib = 1 << 20
	start := expand("id,link\nanna,WIN\n")
	for _, c := range []struct {
		name, table, wantErr string
		maxAllocated         uint64
	}{
		{"empty rows", start + strings.Repeat(",,,,,,,,,,\n", 1<<20), "", 200 * mib},
		{"empty lines", start + strings.Repeat("\n", 4*mib) + "ben,", "", 50 * mib},
		{"a long row", start + strings.Repeat(",", 8*mib), "line 3: the row is longer than 1 MiB", 250 * mib},
		{"many rows", start + strings.Repeat("a,b\n", maxRows), "more than 100,000 rows", 100 * mib},
	} {
		path := writeFile(t, "form.csv", c.table)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := collectClass([]string{path}, columnFlags{})
		runtime.ReadMemStats(&after)

		if (err == nil) != (c.wantErr == "") || !strings.Contains(fmt.Sprint(err), c.wantErr) {
			t.Errorf("%s: %v", c.name, err)
		}
		if allocated := after.TotalAlloc - before.TotalAlloc; allocated > c.maxAllocated && !hasRaceDetector {
			t.Errorf("%s: allocated %d MiB", c.name, allocated/mib)
		}
	}
}

// Whatever the table, no answer below its headings is dropped, and every student has an ID.
func FuzzTable(f *testing.F) {
	for _, table := range ordinaryTables {
		f.Add(table, "")
	}
	for _, c := range ambiguousTables {
		f.Add(c.table, c.flag)
	}

	f.Fuzz(func(t *testing.T, source, flag string) {
		source = strings.ReplaceAll(expand(source), "\r", "\n") // as text.Read does
		isTable(newDocument("form", source))
		parsed, err := parseTable(source, columnFlags{id: flag})
		if err != nil {
			return
		}

		students := map[int]bool{}
		for _, r := range parsed.students {
			students[r.line] = true
			if _, err := parsed.part(r, "").read(); err != nil || parsed.id(r) == "" {
				t.Fatalf("line %d has no ID: %v", r.line, err)
			}
		}
		for r, err := range parsed.rows() {
			if isLost := r.line > parsed.header.line && r.answerColumn() >= 0 && !students[r.line]; isLost || err != nil {
				t.Fatal(errors.Join(fmt.Errorf("line %d was dropped", r.line), err))
			}
		}
	})
}
