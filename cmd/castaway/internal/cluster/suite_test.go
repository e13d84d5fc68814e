package cluster

import (
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/tail"
	"github.com/castaway-kv/castaway/kv"
)

// suiteOutcome is what a user gets from a suite.
type suiteOutcome struct {
	status       cli.ExitStatus
	output, html string
	junit        junitSuite
	dir          string
}

// runSuite runs a suite in virtual time, with p in place of a process.
func runSuite(ctx context.Context, t *testing.T, flags string, p program) (o suiteOutcome) {
	t.Helper()
	o.dir = t.TempDir()
	stale := filepath.Join(o.dir, "seed-99.log")
	if err := os.WriteFile(stale, nil, 0o644); err != nil {
		t.Fatal(err)
	}

	var out strings.Builder
	s := newSuite(mustParse(t, flags+" --out "+o.dir+" -- COMMAND <b>", ""), &out, t.Output())
	s.program = p
	status, err := s.run(ctx)
	html, htmlErr := os.ReadFile(filepath.Join(o.dir, indexFile))
	junit, junitErr := os.ReadFile(filepath.Join(o.dir, junitFile))
	var suites struct {
		Suite junitSuite `xml:"testsuite"`
	}
	if err := errors.Join(err, htmlErr, junitErr, xml.Unmarshal(junit, &suites)); err != nil {
		t.Fatal(err)
	}

	o.status = status
	o.output = out.String()
	o.html = string(html)
	o.junit = suites.Suite
	if _, err := os.Stat(stale); err == nil || strings.Contains(o.html, "<b>") {
		t.Error("an earlier report's file remains, or the report does not escape its text")
	}

	links := regexp.MustCompile(`href="([^#"]+)"`).FindAllStringSubmatch(o.html, -1)
	if len(links) == 0 && status == cli.StatusFailed {
		t.Error("the report of a failure links to no file")
	}
	for _, link := range links {
		if _, err := os.Stat(filepath.Join(o.dir, link[1])); err != nil {
			t.Errorf("the report has a dead link: %v", err)
		}
	}
	return o
}

func hasFault(s *session, id string) bool {
	return slices.ContainsFunc(s.cluster.Faults(), func(f seedtest.Fault) bool { return f.ID == id })
}

// putThen returns a program that sends puts for some seconds, and then fails as failure says.
func putThen(seconds int, failure func(*session) string) program {
	return func(ctx context.Context, s *session, output io.Writer) (string, error) {
		putFor(ctx, s, seconds)
		printf(output, "<b> \x1b[31m\x00\xff the output of seed %d\n", s.trial.seed)
		return failure(s), ctx.Err()
	}
}

func failIf(condition bool) string {
	if condition {
		return "exit status 1"
	}
	return ""
}

func pass(*session) string { return "" }

func TestSuite(t *testing.T) {
	for _, test := range []struct {
		name, flags string
		program     program
		want        cli.ExitStatus
		output      string // a regular expression
		// junit counts failures, errors and skipped cases.
		junit [3]int
	}{
		{"a shard", "--seeds 5 --shard 1/3", putThen(10, pass), cli.StatusOK, `\[1\] seed 2: .*\[2\] seed 5: .*2 runs: 2 passed`, [3]int{}},
		{"until the time is over", "--for 5s", putThen(10, pass), cli.StatusOK, `\[1\] seed 1: .*1 run: 1 passed\n`, [3]int{}},
		{"passes", "--seeds 3 --jobs 2", putThen(10, pass), cli.StatusOK, `\[3/3\].*3 runs: 3 passed\n`, [3]int{}},
		{"no seeds", "", putThen(1, pass), cli.StatusOK, `the output of seed 1\n`, [3]int{}},
		{
			"one seed fails", "--seeds 3 --first-seed 5 --without crash",
			putThen(10, func(s *session) string { return failIf(s.trial.seed == 6 && hasFault(s, "21")) }), cli.StatusFailed,
			`\| <b>.* of seed 6.*real time.*\nFAIL  with seed 6, .*1 failed, 2 passed\)\n` +
				`To run it again: castaway cluster --without=crash --seed 6 --faults 21 -- \S+ '<b>'\n`,
			[3]int{1, 0, 0},
		},
		{
			"the shortest failure is shrunk, in parallel", "--seeds 3 --jobs 3",
			func(ctx context.Context, s *session, out io.Writer) (string, error) {
				return putThen(60-10*int(s.trial.seed), func(s *session) string { return failIf(hasFault(s, "21")) })(ctx, s, out)
			},
			cli.StatusFailed, `--faults 21: fails\n.*--faults 21: fails\n.*these are enough:\n.*--seed 3 --faults 21 --`,
			[3]int{3, 0, 0},
		},
		{
			"fails without faults", "--seeds 2", putThen(10, func(*session) string { return failIf(true) }), cli.StatusFailed,
			`--faults none: fails\n\nIt fails without any random fault`,
			[3]int{2, 0, 0},
		},
		{
			"hangs", "--seeds 1 --timeout 20s --shrink-for 0", putThen(100, pass), cli.StatusFailed,
			`the test command timed out after 20s[^,]`,
			[3]int{1, 0, 0},
		},
		{
			"slow under faults", "--seeds 1 --timeout 20s --faults-for 1m --shrink-for 0", putThen(100, pass),
			cli.StatusFailed, `timed out after 20s, while random faults were still on`,
			[3]int{1, 0, 0},
		},
		{"no request", "--seeds 2", putThen(0, pass), cli.StatusUndecided, `nothing was tested: .*no client`, [3]int{0, 2, 0}},
		{
			"no request for one seed", "--seeds 2",
			func(ctx context.Context, s *session, out io.Writer) (string, error) {
				return putThen(10*int(s.trial.seed-1), pass)(ctx, s, out)
			},
			cli.StatusOK, `Not tested: 1 run. With seed 1, no client.*PASS  2 runs: 1 not tested, 1 passed\n`,
			[3]int{0, 0, 1},
		},
		{
			"ends before any fault", "--seed 1 --faults 30", putThen(2, pass), cli.StatusUndecided,
			`nothing was tested: with seed 1, the run had no fault number 30`,
			[3]int{0, 1, 0},
		},
		{
			"only ends the faults", "--seeds 1",
			func(ctx context.Context, s *session, out io.Writer) (string, error) {
				_, _ = s.execute("end-faults")
				return putThen(10, pass)(ctx, s, out)
			},
			cli.StatusUndecided, `nothing was tested`,
			[3]int{0, 1, 0},
		},
		{
			"a chosen fault replaces the random ones", "--seeds 1",
			func(ctx context.Context, s *session, out io.Writer) (string, error) {
				_, _ = s.execute("end-faults")
				_, _ = s.execute("crash leader")
				return putThen(10, pass)(ctx, s, out)
			},
			cli.StatusOK, `Passed with a warning.*no random fault happened`,
			[3]int{},
		},
		{
			"a chosen fault never happens among random ones", "--seeds 2",
			func(ctx context.Context, s *session, out io.Writer) (string, error) {
				_, _ = s.execute("when op-arrived of txn drop response")
				return putThen(10, pass)(ctx, s, out)
			},
			cli.StatusUndecided, `nothing was tested: .*never happened`,
			[3]int{0, 2, 0},
		},
		{
			"a chosen fault is impossible", "",
			func(ctx context.Context, s *session, out io.Writer) (string, error) {
				_, _ = s.execute("crash S1")
				_, _ = s.execute("kill S1")
				return putThen(1, pass)(ctx, s, out)
			},
			cli.StatusUndecided, `nothing was tested: .*kill S1`,
			[3]int{0, 1, 0},
		},
		{
			"a requested kind can't occur", "--seeds 1 --with long-outage", putThen(10, pass),
			cli.StatusUndecided, `nothing was tested: .*no long-outage fault occurred`,
			[3]int{0, 1, 0},
		},
		{
			"no time to shrink", "--seeds 1 --shrink-for 1s", putThen(10, func(*session) string { return failIf(true) }),
			cli.StatusFailed, `The faults:.*stopped early.*--seed 1 -- `,
			[3]int{1, 0, 0},
		},
		{"no faults wanted", "--seed 1 --faults none", putThen(2, pass), cli.StatusOK, `seed 1: passed in`, [3]int{}},
		{
			"fails after an invalid command", "--seeds 1",
			putThen(1, func(s *session) string {
				_, err := s.execute("crash S7")
				return failIf(err != nil)
			}),
			cli.StatusBadInput, `"crash S7" is invalid`,
			[3]int{0, 1, 0},
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				o := runSuite(t.Context(), t, test.flags, test.program)
				if o.status != test.want || !regexp.MustCompile("(?s)"+test.output).MatchString(o.output) {
					t.Errorf("status %d, want %d and %s:\n%s", o.status, test.want, test.output, o.output)
				}
				if got := [3]int{o.junit.Failures, o.junit.Errors, o.junit.Skipped}; got != test.junit {
					t.Errorf("JUnit has %v failures, errors and skipped cases, want %v", got, test.junit)
				}
			})
		})
	}
}

func TestPageHighlightsHazard(t *testing.T) {
	retryBooking := func(ctx context.Context, s *session, _ io.Writer) (string, error) {
		putFor(ctx, s, 1)
		mustExecute(t, s, "when op-arrived of txn drop response")
		booking := kv.TxnRequest{
			Compare: []kv.Compare{{Key: "<b>", Target: kv.TargetCreate}}, Success: []kv.Request{kv.PutRequest{Key: "<b>"}},
		}
		for range 2 {
			ctx, cancel := context.WithTimeout(ctx, time.Second)
			_, _ = s.cluster.Member(1).Do(ctx, booking)
			cancel()
		}
		return failIf(true), nil
	}

	synctest.Test(t, func(t *testing.T) {
		o := runSuite(t.Context(), t, "--seed 1 --faults none", retryBooking)
		marked := strings.Join(regexp.MustCompile(`<mark>.*</mark>`).FindAllString(o.html, -1), "\n")
		if !regexp.MustCompile(`^.*is dropped.*\n.*but it was executed.*\n.*FAILURE.*$`).MatchString(marked) {
			t.Errorf("the page highlights:\n%s\nThe output is:\n%s", marked, o.output)
		}
	})
}

func TestInterruptedSuite(t *testing.T) {
	fail := func(*session) string { return failIf(true) }
	for _, test := range []struct {
		after   time.Duration
		failure func(*session) string
		status  cli.ExitStatus
		skipped int
		result  string // a regular expression
	}{
		{15 * time.Second, pass, 130, 2, `NO VERDICT  interrupted; .*2 not run, 1 passed`},
		{15 * time.Second, fail, 1, 2, `FAIL  interrupted; .*1 failed, 2 not run`},
		{5 * time.Second, fail, 130, 0, `NO VERDICT  interrupted; .*3 not run`}, // the signal is why the program fails
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancelCause(t.Context())
			time.AfterFunc(test.after, func() { cancel(cli.ExitStatus(130)) })
			o := runSuite(ctx, t, "--seeds 3", putThen(10, test.failure))
			if o.status != test.status || o.junit.Skipped != test.skipped || !regexp.MustCompile(test.result).MatchString(o.output) {
				t.Errorf("status %d, %d skipped, want %s:\n%s", o.status, o.junit.Skipped, test.result, o.output)
			}
		})
	}
}

func TestOutputIsBounded(t *testing.T) {
	kept := &tail.Buffer{Limit: maxOutputBytes}
	for i := range 50 {
		printf(kept, "%s%d\n", strings.Repeat("x", 100_000), i)
	}
	text := formatOutput(kept)
	if last := lastLines(text, 3); cap(kept.Bytes()) > 3*maxOutputBytes || len(last) > 1000 ||
		!strings.HasSuffix(last, "x49") || !strings.HasPrefix(text, fmt.Sprint("… ", 5_000_140-maxOutputBytes, " bytes")) {
		t.Errorf("it keeps %d bytes, from %.30q to %q", cap(kept.Bytes()), text, last)
	}
}
