package main

import (
	"cmp"
	"crypto/sha256"
	_ "embed" // for the list of equivalent mutants
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"log"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
)

var (
	seed  = flag.Uint64("seed", 1, "`number` that selects the mutants and the fuzzer's runs")
	count = flag.Int("n", 100, "`number` of mutants")
	only  = flag.String("only", "", "run only the mutants with these `IDs`, separated by commas")
	limit = flag.Duration("limit", time.Minute, "CPU `time` of the fuzzer for each campaign; 0 skips the fuzzer")
	tests = flag.Bool("tests", true, "run the tests against the mutants that survive the fuzzer")
	jobs  = flag.Int("jobs", runtime.NumCPU(), "`number` of mutants that run at once")
	out   = flag.String("out", "bin/mutants", "`directory` for builds and results; the same command resumes")
)

// equivalent has a line for each mutant that behaves like the original: its ID, and why.
//
//go:embed equivalent.txt
var equivalent string

func main() {
	log.SetFlags(0)
	flag.Parse()
	patterns := flag.Args()
	if len(patterns) == 0 {
		patterns = []string{
			"./raft", "./replica/...",
			"./kv", "./kv/auth", "./kv/lease", "./kv/machine", "./kv/mvcc", "./kv/queue", "./kv/watch",
		}
	}
	if err := run(patterns); err != nil {
		log.Fatal("mutate: ", err)
	}
}

func run(patterns []string) error {
	dir, err := filepath.Abs(*out)
	if err := errors.Join(err, os.MkdirAll(dir, 0o700)); err != nil {
		return err
	}
	s, err := readSource(patterns)
	if err != nil {
		return err
	}

	mutants := s.sample(*seed, *count, func(m *mutant) bool {
		if *only != "" {
			return strings.Contains(*only, m.id)
		}
		return !strings.Contains(equivalent, "\n"+m.id+" ")
	})
	if len(mutants) == 0 {
		return errors.New("there is no such mutant: the code may have changed, or the packages are others")
	}

	log.Printf("building %d mutants", len(mutants))
	r, err := newRunner(dir, mutants)
	if err != nil {
		return err
	}
	results, err := killAll(r)
	if err == nil {
		printSummary(mutants, results)
	}
	return err
}

// result says what has killed a mutant. A text is empty if the mutant has survived that step.
type result struct {
	// Fuzzer is the failure of a campaign with all checks, and Foreign that of one which treats the core as another
	// implementation. The tests run only if Fuzzer is empty.
	Fuzzer, Foreign, Tests string
	// CPU is the time that the campaign with all checks has used.
	CPU time.Duration
}

func (r result) String() string {
	text := "survived"
	switch {
	case r.Fuzzer != "":
		text = fmt.Sprintf("killed by the fuzzer in %.1f s (%.70s)", r.CPU.Seconds(), r.Fuzzer)
	case r.Tests != "":
		text = fmt.Sprintf("killed by the tests (%.70s)", r.Tests)
	}
	return fmt.Sprintf("%s; as a foreign core: %.70s", text, cmp.Or(r.Foreign, "survived"))
}

// killAll returns the result of each of r's mutants. It saves each one, and reuses those of the same code and flags.
func killAll(r *runner) ([]result, error) {
	if _, err := goCommand("build", "-overlay", r.overlay, "-o", r.fuzzer(), "./tools/mutate/fuzzer"); err != nil {
		return nil, err
	}
	saved, err := resultDirectory(r)
	if err != nil {
		return nil, err
	}

	// First make sure that the fuzzer passes without a mutant, whose ID is "".
	var original result
	err = cached(filepath.Join(saved, "original"), &original, func(x *result) error {
		*x = r.fuzz("")
		return nil
	})
	if failure := cmp.Or(original.Fuzzer, original.Foreign); failure != "" {
		err = fmt.Errorf("the fuzzer fails without a mutant: %s; fix that first", failure)
	}
	if err != nil {
		return nil, err
	}

	results := make([]result, len(r.mutants))
	var group errgroup.Group
	group.SetLimit(max(*jobs, 1))
	for i, m := range r.mutants {
		group.Go(func() error {
			name := filepath.Join(saved, m.id)
			err := cached(name, &results[i], func(x *result) (err error) {
				*x = r.fuzz(m.id)
				if x.Fuzzer == "" && *tests {
					x.Tests, err = r.test(m)
				}
				return err
			})
			log.Printf("%d/%d %v: %v", i+1, len(results), m, results[i])
			return err
		})
	}
	return results, group.Wait()
}

// resultDirectory creates a directory whose name depends on the flags, and on the code and its test data.
func resultDirectory(r *runner) (string, error) {
	h := sha256.New()
	_, _ = fmt.Fprint(h, *seed, *limit, *tests)
	var err error
	for top := range strings.FieldsSeq("raft replica kv linearize raftsim report fuzz internal tools/mutate") {
		err = errors.Join(err, filepath.WalkDir(top, func(name string, _ fs.DirEntry, err error) error {
			text, _ := os.ReadFile(name) // a directory has none
			h.Write(text)
			return err
		}))
	}
	dir := filepath.Join(r.dir, fmt.Sprintf("results-%.4x", h.Sum(nil)))
	return dir, errors.Join(err, os.MkdirAll(dir, 0o700))
}

// cached reads x from the named file, or else computes it and writes it there.
func cached(name string, x *result, compute func(*result) error) error {
	if text, err := os.ReadFile(name); err == nil && json.Unmarshal(text, x) == nil {
		return nil
	}
	if err := compute(x); err != nil {
		return err
	}
	text, err := json.Marshal(x)
	return errors.Join(err, os.WriteFile(name, text, 0o600))
}

// printSummary prints the mutants that the fuzzer has missed, and the scores.
func printSummary(mutants []*mutant, results []result) {
	var byFuzzer, asForeign, byTests int
	for i, r := range results {
		if r.Foreign != "" {
			asForeign++
		}
		if r.Fuzzer != "" {
			byFuzzer++
			continue
		}
		if r.Tests != "" {
			byTests++
		}
		// If the fuzzer was skipped (-limit 0), list only the survivors.
		if r.Tests == "" || *limit > 0 {
			fmt.Printf("%v: %v\n", mutants[i], r)
		}
	}

	fmt.Printf("%d mutants: the fuzzer killed %d (%d as a foreign core), the tests %d more, and %d survived\n",
		len(results), byFuzzer, asForeign, byTests, len(results)-byFuzzer-byTests)
}
