package gotest

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"mvdan.cc/sh/v3/shell"

	"github.com/castaway-kv/castaway/internal/seedtest"
)

func TestRunPattern(t *testing.T) {
	if got, want := runPattern("TestA/it's_1+1"), `^TestA$/^it's_1\+1$`; got != want {
		t.Errorf("runPattern = %s, want %s", got, want)
	}
}

func TestSubtestNamesStayText(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	t.Run(`ann's seat -> "窓": (retry?)`+strings.Repeat("x", 300), func(t *testing.T) {
		file := SaveReport(t, ".html", nil)
		if _, err := os.Stat(file); err != nil || strings.ContainsAny(filepath.Base(file), `'":<>|*?()`) {
			t.Errorf("the report is %s: %v", file, err)
		}

		const label = "-label=nightly run (eu)"
		args, err := shell.Fields(Command(t.Name(), label), nil)
		if err != nil || !slices.Contains(args, runPattern(t.Name())) || !slices.Contains(args, label) {
			t.Errorf("a shell splits the command into %q, %v", args, err)
		}
	})
}

var child = flag.Bool("child", false, "print the effect of the flags; set by runChild")

// TestChild is the child process of runChild.
func TestChild(t *testing.T) {
	if !*child {
		return
	}
	var subtests []string
	RunSubtests(t, NewSuite[*seedtest.Outcome](t, DefaultSeeds(20)), func(t *testing.T, seed uint64) {
		subtests = append(subtests, t.Name())
	})
	faults := slices.DeleteFunc([]int{1, 2, 3}, func(n int) bool { return !Faults(7).Includes(fmt.Sprint(n)) })
	fmt.Println(subtests, "members", Members(3), "faults", faults)
	fmt.Println(Command(t.Name()))
	fmt.Println(Command(t.Name(), SeedFlag(1), FaultsFlag(seedtest.Selection{"2", "5"})))
	fmt.Println(SaveReport(t, ".txt", []byte("first")), SaveReport(t, ".txt", []byte("second")))
}

func runChild(t *testing.T, flags ...string) (string, error) {
	isVariable := func(word string) bool { return word[0] != '-' }
	cmd := Reexec("TestChild", time.Minute,
		append(slices.DeleteFunc(slices.Clone(flags), isVariable), "-child", "-test.parallel=1")...)
	cmd.Env = slices.Concat(cmd.Env, seedtest.NoSettings, []string{"TMPDIR=" + t.TempDir()})
	cmd.Env = append(cmd.Env, slices.DeleteFunc(flags, func(word string) bool { return !isVariable(word) })...)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func TestFlags(t *testing.T) {
	const command = "go test -run '^TestChild$' github.com/castaway-kv/castaway/internal/seedtest/gotest "
	for _, test := range []struct {
		flags, want string
		fails       bool
	}{
		{flags: "", want: "seed=19] members 3 faults [1 2 3]"},
		{flags: "-test.short", want: "[TestChild/seed=0 TestChild/seed=1]"},
		{flags: "-castaway.seeds=1 -castaway.members=5", want: "[TestChild/seed=0] members 5"},
		{flags: "-castaway.seed=0", want: "[TestChild/seed=0]"},
		{flags: "-castaway.seeds=2 -castaway.seed=900", want: "[TestChild/seed=900]"},
		{flags: "-castaway.seed=7 -castaway.faults=1,3", want: "faults [1 3]"},
		{flags: "-castaway.seed=7 " + FaultsFlag(seedtest.Selection{}), want: "faults []"},
		{flags: "-castaway.seed=8 -castaway.faults=1", want: "faults [1 2 3]"},
		{flags: "-castaway.seeds=2", want: command + "-castaway.seeds=2 -child=true\n"},
		{flags: "-castaway.seeds=2 -castaway.faults=1", want: command + "-child=true -castaway.seed=1 -castaway.faults=2,5\n"},
		{flags: "-castaway.report=no/such/directory", want: "(not saved: "},
		{flags: "-castaway.faults=x", want: "expected fault numbers", fails: true},
		{flags: "-castaway.seeds=-1", want: "expected a positive number", fails: true},
		{flags: "-castaway.first-seed=100 -castaway.shard=1/10", want: "[TestChild/seed=101 TestChild/seed=111]"},
		{flags: "CASTAWAY_FIRST_SEED=5 CASTAWAY_SEEDS=4 CASTAWAY_SHARD=1/2", want: "[TestChild/seed=6 TestChild/seed=8]"},
		{flags: "CASTAWAY_SEEDS=4 CASTAWAY_SHARD=1/2 -castaway.shard=0/4", want: "[TestChild/seed=0]"},
		{flags: "CASTAWAY_SHARD=1/2 CASTAWAY_FOR=1h -castaway.seed=4", want: "[TestChild/seed=4]"},
		{flags: "CASTAWAY_SEED=4 CASTAWAY_FOR=1ns", want: "[TestChild/seed=0"},
		{flags: "CASTAWAY_SHARD=/4", want: "CASTAWAY_SHARD", fails: true},
		{flags: "-castaway.shard=0/2 -castaway.for=1ns", want: command + "-child=true -castaway.seed=1 "},
		{flags: "CASTAWAY_FIRST_SEED=random", want: "TestChild: castaway: the random first seed is "},
		{flags: "CASTAWAY_FIRST_SEED=random", want: command + "-child=true -castaway.first-seed="},
		{flags: "CASTAWAY_FIRST_SEED=random -test.testlogfile=" + os.DevNull, want: "add -count=1", fails: true},
		{flags: "-castaway.first-seed=18446744073709551615", want: "no seed to test", fails: true},
	} {
		out, err := runChild(t, strings.Fields(test.flags)...)
		if (err != nil) != test.fails || !strings.Contains(out, test.want) {
			t.Errorf("%s: error %v, want %q in:\n%s", test.flags, err, test.want, out)
		}
	}
}

func TestReportFlag(t *testing.T) {
	const name = "-castaway.report="
	file := filepath.Join(t.TempDir(), "report")
	out, err := runChild(t, name+file)
	if err != nil || strings.Contains(out, name) || !strings.Contains(out, "castaway-TestChild-") {
		t.Errorf("error %v, want commands without %s and a temporary file for the second report:\n%s", err, name, out)
	}
	if got, err := os.ReadFile(file); string(got) != "first" {
		t.Errorf("the file contains %q (%v), want the first report", got, err)
	}
}
