package logtable

import (
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	for text, want := range map[string]string{
		"1 2|1 2|1 3":                             "1 2 | 1 2 | 1 3",
		"1 1 4@4 | - | *":                         "1 1 4 @4 | - | *",
		"@2 | 1 | 1":                              "- @2 | 1 | 1",
		"S1: 3\r\nS2: 3 3 4\n\nS3: 3 3 5\n":       "3 | 3 3 4 | 3 3 5",
		"index: 1 2 3\nS1: 1 1 2\nS2: 1 1\nS3: 1": "1 1 2 | 1 1 | 1",
		"3 4\nS1 2 3\nS2 -\nS3 *":                 "1 1 2 3 | 1 1 | *",
		"1 2 | (a) 1 | (b) 1":                     "1 2 | 1 | 1",
		"| | 1 | 2 |\n|---|:--:|---|\n| S1 | 1 | 2 |\n| S2 | 1 | |\n| S3 | - |": "1 2 | 1 | -",
		"S1 1 2; S2 1; s3 99":                   "1 2 | 1 | 99",
		"server 1: [1, 2]\nB: [1]\n(c)\t1\t3\t": "1 2 | 1 | 1 3",

		// Spreadsheets and Markdown.
		"```csv\nmember,1,2\nS1,1,2\nS2,1\nS3,1\n```\n":            "1 2 | 1 | 1",
		"~~~\n1 2 | 1 | 1\n~~~":                                    "1 2 | 1 | 1",
		"|Knoten|2|3|\n|--|--|--|\n|S1|1|2|\n|S2|1|\n|S3|1|":       "1 1 2 | 1 1 | 1 1",
		"1;2\n1;2\n1;3\n":                                          "1 2 | 1 2 | 1 3",
		"1,2,4\r1,2,\r1,,\r":                                       "1 2 4 | 1 2 | 1",
		",,\n,S1,1,2,,@4\n,,\n,S2,1\n,S3,-\n,,":                    "1 2 @4 | 1 | -",
		`"Server";"2";"3"` + "\n\"s1\";\"2\"\nS2;2;3\nS3;-":        "1 2 | 1 2 3 | 1",
		"\t1\t2\nS1\t1\t2\nS2\t1\t\nS3\t1\t":                       "1 2 | 1 | 1",
		"1 2\n\t1 2\n\t1 3":                                        "1 2 | 1 2 | 1 3",
		"1 2 |\n1 2 |\n1 3":                                        "1 2 | 1 2 | 1 3",
		"|1|2|3|\n|---|---|---|\n|1|1|2|\n|1|1||\n|1|||":           "1 1 2 | 1 1 | 1",
		"1|2|3\n--|--|--\n1|1|2\n1|1\n1":                           "1 1 2 | 1 1 | 1",
		"|Member|Log|\n|:--|--|\n|S1|1 2|\n|S2|1, 2|\n|S3|1|":      "1 2 | 1 2 | 1",
		"| | |\n|--|--|\n|1|2|\n|1|2|\n|1|3|":                      "1 2 | 1 2 | 1 3",
		"|S1|1|2|\n|--|--|--|\n|S2|1|\n|S3|1|":                     "1 2 | 1 | 1",
		"Position: 2 3\nA: 1 2\nB: 1\nC: 1":                        "1 1 2 | 1 1 | 1 1",
		"The logs,,\nIndex,1,2\nS1,1,2\nS2,1,\nS3,1,":              "1 2 | 1 | 1",
		"1 1 4\n(a) 1 1\n(b) 1\n(c) 1":                             "1 1 4 | 1 1 | 1 | 1",
		"S1 (term 4):\u00a01\u00a02\nS2 (term 4): 1\nS3 (down): 1": "1 2 | 1 | 1",
	} {
		if got := mustParse(t, text).String(); got != want {
			t.Errorf("%q is read as %q, want %q", text, got, want)
		}
	}
}

func TestParseErrors(t *testing.T) {
	for text, want := range map[string]string{
		"":                                    "at least 3 logs",
		"1 2 | 1":                             "add * for each log that is not shown",
		"1|1|1|1|1|1|1|1":                     "at most 7 logs, but this one has 8",
		"1 | 1 | 1 |":                         "S4: the row has no terms",
		"1 | 0 | 1":                           `S2: entry 1: expected a term from 1 to 99, found "0"`,
		"1 | 1 | 1 100":                       `S3: entry 2: expected a term from 1 to 99, found "100"`,
		"1 | +1 | 1":                          `begins with "+1"`,
		"1 x | 1 | 1":                         `found "x"`,
		"1 - 2 | 1 | 1":                       `found "-"`,
		"1 @2 2 | 1 | 1":                      `found "@2"`,
		"S1: 1 | S3: 1 | S2: 1":               `S2: the row is labeled "S3"`,
		"index 1 3 | 1 | 1 | 1":               "consecutive indexes",
		"index 20 | 1 1 | 1 | 1":              "this one has 21",
		"1 1 _ 2 | * | *":                     "S1: a log can’t have a gap",
		"1 | 1\t\t2 | 1":                      "S2: a log can’t have a gap",
		"1 @ | 1 | 1":                         "S1: after @: expected a term",
		"1 * | 1 | 1":                         "nothing else can be in its row",
		"* @2 | 1 | 1":                        "nothing else can be in its row",
		"1 @2 | 1 @3 | 1":                     "S2: only the latest leader can be marked, and S1 is marked already",
		"1 @2 | 1 3 | 1":                      "S1: only the latest leader can be marked, but the table has entries of term 3",
		strings.Repeat("1 ", 21) + "| 1 | 1":  "at most 20 entries, but this one has 21",
		strings.Repeat("1 ", 1<<20) + "| 1|1": "too long",

		// The error names the row that is at fault.
		"Knoten,1,2\nS1,1,2\nS2,1\nS3,1":                   `"Knoten 1 2" begins with "Knoten"`,
		"1\n1\n1\n1\n1\n1\n1\nWho can win?":                `begins with "Who"`,
		"Exercise 3\nindex 1 2\nS1 1 2\nS2 1\nS3 1":        `begins with "Exercise"`,
		"The logs\n1 2 | 1 2 | 1 3":                        `begins with "The"`,
		"+--+\n|1|\n+--+\n|1|\n+--+\n|1|\n+--+\n|1|\n+--+": `begins with "+--+"`,
		"N1,1\nN2,1\nN3,1":                                 `begins with "N1"`,
		"`1 | 1 | 1`":                                      "begins with \"`1\"",
		"1\n1\n1\n1\n1\n1\n1\n2 marks":                     `found "marks"`,

		// Each of these could be mistaken for another table.
		"Server,,2\nS1,1,2\nS2,1\nS3,1":       "the header has an empty cell",
		"S1: 1\nS2: 1\nS3: 1\ncommit: 1":      "might not be a log",
		"1,,4\n1,2,\n1,,":                     "S1: a log can’t have a gap",
		"1,,4 | 1 | 1":                        "S1: a log can’t have a gap",
		"1;2\n;2\n1;3":                        "S2: a log can’t have a gap",
		"\t2\n1\t2\n1\t3":                     "S1: a log can’t have a gap",
		",1,2\nS1,,2\nS2,,2\nS3,,2":           "S1: a log can’t have a gap",
		"|1|2|\n|--|--|\n|1|1|\n||1|\n|1|1|":  "S2: a log can’t have a gap",
		"1\t1\n1\t2\n1\t3\n\t\n":              "S4: the row has no terms",
		"1;2 | 1;2 | 1;3":                     "not both",
		"1 2 | 1 2\n1 3 | 1\n1":               "each log on its own line",
		"1,2,3\n1,1,2\n1,1,\n1,,":             "a header or a log",
		"1 2 3\n(a) 1\n(b) 1\n(c) 1":          "a header or a log",
		"1,1,1\n2,1,1\n3,1,":                  "member numbers or terms",
		"|1|1|2|\n|--|--|--|\n|1|\n|1|\n|1|":  "consecutive indexes",
		"|A|B|\n|--|--|\n|1|1|\n|1|1|\n|2|3|": "consecutive indexes",
		"1 1 2 commit: 2\n1 commit: 1\n1":     `found "commit:"`,
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40q gives the error %v, want %q", text, err, want)
		}
	}
}

// Whatever Parse accepts can be written again, and solved.
func FuzzParse(f *testing.F) {
	f.Add("1 1 4 @4 | 1 2 | - | *")
	f.Add("| | 1 | 2 |\n|---|---|---|\n| S1 | 1 | 2 |\n| S2 | 1 | |\n| S3 | - |")
	f.Add("Title,,\n,1,2\nS1,1,2\nS2,1,\nS3,1,")
	f.Add("S1: 1 2\nS2: 1 2\nS3: 1 3")
	f.Fuzz(func(t *testing.T, text string) {
		table, err := Parse(text)
		if err != nil {
			return
		}
		if again := mustParse(t, table.String()); again.String() != table.String() {
			t.Errorf("%v is read again as %v", table, again)
		}
		summarize(Solve(table))
	})
}
