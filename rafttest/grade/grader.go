package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/castaway-kv/castaway/internal/text/escape"
)

// grader tests submissions and writes the results.
type grader struct {
	options
	stdout io.Writer
	// sandbox is nil with -no-isolation.
	sandbox *sandbox
	// testSource is the contents of the file given with -test, if any.
	testSource []byte
	// mu guards the fields table, tested, and done, and serializes writes to the output directory and stdout.
	mu     sync.Mutex
	table  *table
	tested *fingerprints
	// started is when grading began. It is used to estimate the time left.
	started time.Time
	// done counts the submissions that this process has graded.
	done int
}

// newGrader creates the output directory and opens its results.csv, keeping the rows of earlier sessions.
func newGrader(o options, stdout io.Writer) (*grader, error) {
	if err := os.MkdirAll(o.out, 0o755); err != nil {
		return nil, err
	}
	testSource, err := os.ReadFile(o.test)
	if err != nil && o.test != "" {
		return nil, fmt.Errorf("-test: %w", err)
	}
	t, err := openTable(filepath.Join(o.out, "results.csv"))
	if err != nil {
		return nil, err
	}
	tested, err := openFingerprints(filepath.Join(o.out, "fingerprints.json"))
	if err != nil {
		return nil, err
	}

	// Rows that were graded with different flags must not be mixed.
	name := filepath.Join(o.out, "flags.txt")
	flags := fmt.Appendf(nil, "-part %v -seeds %d", &o.part, o.seeds)
	if old, err := os.ReadFile(name); err == nil && len(t.rows) > 0 && !slices.Equal(old, flags) {
		return nil, fmt.Errorf("the results in %s are for %s: use the same flags or a different -out", o.out, old)
	}
	g := &grader{options: o, stdout: stdout, testSource: testSource, table: t, tested: tested}
	return g, os.WriteFile(name, flags, 0o644)
}

// gradeAll tests, in parallel, the submissions that have no up-to-date row in results.csv.
func (g *grader) gradeAll(ctx context.Context, submissions []submission) error {
	todo := g.selectUntested(submissions)
	g.started = time.Now()

	workers, running := errgroup.WithContext(ctx)
	workers.SetLimit(g.jobs)
	for _, s := range todo {
		if running.Err() == nil {
			workers.Go(func() error { return g.gradeOne(running, s, len(todo)) })
		}
	}
	if err := cmp.Or(workers.Wait(), ctx.Err()); err != nil {
		return err
	}

	g.printf("\n%s\nSee %s\n", formatResultCounts(g.table.rows), filepath.Join(g.out, "index.html"))
	return nil
}

// selectUntested returns the submissions that are new or have changed, and reports what happens to the others.
func (g *grader) selectUntested(submissions []submission) (todo []submission) {
	var outdated []string
	for _, s := range submissions {
		hasRow := g.table.index(s.id) >= 0
		if hasRow && g.tested.byID[s.id] == g.fingerprint(s) {
			continue
		}
		if hasRow {
			outdated = append(outdated, escape.Line(s.id))
		}
		todo = append(todo, s)
	}

	if n := len(submissions) - len(todo); n > 0 {
		g.printf("Unchanged submissions in %s: %d. To test one again, delete its line.\n", g.table.name, n)
	}
	if len(outdated) > 0 {
		g.printf("Testing again because the files or the test might have changed: %s\n", strings.Join(outdated, ", "))
	}
	return todo
}

// printf prints progress. It ignores errors, because the results are in files.
func (g *grader) printf(format string, args ...any) { _, _ = fmt.Fprintf(g.stdout, format, args...) }

// gradeOne tests a submission and records the result. total is the number of submissions, for the progress line.
func (g *grader) gradeOne(ctx context.Context, s submission, total int) error {
	began := time.Now()
	dir, err := os.MkdirTemp("", "castaway-grade-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()

	// If the files change during the test, this fingerprint won't match next time.
	fingerprint := g.fingerprint(s)
	limited, cancel := context.WithTimeout(ctx, g.timeout)
	defer cancel()
	o, err := g.evaluate(limited, s, dir)
	if ctx.Err() != nil {
		return nil // interrupted: record nothing
	}
	if err != nil {
		return fmt.Errorf("%s: %w", s.id, err)
	}

	o.ID = s.id
	o.Seconds = time.Since(began).Seconds()
	return g.record(o, fingerprint, total)
}

// reportName returns the file name of a submission's report.
func reportName(id string) string {
	if strings.EqualFold(id, "index") {
		id += " report" // index.html is the overview
	}
	return escape.FileName(id) + ".html"
}

// record saves an outcome in place of any earlier one, rewrites index.html, and prints a progress line. total is the
// number of submissions to grade.
func (g *grader) record(o outcome, fingerprint string, total int) error {
	g.mu.Lock()
	defer g.mu.Unlock()

	// A student whose new submission passes mustn't be sent the report on the old one.
	_ = os.Remove(filepath.Join(g.out, reportName(o.ID))) // there might be none
	if i := g.table.index(o.ID); i >= 0 && filepath.Ext(g.table.rows[i].Page) == ".html" {
		_ = os.Remove(filepath.Join(g.out, filepath.Base(g.table.rows[i].Page))) // the row might give another name
	}
	if len(o.page) > 0 {
		o.Page = reportName(o.ID)
		if err := os.WriteFile(filepath.Join(g.out, o.Page), o.page, 0o644); err != nil {
			return err
		}
	}

	// The fingerprint comes last, so that an interruption can't leave it vouching for the old row.
	if err := g.table.set(o.row); err != nil {
		return err
	}
	if err := g.tested.set(o.ID, fingerprint); err != nil {
		return err
	}

	g.done++
	left := time.Since(g.started) / time.Duration(g.done) * time.Duration(total-g.done)
	g.printf("%*d of %d, %v left: %s\n",
		len(fmt.Sprint(total)), g.done, total, left.Round(time.Second), escape.Line(o.ID+": "+o.formatResult()))
	return writeIndex(filepath.Join(g.out, "index.html"), g.table.rows)
}
