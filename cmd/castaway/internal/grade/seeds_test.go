package grade

import (
	"fmt"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/teach/lessons"
)

func winningLinkFor(id string) string {
	return strings.Replace(winningLink, "936764", fmt.Sprint(lessons.SeedFor(id)), 1)
}

func TestIDsSurviveOurTable(t *testing.T) {
	ids := []string{"anna", "@ben", "+4915112345", "-1", "'=x", "Müller; Jo", "a;=2", "Li, \"Bo\"", "a\u00a0b", "می\u200cرا"}
	links, err := outputOf(newGradeCommand(),
		append([]string{"2", "--seed-from-id", "--links", "--base", "https://example.org", "--"}, ids...)...)
	if err != nil {
		t.Fatal(err)
	}

	moves := strings.TrimPrefix(winningLink, taskLink)
	table := "id,link\n" + strings.ReplaceAll(strings.TrimPrefix(links, "id,link\n"), "\n", moves+"\n")
	rows := mustGrade(t, "2", "--seed-from-id", writeFile(t, "links.csv", table))
	for i, id := range ids {
		if rows[i][2] != allReached || rows[i][4] != fmt.Sprint(lessons.SeedFor(id)) {
			t.Errorf("%q: %q", id, rows[i])
		}
	}
}

func TestEitherUnicodeFormHasTheSeed(t *testing.T) {
	forms := []string{"Zo\u00eb", "Zoe\u0308"}
	for _, linked := range forms {
		for _, listed := range forms {
			table := fmt.Sprintf("id,link\n%s,%s\n%s,no", listed, winningLinkFor(linked), linked)
			checkVerdicts(t, mustGrade(t, "2", "--seed-from-id", writeFile(t, "form.csv", table)), listed+" yes")
		}
	}
}

func TestOnlyAClassmatesSeedIsACopy(t *testing.T) {
	table := fmt.Sprintf("id,link\nanna,%s\nben,%[1]s\n123,%s\ncleo,%s\ndan,%[1]s %[4]s", winningLinkFor("anna"),
		winningLinkFor("00123"), strings.Replace(losingLink, "936764", "7", 1), winningLinkFor("dan"))
	checkVerdicts(t, mustGrade(t, "2", "--seed-from-id", writeFile(t, "form.csv", table)),
		"anna yes", "ben no", "123 review", "cleo no", "dan yes")
}

func TestSeedsRevealAWrongCommand(t *testing.T) {
	task := writeFile(t, "task.scenario", testTask)
	ownLink := mustGrade(t, task, "--seed-from-id", "--links", "--base", "lab.html", "anna")[0][1]
	byEmail := fmt.Sprintf("Email,Link\na@x,%s\nb@x,%s", winningLinkFor("anna"), winningLinkFor("ben"))

	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"logs", writeFile(t, "anna.txt", "#homework=936764&winners=2.3.4.5&safe=1")}, "with --seed-from-id"},
		{[]string{task, writeFile(t, "anna.txt", ownLink)}, "with --seed-from-id"},
		{[]string{"2", "--seed-from-id", writeFile(t, "form.csv", byEmail)}, "use --id-column"},
	} {
		if rows, _, err := runGrade(t, c.args...); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%q gives %q and the error %v", c.args, rows, err)
		}
	}
}

func TestLinksOpenTheTask(t *testing.T) {
	for base, want := range map[string]string{
		"https://example.org":                          "https://example.org/logs.html",
		"https://example.org/":                         "https://example.org/logs.html",
		"https://lab.html.example/raft":                "https://lab.html.example/raft/logs.html",
		"https://example.org/lessons/":                 "https://example.org/lessons/logs.html",
		"https://example.org/index.html?figure#test":   "https://example.org/logs.html",
		"http://localhost:8473/lessons.html#lessons/":  "http://localhost:8473/logs.html",
		"https://example.org/learn.html#bugs":          "https://example.org/logs.html",
		"https://example.org/castaway.html#":           "https://example.org/castaway.html",
		"lab.html":                                     "logs.html",
		"":                                             "",
		"example.org":                                  "",
		"localhost:8473/lab.html":                      "",
		"https://example.org/lessons":                  "",
		"https://example.org/lessons/07-leftover.html": "",
	} {
		rows, _, err := runGrade(t, "logs", "--links", "--base", base, "anna")
		if (err != nil) != (want == "") || (err == nil && rows[0][1] != want+"#logs/homework=b1") {
			t.Errorf("%q gives %q and the error %v, want %q", base, rows, err, want)
		}
	}
}

func TestLinksToTasksWithoutSeeds(t *testing.T) {
	for task, want := range map[string]string{
		"rules:quorum":            "rules&only=quorum",
		"rules:up-to-date,quorum": "rules&only=up-to-date%2Cquorum",
		"counter":                 "exercise-counter",
		"cas-2-fresh-milk":        "cas-2-fresh-milk",
	} {
		want = "https://example.org/lessons.html#lessons/" + want
		args := []string{task, "--links", "--base", "https://example.org"}
		if got, err := outputOf(newGradeCommand(), args...); got != want+"\n" {
			t.Errorf("%s gives %q and the error %v", task, got, err)
		}
		if rows := mustGrade(t, append(args, "anna", "ben")...); len(rows) != 2 || rows[1][1] != want {
			t.Errorf("%s gives %q", task, rows)
		}
		checkRefusal(t, append(args, "--seed-from-id", "anna"), "omit --seed-from-id")
	}
	checkRefusal(t, []string{"2", "--links", "--seed-from-id", "--base", "https://example.org"}, "list their IDs")
}

func TestReasonNamesATableFromTheOldGenerator(t *testing.T) {
	const start = "anna,logs.html#homework="
	const old = "answers table 936764 from the old generator, not table b936764"
	for answer, want := range map[string]string{
		"b936764&winners=1.3.4&safe=3":  "2,yes,,936764,",
		"936764&winners=2.3.4.5&safe=1": "2,yes,,936764," + old,
		"936764&winners=2.3.4.5&safe=2": "1,no,,936764," + old + " | the number of safe entries is 1, not 2",
	} {
		rows := mustGrade(t, "logs", "--seed-from-id", writeTable(t, "id,link\n"+start+answer))
		if got := strings.Join(rows[0][1:], ","); got != want {
			t.Errorf("%s gives %q, want %q", answer, got, want)
		}
	}
}
