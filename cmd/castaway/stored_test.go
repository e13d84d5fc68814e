package main

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/raftsim/link"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/teach/logtable"
)

// storedDir holds samples of everything that users store, written by each release. These tests must keep passing
// without a change to the samples. See the README in that folder.
const storedDir = "../../testdata/stored"

// forEachSample runs a subtest for each file that matches pattern within the folder of a release.
func forEachSample(t *testing.T, pattern string, test func(t *testing.T, sample string)) {
	samples, err := filepath.Glob(filepath.Join(storedDir, "*", pattern))
	if err != nil || len(samples) == 0 {
		t.Fatalf("no sample matches %s: %v", pattern, err)
	}
	for _, sample := range samples {
		t.Run(sample[len(storedDir)+1:], func(t *testing.T) { test(t, sample) })
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func readFile(t *testing.T, path ...string) []byte {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(path...))
	check(t, err)
	return data
}

// argumentsOf returns the command-line arguments that a sample was made with.
func argumentsOf(t *testing.T, sample string) []string {
	t.Helper()
	return strings.Fields(string(readFile(t, sample, "arguments")))
}

// copyOf returns a temporary copy of a folder.
func copyOf(t *testing.T, path ...string) string {
	t.Helper()
	dir := t.TempDir()
	check(t, os.CopyFS(dir, os.DirFS(filepath.Join(path...))))
	return dir
}

// parseTable returns the rows of a CSV file, each as a map from heading to cell.
func parseTable(t *testing.T, text []byte) (rows []map[string]string) {
	t.Helper()
	lines, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
	if err != nil || len(lines) < 2 {
		t.Fatalf("expected a table with rows, found %q: %v", text, err)
	}
	for _, line := range lines[1:] {
		row := map[string]string{}
		for i, heading := range lines[0] {
			row[heading] = line[i]
		}
		rows = append(rows, row)
	}
	return rows
}

// castaway runs the command, which must succeed, and returns its standard output.
func castaway(t *testing.T, args ...string) []byte {
	t.Helper()
	return castawayWithStatus(t, 0, args...)
}

func castawayWithStatus(t *testing.T, want int, args ...string) []byte {
	t.Helper()
	var stderr bytes.Buffer
	cmd := exec.Command("castaway", args...) // TestMain has put it on the PATH
	cmd.Stderr = &stderr
	stdout, err := cmd.Output()
	if _, exited := errors.AsType[*exec.ExitError](err); !exited {
		check(t, err)
	}
	if got := cmd.ProcessState.ExitCode(); got != want {
		t.Fatalf("castaway %s: exit status %d, want %d\n%s%s", strings.Join(args, " "), got, want, stdout, &stderr)
	}
	return stdout
}

// A scenario may give another run after a change to the simulator, but it must describe the same actions.
func TestStoredScenarios(t *testing.T) {
	forEachSample(t, "scenarios/*.scenario", func(t *testing.T, sample string) {
		s, err := scenario.Parse(string(readFile(t, sample)))
		check(t, err)

		var got strings.Builder
		for _, scheduled := range s.Config().Schedule {
			fmt.Fprintf(&got, "%d %v\n", scheduled.At, scheduled.Action)
		}
		want := readFile(t, strings.TrimSuffix(sample, ".scenario")+".actions")
		unquote := strings.NewReplacer(`'`, "", `"`, "").Replace // which words get quoted is a matter of style
		if unquote(got.String()) != unquote(string(want)) {
			t.Errorf("the actions are\n%swant\n%s", &got, want)
		}
	})
}

func TestStoredNames(t *testing.T) {
	forEachSample(t, "names.csv", func(t *testing.T, sample string) {
		for _, row := range parseTable(t, readFile(t, sample)) {
			name := row["name"]
			switch row["kind"] {
			case "statement":
				_, err := scenario.Parse("castaway 1\n" + name + "\nrun 1s\n")
				check(t, err)
			case "fault":
				_, err := faults.ParseKind(name)
				check(t, err)
			default:
				t.Fatalf("unknown kind: %v", row)
			}
		}
	})
}

func TestStoredLinks(t *testing.T) {
	forEachSample(t, "links.csv", func(t *testing.T, sample string) {
		for _, row := range parseTable(t, readFile(t, sample)) {
			if got := castaway(t, "open", "--text", row["link"]); string(got) != row["scenario"] {
				t.Errorf("the link contains\n%swant\n%s", got, row["scenario"])
			}
		}
	})
}

// After a change to the simulator, an old link's hashes no longer match.
func TestLinkWithChangedRunOnlyWarns(t *testing.T) {
	l, err := link.Parse(string(castaway(t, "link", "cas-counter")))
	check(t, err)
	l.Marks[len(l.Marks)-1].Hash++

	output := string(castaway(t, "open", l.String()))
	if !strings.Contains(output, "\n?     warning: this is not the run that was shared") || !strings.Contains(output, "\nPASS ") {
		t.Errorf("the output is\n%s", output)
	}
}

// Each table of submissions records the grades that its release gave. The reasons and hashes are free to change.
func TestStoredHomework(t *testing.T) {
	forEachSample(t, "homework/*", func(t *testing.T, sample string) {
		t.Parallel()
		args := argumentsOf(t, sample)
		if _, err := os.Stat(filepath.Join(sample, args[0])); err == nil { // the lecturer's own task
			args[0] = filepath.Join(sample, args[0])
		}
		output := castaway(t, slices.Concat([]string{"grade"}, args, []string{filepath.Join(sample, "answers.csv")})...)

		got, want := parseTable(t, output), parseTable(t, readFile(t, sample, "grades.csv"))
		hasGrade := func(got, want map[string]string) bool {
			return got["id"] == want["id"] && got["goals"] == want["goals"] && got["all"] == want["all"]
		}
		if !slices.EqualFunc(got, want, hasGrade) {
			t.Errorf("the grades are\n%swant\n%s", output, readFile(t, sample, "grades.csv"))
		}
	})
}

// A homework link contains only a seed, so the generator must always turn that seed into the same table.
func TestStoredLogTables(t *testing.T) {
	forEachSample(t, "log-tables.csv", func(t *testing.T, sample string) {
		for _, row := range parseTable(t, readFile(t, sample)) {
			var level logtable.Level
			_, err := fmt.Sscan(row["level"], &level)
			check(t, err)
			seed, err := logtable.ParseSeed(row["seed"])
			check(t, err)
			got, err := logtable.Practice(level, seed)
			check(t, err)

			want, err := logtable.Parse(row["table"])
			check(t, err)
			if got.String() != want.String() {
				t.Errorf("level %d, seed %v: the table is %v, want %v", level, seed, got.Table, want)
			}
		}
	})
}

func TestStoredHistories(t *testing.T) {
	for folder, status := range map[string]int{"linearizable": 0, "violated": 1} {
		forEachSample(t, "histories/"+folder+"/*", func(t *testing.T, sample string) {
			castawayWithStatus(t, status, "check", sample)
		})
	}
}

// The shards' state is only a cache, but the corpus and the findings belong to the user.
func TestStoredCampaigns(t *testing.T) {
	forEachSample(t, "campaigns/*", func(t *testing.T, sample string) {
		dir := copyOf(t, sample)
		castaway(t, slices.Concat([]string{"fuzz", "--out", dir}, argumentsOf(t, sample))...)

		files, _ := filepath.Glob(filepath.Join(sample, "*", "*.scenario")) // the pattern is valid
		if len(files) == 0 {
			t.Error("the campaign has no scenarios")
		}
		for _, file := range files {
			kept := readFile(t, dir, file[len(sample):])
			if _, err := scenario.Parse(string(kept)); err != nil || !bytes.Equal(kept, readFile(t, file)) {
				t.Errorf("%s has changed or doesn't parse: %v", file, err)
			}
		}
	})
}
