package etcdtest_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/etcdtest"
)

// logsToArtifact sets an attribute and writes a file in every run. If its put fails, it calls fail with the file's name.
func logsToArtifact(fail func(t *testing.T, file string)) test {
	return func(t *testing.T, cluster *etcdtest.Cluster) {
		t.Attr("ticket", "12 34")
		file := filepath.Join(t.ArtifactDir(), "program.log")
		err := put(t, cluster.Client())
		if err := os.WriteFile(file, []byte(map[bool]string{true: "passed", false: "failed"}[err == nil]), 0o600); err != nil {
			t.Fatal(err)
		}
		if err != nil {
			fail(t, file)
		}
	}
}

func init() {
	report := logsToArtifact(func(t *testing.T, file string) { t.Error("see", file) })
	crash := logsToArtifact(func(_ *testing.T, file string) { panic("see " + file) })
	seeds := []etcdtest.Option{etcdtest.Seeds(10)}
	subjects["artifacts-aimed"] = subject{test: report, aims: true, fails: true}
	subjects["artifacts-random"] = subject{test: report, options: seeds, fails: true}
	subjects["artifacts-explore"] = subject{test: report, explores: true, fails: true}
	subjects["artifacts-panic"] = subject{test: crash, aims: true, fails: true}
	subjects["artifacts-pass"] = subject{test: logsToArtifact(func(*testing.T, string) {}), aims: true}
}

// Exactly the files that a report mentions are kept, and the test gets the attributes of the reported run.
func TestArtifactsAndAttributes(t *testing.T) {
	for name, s := range subjects {
		if !strings.HasPrefix(name, "artifacts-") {
			continue
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			out, _ := subjectCommand(name, "-test.v", "-test.artifacts", "-test.outputdir="+dir).CombinedOutput()
			t.Logf("%s", out)

			var kept, mentioned []string
			_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
				if filepath.Base(path) == "program.log" {
					text, _ := os.ReadFile(path)
					kept = append(kept, path+": "+string(text))
				} else if !s.fails && strings.Contains(path, "_artifacts"+string(filepath.Separator)) {
					t.Errorf("a passing test has left %s", path)
				}
				return nil
			})
			for _, match := range regexp.MustCompile(`(?m): see (\S+)$`).FindAllSubmatch(out, -1) {
				mentioned = append(mentioned, string(match[1])+": failed")
			}
			if !slices.Equal(kept, mentioned) || (len(kept) > 0) != s.fails {
				t.Errorf("kept %q, and mentioned %q", kept, mentioned)
			}

			if strings.Contains(string(out), "=== ATTR  TestSubject/"+name+" ticket 12 34\n") != s.fails {
				t.Error("the attribute must be printed exactly if a run is reported")
			}
		})
	}
}
