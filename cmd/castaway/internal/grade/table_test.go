package grade

import (
	"fmt"
	"strings"
	"testing"
	"unicode/utf16"
)

// expand replaces WIN and LOSE with links to lesson 2.
var expand = strings.NewReplacer("WIN", winningLink, "LOSE", losingLink).Replace

func writeTable(t *testing.T, table string) string {
	t.Helper()
	return writeFile(t, "form.csv", expand(table))
}

// checkRefusal checks that castaway grade fails with an error that contains each of the texts in want.
func checkRefusal(t *testing.T, args []string, want ...string) {
	t.Helper()
	rows, _, err := runGrade(t, args...)
	for _, text := range want {
		if err == nil || !strings.Contains(err.Error(), text) {
			t.Errorf("%q gives %q and the error %v, want %s", args, rows, err, text)
		}
	}
}

// In each of these tables, anna has solved the lesson and ben hasn't.
var ordinaryTables = map[string]string{
	"escaped link":     strings.ReplaceAll(expand("id;link\nanna;WIN\nben;LOSE"), "&", "&amp;"),
	"tabs":             "id\tlink\nanna\tWIN\nben\tLOSE",
	"Markdown":         "| ID | Link |\n|---|---|\n| anna | WIN |\n| ben | LOSE |",
	"CR":               "id,link\ranna,WIN\rben,LOSE\r",
	"separator line":   "\ufeffsep=|\r\nid|link\r\nanna|WIN\r\nben|LOSE",
	"title":            "Homework 2,,\n,,\nGroup,id,Link\nA,anna,WIN\n,,\nA,ben,LOSE\n,,\n",
	"wide title":       "CS 425,Fall,2027,Homework 2\nid,link\nanna,WIN\nben,LOSE",
	"title with link":  "Example: WIN\nid,link\nanna,WIN\nben,LOSE",
	"example row":      "Homework 2;\nExample;WIN\nStudent ID;Link\nanna;WIN\nben;LOSE",
	"preamble":         "Name,Homework 2\nEmail,prof@uni.example\n\nLink,Username\nWIN,anna\nLOSE,ben",
	"comma in heading": "Name, first name;id;Link\nLi, Anna;anna;WIN\nLi, Ben;ben;LOSE",
	"quoted heading":   "\"Name, first name\";id;Link\n\"Li, Anna\";anna;WIN\nLi, Ben;ben;LOSE",
	"spaces":           "ID , Link\nanna , \"WIN\"\nben , LOSE",
	"punctuation":      "E-Mail:,Link\nanna,WIN\nben,LOSE",
	"loose comma":      "id,link\nanna,Well, WIN\nben,LOSE, sorry",
	"concatenated":     "id,link\nanna,WIN\nid,link\nben,LOSE",
	"resubmitted":      "id,link\nanna,LOSE\nben,LOSE\nAnna ,WIN\nANNA,LOSE",
	"lines in a cell":  "id,comment,link\nanna,\"Hi,\nthanks, Anna\",WIN\nben,,\"LOSE\nI tried min(a,b)\"",
	"unusual heading":  "id,Abgabe,Notiz\nanna,WIN,see https://uni.example/anna\nben,LOSE,sorry",
	"no heading":       "Group,id,\nA,anna,WIN\nA,ben,LOSE",
	"task in a column": "id,Question,Answer\nanna," + taskLink + ",WIN\nben," + taskLink + ",LOSE",
	"same names":       "id,First name,Surname,link\nanna,Anna,Li,LOSE\nanna,anna,,WIN\nben,Ben,Li,LOSE",
	"Sid":              "Username,Name,Link\nanna,Sid,WIN\nben,Sid,LOSE",
	"Blackboard": "Username,Last Name,Full Name,Question ID 1,Question 1,Answer 1\n" +
		"anna,Li,Anna Li,Question ID 1,Your link?,\"<p><a href=\"\"WIN\"\">link</a></p>\"\n" +
		"ben,Li,Ben Li,Question ID 1,Your link?,LOSE",
}

func TestOrdinaryTables(t *testing.T) {
	for name, table := range ordinaryTables {
		t.Run(name, func(t *testing.T) {
			for _, file := range []string{"form.csv", "form.TSV", "form.txt"} {
				checkVerdicts(t, mustGrade(t, "2", writeFile(t, file, expand(table))), "anna yes", "ben no")
			}

			// Among other submissions, the table mustn't count as one student.
			dir := writeFiles(t, map[string]string{"form.txt": expand(table), "cleo.txt": winningLink})
			checkVerdicts(t, mustGrade(t, "2", dir), "cleo yes", "form review")
		})
	}
}

func TestExcelsUnicodeText(t *testing.T) {
	data := []byte("\xff\xfe")
	for _, unit := range utf16.Encode([]rune(expand("ID\tLink\r\nZoë\tWIN\r\nben\tLOSE\r\n"))) {
		data = append(data, byte(unit), byte(unit>>8))
	}
	checkVerdicts(t, mustGrade(t, "2", writeFile(t, "form.txt", string(data))), "Zoë yes", "ben no")
}

// These files have the shapes of learning platforms' exports, and of sheets that people have edited and saved.
func TestSavedSheets(t *testing.T) {
	for file, args := range map[string][]string{
		"google-forms.csv": {"2", "--id-column", "Student ID"},
		"moodle.csv":       {"2", "--id-column", "ID number", "--answer-column", "Response 1"},
		"canvas.csv":       {"counter"},
		"german.csv":       {"counter", "--id-column", "Matrikelnummer"},
		"logs.csv":         {"logs"},
	} {
		rows := mustGrade(t, append(args, "testdata/"+file)...)
		for _, row := range rows {
			row[0] = row[0][1:] // Canvas's IDs begin with a digit, and the others with a letter
		}
		checkVerdicts(t, rows, "1001 yes", "1002 no", "1003 missing", "1004 yes", "1005 no")
	}
}

// Each of these is refused with an error that names the flag, and then graded with it.
func TestUnclearColumnsNeedAFlag(t *testing.T) {
	const id, answer = "--id-column", "--answer-column"
	for _, c := range []struct{ table, wantErr, flag, value string }{
		{"Zeit,Kennung,Abgabe\n9:00,anna,WIN\n9:00,ben,LOSE", `line 1 has "Zeit", "Kennung", "Abgabe"`, id, "kennung"},
		{"ID,4711\nZeit,Kennung,Abgabe\n9:00,anna,WIN\n9:00,ben,LOSE", `line 2 has "Zeit"`, id, "Kennung"},
		{"HW 2\nExample;WIN\nKennung;Abgabe\nanna;WIN\nben;LOSE", `line 3 has "Kennung"`, id, "Kennung"},
		{"Right;WIN\nWrong;LOSE\nStudent ID;Link\nanna;WIN\nben;LOSE", "no column has", id, "Student ID"},
		{"Name,Link\nanna,WIN\nben,LOSE", `line 1 has "Name", "Link"`, id, "Name"},
		{"A,anna,WIN\nA,ben,LOSE", "the table has no headings", id, "2"},
		{"WIN;anna\nLOSE;ben", "the table has no headings", id, "2"},
		{strings.ReplaceAll(expand("anna,WIN\nben,LOSE"), "&", "&amp;"), "the table has no headings", id, "1"},
		{"ID,id,Link\n1,anna,WIN\n2,ben,LOSE", `any of the columns "ID", "id"`, id, "id"},
		{"id,id,Link\n1,anna,WIN\n2,ben,LOSE", "any of the columns", id, "2"},
		{"ID,Email,Wer?,Link\n207,anonymous,anna,WIN\n209,anonymous,ben,LOSE", `"ID", "Email"`, id, "Wer?"},
		{"Name,SID,Email,Response\nAnna,anna,a@x,WIN\nBen,ben,b@x,LOSE", `"SID", "Email"`, id, "SID"},

		{"id,Correct answer,Answer\nanna,WIN,WIN\nben,WIN,LOSE", `"Correct answer", "Answer"`, answer, "answer"},
		{"id,Link,Comment\nanna,WIN,Good\nben,LOSE,Compare with WIN", `"Link", "Comment"`, answer, "Link"},
		{"id,Link,\nanna,WIN,WIN\nben,LOSE,WIN", `"Link", 3`, answer, "2"},
	} {
		path := writeTable(t, c.table)
		checkRefusal(t, []string{"2", path}, c.wantErr, c.flag)
		checkVerdicts(t, mustGrade(t, "2", c.flag, c.value, path), "anna yes", "ben no")
	}
}

func TestTheTeachersSolutionEarnsNothing(t *testing.T) {
	for table, want := range map[string]string{
		"id,Response 1,Right answer 1\nben,-,WIN":           "ben missing",
		"id,Abgabe,Lösung\nben,https://short.example/x,WIN": "ben review",
	} {
		path := writeTable(t, table)
		checkRefusal(t, []string{"2", path}, "might be your solution", "--answer-column")
		checkVerdicts(t, mustGrade(t, "2", "--answer-column", "2", path), want)
	}

	// Students can agree, though.
	checkVerdicts(t, mustGrade(t, "2", writeTable(t, "Time,id,Link\n9:00,anna,WIN\n9:05,ben,WIN")), "anna yes", "ben yes")
}

func TestSeveralAnswerColumns(t *testing.T) {
	path := writeTable(t, "id,Rule quorum,When?\nanna,rule quorum votes > members / 2,"+
		"rule leader-commit entry.term == my.term")
	args := []string{"rules:quorum,leader-commit", path}
	checkRefusal(t, args, "repeat the flag")
	checkVerdicts(t, mustGrade(t, append(args, "--answer-column", "2", "--answer-column", "when?")...), "anna yes")
}

func TestBrokenTables(t *testing.T) {
	for table, want := range map[string]string{
		"id,group,link\nanna,A,WIN\ngroup,id,link\nA,ben,LOSE": "line 3: a second table",
		"id,link,key\nanna,WIN,WIN\nID,key,link\nben,WIN,LOSE": "line 3: a second table",
		"id,link\nben,\"no\nanna,WIN":                          "with quotes around its cells",
		"id link\nanna WIN":                                    "separate the columns",
		"id,link\nanna,My link\nben,My link":                   "no column contains a link",
		"id,link\nanna,WIN\nJos\xe9,WIN":                       "form.csv:3: not UTF-8",
		",,\n,,\n":                                             "the table is empty",
	} {
		checkRefusal(t, []string{"2", writeTable(t, table)}, want)
	}

	path := writeTable(t, "id,Link\nanna,WIN")
	for _, flag := range []string{"--id-column", "--answer-column"} {
		for _, value := range []string{"Lnik", "0", "-1", "3"} {
			checkRefusal(t, []string{"2", path, flag, value}, "there is no column", `"id", "Link"`, flag)
		}
	}
}

func TestRowsWithoutAnAnswerAreCountedSeparately(t *testing.T) {
	for _, remark := range []string{"Total;2;", "Points possible;;1", "Summe;2;2", "Exported on Monday", "cleo;-;"} {
		rows, summary, _ := runGrade(t, "2", writeTable(t, "Student ID;Link;Points\nanna;WIN;\nben;WIN;\n"+remark))
		id, _, _ := strings.Cut(remark, ";")
		checkVerdicts(t, rows, "anna yes", "ben yes", id+" missing")
		if !strings.HasPrefix(summary, "2 of 2 students reached all goals. 1 other row has no answer.\n") {
			t.Error(summary)
		}
	}
}

func TestSummaryExplainsTheTable(t *testing.T) {
	const table = "Example,WIN\nStudent ID,Name,Link\nanna,Anna,LOSE\nAnna,,WIN\nben,Ben,\n,Cleo,LOSE\n,3 students"
	rows, summary, _ := runGrade(t, "2", writeTable(t, table))
	checkVerdicts(t, rows, "anna yes", "ben missing", "line 6 review")
	if rows[0][5] != "merged from line 3, line 4" {
		t.Errorf("%q", rows[0])
	}

	const want = `1 of 2 students reached all goals. Review 1 more by hand. 1 other row has no answer. ` +
		`The column "reason" says what is missing.
The IDs are from the column "Student ID", and the answers from "Link".
Skipped lines 1, 7, above the headings or with neither an ID nor an answer.
Merged the submissions of 1 student: anna.
`
	if summary != want {
		t.Errorf("the summary is\n%swant\n%s", summary, want)
	}
}

// Naming the columns doesn't say whose work these rows are.
func TestRowsThatMightBeSomebodyElsesNeedReview(t *testing.T) {
	for table, want := range map[string][]string{
		"id,First name,Last name,link\n12,Anna,Li,WIN\n12,Ben,Li,LOSE": {"12 review"},
		"id,Your mail,link\n12,a@x,WIN\n12,b@x,LOSE":                   {"12 review"},
		"name,id,link\nAnna,anna,WIN\nben,LOSE":                        {"anna yes", "line 3 review"},
		"name,id,link\nLi, Anna,anna,WIN":                              {"Anna review"},
		"id,key,link\nben,a,WIN,LOSE":                                  {"ben review"},
		"Time;ID;Link\n9:00;anna;WIN\n9:05;ben;\"no\n9:06;anna;WIN\"":  {"anna yes", "ben review"},
		"id\tlink\nben\t\"no\nanna\tWIN\ncleo\tsorry\"":                {"ben review"},
		"id,comment,link\nben,\",LOSE\nanna,\",WIN":                    {"ben review"},
		"id,comment,link\nben,\"hard,LOSE\ncleo,,\nanna,5\",WIN":       {"ben review"},
		"id,comment,link\nben,\"hard,LOSE\nanna,,WIN\"":                {"ben review"},
		"id, comment, link\nben, \", LOSE\nanna, \", WIN":              {"ben review"},
	} {
		path := writeTable(t, table)
		checkVerdicts(t, mustGrade(t, "2", "--id-column", "id", "--answer-column", "link", path), want...)
	}

	for _, id := range []string{"", "?", "000", "#N/A", "#REF!", "Anonymous", "1.23457E+11"} {
		path := writeTable(t, fmt.Sprintf("id,link\n%s,WIN\n%[1]s,LOSE\n#7,WIN", id))
		checkVerdicts(t, mustGrade(t, "2", path), "line 2 review", "line 3 review", "#7 yes")
	}
}

// Two sections can each have a student number 1.
func TestSeveralTables(t *testing.T) {
	a, b := writeTable(t, "id,link\n1,WIN\n2,WIN"), writeTable(t, "Link;ID\nLOSE;3\nLOSE;1")
	checkVerdicts(t, mustGrade(t, "2", "--id-column", "id", a, b), a+"/1 yes", "2 yes", "3 no", b+"/1 no")
	checkVerdicts(t, mustGrade(t, "2", "--folders", "students", a, b), "1 yes", "2 yes", "3 no")
}

func TestCellThatEqualsAHeading(t *testing.T) {
	path := writeTable(t, "Email,Contact me by,Answer\na@x.edu,Phone,WIN\nb@x.edu,Email,")
	checkVerdicts(t, mustGrade(t, "2", path), "a@x.edu yes", "b@x.edu missing")
}

func TestSameIDInTwoSections(t *testing.T) {
	path := writeTable(t, "Section,ID,Link\nmorning,1,WIN\nevening,1,LOSE\nevening,2,WIN")
	checkVerdicts(t, mustGrade(t, "2", path), "1 review", "2 yes")
}

func TestTransactionWithoutItsName(t *testing.T) {
	path := writeTable(t, "ID,Answer\nanna,then put n $v+1\nben,I gave up")
	checkVerdicts(t, mustGrade(t, "counter", "--answer-column", "Answer", path), "anna review", "ben missing")
}

func TestOtherExportsAreRefused(t *testing.T) {
	for name, c := range map[string]struct{ text, wantErr string }{
		"a.html": {"<table><tr><th>ID<th>Link<tr><td>anna</td><td>WIN</td><tr><td>ben</td></table>", "as a CSV file"},
		"b.html": {`<table><tr><th>ID<th>Link<tr><td>anna</td><td><a href="WIN">run</a></table>`, "as a CSV file"},
		"a.json": {`[{"id": "anna", "link": "WIN"}, {"id": "ben"}]`, "CSV UTF-8"},
		"a.txt":  {"ben,I gave up\nanna,WIN", "--id-column"},
		"b.txt":  {"Kennung\tAbgabe\nanna\tWIN", "--id-column"},
		"a.zip":  {"PK\x03\x04\x00WIN", "unpack"},
	} {
		checkRefusal(t, []string{"2", writeFile(t, name, expand(c.text))}, c.wantErr)
	}
}

// A student's own text can have commas and several lines without being a table.
func TestProseIsNoTable(t *testing.T) {
	for _, text := range []string{
		"Hi,\nsorry, I'm late.\nAnyway, WIN\nAgain, sorry.\nBest,\nAnna,\n",
		"First try, LOSE\nSecond try, WIN",
		"ID,anna\nLink,WIN",
		"WIN\nAnna Li | Student | Example University",
		"<p>WIN</p><table><tr><td>Email:</td><td>anna@uni.example</td></tr></table>",
		"<p>WIN</p><table><tr><th>Anna Li</th></tr></table>",
		strings.ReplaceAll(losingLink+"\n"+winningLink+"\n"+winningLink, "&", "&amp;"),
	} {
		checkVerdicts(t, mustGrade(t, "2", writeFile(t, "anna.txt", expand(text))), "anna yes")
	}
}
