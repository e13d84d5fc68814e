package grade

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func outputOf(cmd *cobra.Command, args ...string) (string, error) {
	var out strings.Builder
	cmd.SetOut(&out)
	cmd.SetArgs(args)
	cmd.SilenceErrors, cmd.SilenceUsage = true, true
	err := cmd.Execute()
	return out.String(), err
}

func TestGradeExercise(t *testing.T) {
	const right = "txn increment\n  if   mod(\"n\") = \"$r\"\n  then put n $v+1\n"
	dir := writeFiles(t, map[string]string{
		"anna.answer":       right,
		"ben.answer":        "txn increment\n  then put n $v+1\n",
		"cleo.answer":       "",
		"dan/aba.answer":    "txn publish\n  then put live $text\n",
		"dan/counter.txt":   strings.ReplaceAll(right, "\n", "\r\n"),
		"eve.answer":        "txn increment\n  then v = get n\n",
		"fay.answer":        "rule Anything goes.\n" + right,
		"gus/counter.txt":   "txn increment\n  if mod(n) = 0\n",
		"gus/leader.answer": "txn resign\n  then del leader\n",
	})

	const want = `id,goals,all,hash,seed,reason
anna,1,yes,,,"All 4,506 schedules pass. We tried every order of the requests, with no faults. The fix also holds from 1 other starting state."
ben,0,no,,,"774 of 924 schedules fail. An update is lost. B added 1 to the 98 it had read, but ` + "`n`" + ` was already 99. Both clients were told they had succeeded."
cleo,0,missing,,,it contains no answer
dan,1,yes,,,"All 4,506 schedules pass. We tried every order of the requests, with no faults. The fix also holds from 1 other starting state. | merged from dan/aba.answer, dan/counter.txt"
eve,0,no,,,"eve.answer:2:1: a transaction can't set variables: write only the request, such as get n"
fay,0,review,,,"fay.answer:1:1: not an answer: expected ""txn"" and the name of a transaction"
gus,0,no,,,"All 2,704,156 schedules fail. A’s transaction should have succeeded. Nobody had changed ` + "`n`" + ` since A read it. | merged from gus/counter.txt, gus/leader.answer"
`

	source, err := outputOf(newExercisesCommand(), "counter")
	file := filepath.Join(t.TempDir(), "mine.TASK")
	if err != nil || os.WriteFile(file, []byte(source), 0o644) != nil {
		t.Fatal(err)
	}

	for _, exercise := range []string{"counter", file} {
		got, err := outputOf(newGradeCommand(), exercise, "--folders", "students", dir)
		if got != want || err != nil {
			t.Errorf("%s: error %v, output\n%s\nwant\n%s", exercise, err, got, want)
		}
	}
	if _, err := outputOf(newGradeCommand(), "counter", "--seed-from-id", dir); err == nil {
		t.Error("an exercise accepts --seed-from-id")
	}
}

// What happened to an answer on its way must never count against the student.
func TestGradeMangledExercise(t *testing.T) {
	const right = "txn increment\n  if mod(\"n\") = \"$r\"\n  then put n $v+1\n"
	checkVerdicts(t, mustGrade(t, "counter", writeFiles(t, map[string]string{
		"canvas.html": "<html><head><title>HW</title></head><body><h1>HW: Anna</h1><p>txn increment<br>" +
			"&nbsp; if mod(&quot;n&quot;) = &quot;$r&quot;</p><p>then put n <b>$v</b>+1</p></body></html>",
		"cr.answer":    strings.ReplaceAll(right, "\n", "\r"),
		"curly.txt":    strings.ReplaceAll(right, `"n"`, "“n”"),
		"greeting.txt": "Hello,\n" + right + "Thanks",
		"joined.txt":   strings.Join(strings.Fields(right), " "),
		"page.txt":     "https://example.org/lessons/exercise-counter.html",
		"quoted.txt":   "> " + strings.ReplaceAll(right, "\n", "\n> "),
	})), "canvas yes", "cr yes", "curly review", "greeting review", "joined review", "page review", "quoted review")
}
