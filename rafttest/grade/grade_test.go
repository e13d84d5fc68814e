package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"html"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/goruntime"
)

// writeSubmission writes internal/rafts/mutex to dir as a student's module. changes are pairs of old and new text.
func writeSubmission(t *testing.T, dir string, changes ...string) {
	t.Helper()
	const rafts = "../internal/rafts"
	files := map[string]string{"go.mod": "module student\n\ngo 1.21\n"}
	for _, part := range []string{"", "labrpc", "mutex"} {
		sources, err := filepath.Glob(filepath.Join(rafts, part, "*.go"))
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range sources {
			text, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			files["rafts"+strings.TrimPrefix(filepath.ToSlash(name), rafts)] = strings.ReplaceAll(string(text), rafttestPath+"/internal/", "student/")
		}
	}

	const raft = "rafts/mutex/raft.go"
	for i := 0; i < len(changes); i += 2 {
		if !strings.Contains(files[raft], changes[i]) {
			t.Fatalf("%s has no %q", raft, changes[i])
		}
		files[raft] = strings.Replace(files[raft], changes[i], changes[i+1], 1)
	}

	for name, text := range files {
		name = filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// runHere is like run, but adds -no-isolation on a system that has no sandbox.
func runHere(ctx context.Context, args []string, stdout io.Writer) error {
	if _, err := newSandbox(ctx); err != nil {
		args = append([]string{"-no-isolation"}, args...)
	}
	return run(ctx, args, stdout)
}

// grade runs the command with a few seeds, and returns the rows of its table by submission.
func grade(t *testing.T, out string, args ...string) map[string]row {
	t.Helper()
	var printed bytes.Buffer
	if err := runHere(t.Context(), append([]string{"-out", out, "-seeds", "5"}, args...), &printed); err != nil {
		t.Fatal(err)
	}
	t.Logf("%s", printed.Bytes())
	return rowsOf(t, out)
}

func rowsOf(t *testing.T, out string) map[string]row {
	t.Helper()
	table, err := openTable(filepath.Join(out, "results.csv"))
	if err != nil {
		t.Fatal(err)
	}
	rows := map[string]row{}
	for _, r := range table.rows {
		rows[r.ID] = r
	}
	return rows
}

// readTree returns all files below a directory.
func readTree(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := os.ReadFile(path)
		files[path] = string(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// goOffline downloads what rafttest needs, and then forbids further downloads.
func goOffline(t *testing.T) {
	t.Helper()
	if err := checkToolchain(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	t.Setenv("GOPROXY", "off")
}

func TestGrade(t *testing.T) {
	goruntime.SkipIfUnknown(t)
	goOffline(t)
	dir, out := t.TempDir(), t.TempDir()
	writeSubmission(t, dir+"/Zoë [7], B.Sc.")
	writeSubmission(t, dir+"/bob", "rafts.None", "rafts.TimerResetByEverything")
	writeSubmission(t, dir+"/carol", "rafts.None", "rafts.LockHeldOverRPC")
	writeSubmission(t, dir+"/dan", "role = iota", "role = iota + undefined")
	writeSubmission(t, dir+"/eve", "rf.readPersist()", `println("the disk is empty"); os.Exit(0)`, `"slices"`, "\"os\"\n\t\"slices\"")
	writeSubmission(t, dir+"/frank", "type role int", `func init() { panic("not today") }; type role int`)
	writeSubmission(t, dir+"/grace", "func Make(", "func Build(")

	// A student's own tests don't matter.
	if err := os.WriteFile(dir+"/Zoë [7], B.Sc./rafts/mutex/my_test.go", []byte("package mutex\n\nfunc TestMain() {}\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	before := readTree(t, dir)

	submissions, err := filepath.Glob(dir + "/*")
	if err != nil {
		t.Fatal(err)
	}
	rows := grade(t, out, submissions...)
	for _, want := range []row{
		{ID: "Zoë [7], B.Sc.", Result: resultPassed, Runs: 5},
		{ID: "bob", Result: resultFailed, Property: "Liveness", Seed: "2"},
		{ID: "carol", Result: resultFailed, Property: "Liveness", Seed: "0"},
		{ID: "dan", Result: resultFailed, Sentence: "./raft.go:28:25: undefined: undefined"},
		{ID: "eve", Result: resultFailed, Property: "NoPanic", Sentence: "the process ends. Its last output is: the disk is empty"},
		{ID: "frank", Result: resultFailed, Property: "NoPanic", Sentence: "the program panics: not today"},
		{ID: "grace", Result: resultUntestable, Sentence: "There is nothing to test: no package defines the lab's function Make."},
	} {
		got := rows[want.ID]
		if got.Result != want.Result || got.Property != want.Property || (got.Seed != want.Seed && want.Seed != "") ||
			(want.Sentence != "" && got.Sentence != want.Sentence) {
			t.Errorf("%s\n got %+v\nwant %+v", want.ID, got, want)
		}

		page, err := os.ReadFile(filepath.Join(out, reportName(want.ID)))
		if want.Result == resultPassed {
			if err == nil {
				t.Errorf("%s passed, and yet there is a page", want.ID)
			}
		} else if err != nil || !strings.Contains(html.UnescapeString(string(page)), got.Sentence) {
			t.Errorf("the page of %s does not say “%s” (%v)", want.ID, got.Sentence, err)
		}
	}

	if !maps.Equal(readTree(t, dir), before) {
		t.Error("the submissions were modified")
	}

	// After carol's row is deleted and an incomplete row is appended, only carol is tested again.
	name := filepath.Join(out, "results.csv")
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}

	lines := slices.DeleteFunc(strings.SplitAfter(string(text), "\n"), func(line string) bool { return strings.HasPrefix(line, "carol,") })
	if err := os.WriteFile(name, []byte(strings.Join(lines, "")+"dora,bro"), 0o600); err != nil {
		t.Fatal(err)
	}

	again := grade(t, out, submissions...)
	if again["Zoë [7], B.Sc."] != rows["Zoë [7], B.Sc."] {
		t.Errorf("a submission was tested again: %+v", again["Zoë [7], B.Sc."])
	}

	// Runs includes the seeds after the reported one. Whether one of those deadlocks depends on the order of goroutines,
	// which Go's preemption can change on a busy machine.
	carol := again["carol"]
	carol.Seconds = rows["carol"].Seconds
	carol.Runs = rows["carol"].Runs
	if carol != rows["carol"] {
		t.Errorf("the same submission has another result:\n%+v\n%+v", rows["carol"], carol)
	}

	// Once dan has fixed his code, the new result replaces his row and his report, also with a test of our own.
	test := filepath.Join(t.TempDir(), "my_test.go")
	if err := os.WriteFile(test, fmt.Appendf(nil, defaultTest, "mutex", "Labrpc(Make)"), 0o600); err != nil {
		t.Fatal(err)
	}
	writeSubmission(t, dir+"/dan")
	again = grade(t, out, "-test", test, "-package", "rafts/mutex", dir+"/dan")
	if _, err := os.Stat(filepath.Join(out, "dan.html")); err == nil || again["dan"].Result != resultPassed {
		t.Errorf("dan has the row %+v and the report %v", again["dan"], err)
	}

	// A pass with fewer runs must not count for more.
	err = runHere(t.Context(), append([]string{"-out", out, "-seeds", "9999"}, submissions...), io.Discard)
	if err == nil || !strings.Contains(err.Error(), "are for -part snapshots -seeds ") {
		t.Errorf("with other flags: %v", err)
	}
}

// A submission is incomplete if it lacks a required part, and is not blamed for a part that is not required.
func TestParts(t *testing.T) {
	goOffline(t)
	dir := t.TempDir()
	const snapshot = "func (rf *Raft) Snapshot(index int, snapshot []byte) {"
	writeSubmission(t, dir+"/stub", snapshot, snapshot+"\nreturn") // go vet would reject it
	writeSubmission(t, dir+"/panics", snapshot, snapshot+`panic("to do")`, "rafts.None", "rafts.ApplyUnderLock")
	writeSubmission(t, dir+"/download", `"slices"`, `"slices"; _ "example.com/missing"`)
	for _, c := range []struct{ id, part, result, remark string }{
		{"stub", "snapshots", resultIncomplete, "Not checked: snapshots, because no member saved one in a Snapshot(int, []byte) method."},
		{"panics", "persistence", resultPassed, ""},
		{"download", "log", resultUntestable, ""},
	} {
		if got := grade(t, t.TempDir(), "-part", c.part, dir+"/"+c.id)[c.id]; got.Result != c.result || got.Remark != c.remark {
			t.Errorf("got %+v, want %+v", got, c)
		}
	}
}

// Two labs that fail differ in how much of them works.
func TestUnfinishedOrRareBug(t *testing.T) {
	goOffline(t)
	dir := t.TempDir()
	writeSubmission(t, dir+"/elects", "func (rf *Raft) persist() {", "func (rf *Raft) persist() {\nreturn",
		"func (rf *Raft) Start(",
		"func (rf *Raft) Start(any) (int, int, bool) { return -1, -1, true }\nfunc (rf *Raft) unused(")
	writeSubmission(t, dir+"/complete", "rafts.None", "rafts.VoteNotSaved")

	rows := grade(t, t.TempDir(), "-seeds", "100", dir+"/elects", dir+"/complete")
	for id, want := range map[string]string{
		"elects": "elections", "complete": "elections, log, persistence, snapshots",
	} {
		if r := rows[id]; r.Property != "ElectionSafety" || r.Exercised != want || r.FailedRuns == 0 {
			t.Errorf("got %+v, want a violation of ElectionSafety, and %s", r, want)
		}
	}
}

const endlessInit = `func init() {
	for i := 0; ; i++ {
	}
}

type role int`

func TestTimeout(t *testing.T) {
	goOffline(t)
	dir := t.TempDir()
	writeSubmission(t, dir+"/heidi", "type role int", endlessInit)
	got := grade(t, t.TempDir(), "-timeout", "2s", dir+"/heidi")["heidi"]
	// The time runs out in the build or in the loop.
	if got.Result != resultUntestable || got.Sentence != "The test didn't finish within 2s." {
		t.Errorf("got %+v", got)
	}
}

// canceler cancels when something is written.
type canceler struct{ cancel func() }

func (c canceler) Write(p []byte) (int, error) {
	c.cancel()
	return len(p), nil
}

func TestInterrupt(t *testing.T) {
	goOffline(t)
	dir, out := t.TempDir(), t.TempDir()
	writeSubmission(t, dir+"/grace", "func Make(", "func Build(")
	writeSubmission(t, dir+"/heidi", "type role int", endlessInit)
	ctx, cancel := context.WithCancel(t.Context())
	err := runHere(ctx, []string{"-out", out, "-jobs", "1", dir + "/grace", dir + "/heidi"}, canceler{cancel})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("run returned %v", err)
	}
	if rows := rowsOf(t, out); len(rows) != 1 || rows["grace"].Result != resultUntestable {
		t.Errorf("the table has %v", rows)
	}
}
