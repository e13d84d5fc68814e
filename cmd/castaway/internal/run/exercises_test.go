package run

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
anna,1,yes,,,"All 4,506 schedules hold. We tried every order of the requests, with no faults. The fix also holds from 1 other starting state."
ben,0,no,,,"774 of 924 schedules do harm. An update is lost. B added 1 to the 98 that it had read, but ` + "`n`" + ` was already 99. Both clients were told that they succeeded."
cleo,0,no,,,"All 924 schedules do harm. A added nothing. Its transaction succeeded, but did not write ` + "`n`" + `."
dan,1,yes,,,"All 4,506 schedules hold. We tried every order of the requests, with no faults. The fix also holds from 1 other starting state."
eve,0,no,,,"eve.answer:2:1: a transaction can't set variables: write only the request, such as get n"
fay,0,no,,,"fay.answer:1:1: not an answer: expected ""txn"" and the name of a transaction"
gus,0,no,,,"All 2,704,156 schedules do harm. A’s transaction should have succeeded. Nobody had changed ` + "`n`" + ` since A read it."
`

	source, err := outputOf(newExercisesCommand(), "counter")
	file := filepath.Join(t.TempDir(), "mine.task")
	if err != nil || os.WriteFile(file, []byte(source), 0o644) != nil {
		t.Fatal(err)
	}

	for _, exercise := range []string{"counter", file} {
		if got, err := outputOf(newGradeCommand(), exercise, dir); got != want || err != nil {
			t.Errorf("%s: error %v, output\n%s\nwant\n%s", exercise, err, got, want)
		}
	}
	if _, err := outputOf(newGradeCommand(), "counter", "--seed-from-id", dir); err == nil {
		t.Error("an exercise accepts --seed-from-id")
	}
}
