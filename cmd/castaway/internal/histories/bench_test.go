package histories

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/linearize"
	"github.com/castaway-kv/castaway/linearize/crosscheck"
	"github.com/castaway-kv/castaway/linearize/history"
	"github.com/castaway-kv/castaway/linearize/kvcheck"
	"github.com/castaway-kv/castaway/linearize/model"
	simcheck "github.com/castaway-kv/castaway/raftsim/check"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// BenchmarkAgainstPorcupine runs both checkers on recorded histories (see docs/internals/decisions.md). Compare with
// benchstat -col /checker. To add files of your own, set HISTORY_FILES to a pattern and HISTORY_MODEL to their model.
func BenchmarkAgainstPorcupine(b *testing.B) {
	dir := must(exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "github.com/anishathalye/porcupine").Output())
	data := filepath.Join(strings.TrimSpace(string(dir)), "test_data")
	for _, set := range [][2]string{{"jepsen", "cas-register"}, {"kv", "append-kv"}} {
		for _, name := range must(filepath.Glob(filepath.Join(data, set[0], "*"))) {
			if files := readFiles(name); files != nil {
				b.Run(set[0]+"/"+filepath.Base(name), func(b *testing.B) { compareCheckers(b, set[1], files...) })
			}
		}
	}
	if pattern := os.Getenv("HISTORY_FILES"); pattern != "" {
		b.Run("own", func(b *testing.B) { compareCheckers(b, os.Getenv("HISTORY_MODEL"), readFiles(pattern)...) })
	}

	const partitions = "network latency 1ms..20ms drop 1%\n" +
		"at 2s isolate leader\nat 3s heal\nat 5s isolate leader\nat 6s heal\nrun 8s"
	for _, run := range []struct {
		name, model     string
		clients         int
		timeout, script string
	}{
		{"revisions", etcdModel, 30, "300ms", partitions},
		{"unique-values", "register", 30, "300ms", partitions},
		{"timeouts", "register", 3, "300ms", "network latency 1ms..20ms drop 5%\nrun 200s"},
		{"long", valuesModel, 3, "300ms", "network latency 1ms..20ms\nrun 1500s"},
		{"long-concurrent", valuesModel, 8, "5s", "network latency 1ms..20ms\nrun 600s"},
	} {
		b.Run(run.name, func(b *testing.B) {
			compareCheckers(b, run.model, simulate(run.clients, run.timeout, run.script))
		})
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// readFiles returns the contents of the matching files that are not empty.
func readFiles(pattern string) (files [][]byte) {
	for _, name := range must(filepath.Glob(pattern)) {
		if text := must(os.ReadFile(name)); len(text) > 0 {
			files = append(files, text)
		}
	}
	return files
}

// simulate returns the history of clients that read and write one key of a simulated cluster.
func simulate(clients int, timeout, script string) []byte {
	text := "castaway 1\nmembers 3\nseed 1\nclient"
	for i := range clients {
		text += fmt.Sprint(" c", i+1)
	}
	text += " register k writes 50% timeout " + timeout + " think 1ms..40ms endpoint any\n" + script

	result := must(scenario.Run(must(scenario.Parse(text)), scenario.Options{}))
	var out bytes.Buffer
	return must(&out, simcheck.WriteHistory(result.World, &out)).Bytes()
}

type checkFunc = func(linearize.Options) linearize.Verdict

// compareCheckers measures both checkers on all files together, and reports how many each leaves undecided.
func compareCheckers(b *testing.B, modelName string, files ...[]byte) {
	checks := map[string][]checkFunc{}
	for _, file := range files {
		ours, theirs := prepareCheckers(modelName, file)
		checks[castawayChecker] = append(checks[castawayChecker], ours)
		checks[porcupineChecker] = append(checks[porcupineChecker], func(o linearize.Options) linearize.Verdict {
			return theirs().Check(o)
		})
	}

	for _, name := range []string{porcupineChecker, castawayChecker} {
		b.Run("checker="+name, func(b *testing.B) {
			undecided := 0.0
			for b.Loop() {
				for _, check := range checks[name] {
					if check(linearize.Options{}).Result == linearize.Undecided {
						undecided++
					}
				}
			}
			b.ReportMetric(undecided/float64(b.N), "undecided")
		})
	}
}

// prepareCheckers parses a history. For models other than etcd's, puts and gets become writes and reads.
func prepareCheckers(modelName string, file []byte) (ours checkFunc, theirs func() *crosscheck.Checker) {
	var h linearize.History
	var entries []history.Entry
	for _, e := range must(history.Read(bytes.NewReader(file), history.Options{})).Entries {
		h = append(h, e.Operation)
		switch r := e.Request.(type) {
		case kv.PutRequest:
			e.F = "write"
			e.Value = r.Value
		case kv.RangeRequest:
			e.F = "read"
		}
		if r, ok := e.Response.(kv.RangeResponse); ok && len(r.KVs) > 0 {
			e.Result = r.KVs[0].Value
		}
		e.Request = nil
		entries = append(entries, e)
	}

	if m, ok := model.Find(modelName); ok {
		entries, _ = model.SplitKeys(entries)
		p := must(m.Prepare(entries, model.Options{}))
		return p.Check, p.Porcupine
	}

	check := kvcheck.Check
	newPorcupine := crosscheck.ForStore
	if modelName == valuesModel {
		check = kvcheck.CheckValues
		newPorcupine = crosscheck.ForValues
	}
	return func(o linearize.Options) linearize.Verdict { return check(h, o) },
		func() *crosscheck.Checker { return newPorcupine(h) }
}
