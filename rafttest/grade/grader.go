package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
)

// grader tests submissions and writes the results.
type grader struct {
	options
	stdout io.Writer
	// mu guards the fields table and done, and serializes writes to index.html and stdout.
	mu    sync.Mutex
	table *table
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
	if _, err := os.Stat(o.test); err != nil && o.test != "" {
		return nil, fmt.Errorf("-test: %w", err)
	}
	t, err := openTable(filepath.Join(o.out, "results.csv"))
	if err != nil {
		return nil, err
	}

	// Rows that were graded with different flags must not be mixed.
	name := filepath.Join(o.out, "flags.txt")
	flags := fmt.Appendf(nil, "-part %v -seeds %d", &o.part, o.seeds)
	if old, err := os.ReadFile(name); err == nil && len(t.rows) > 0 && !slices.Equal(old, flags) {
		return nil, fmt.Errorf("the results in %s are for %s: repeat these flags, or choose another -out", o.out, old)
	}
	return &grader{options: o, stdout: stdout, table: t, started: time.Now()}, os.WriteFile(name, flags, 0o644)
}

// gradeAll tests, in parallel, the submissions that have no row in results.csv yet.
func (g *grader) gradeAll(ctx context.Context, submissions []submission) error {
	todo := slices.DeleteFunc(submissions, func(s submission) bool {
		return slices.ContainsFunc(g.table.rows, func(r row) bool { return r.ID == s.id })
	})
	if n := len(g.table.rows); n > 0 {
		g.printf("Submissions in %s already: %d. To test one again, delete its line.\n", g.table.name, n)
	}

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
	if len(o.page) > 0 {
		o.Page = s.id + ".html"
		if err := os.WriteFile(filepath.Join(g.out, o.Page), o.page, 0o644); err != nil {
			return err
		}
	}
	return g.recordRow(o.row, total)
}

// recordRow appends r to results.csv, rewrites index.html and prints a progress line. total is the number of
// submissions to grade.
func (g *grader) recordRow(r row, total int) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if err := g.table.add(r); err != nil {
		return err
	}

	g.done++
	left := time.Since(g.started) / time.Duration(g.done) * time.Duration(total-g.done)
	g.printf("%*d of %d, %v left: %s: %s\n",
		len(fmt.Sprint(total)), g.done, total, left.Round(time.Second), r.ID, r.formatResult())
	return writeIndex(filepath.Join(g.out, "index.html"), g.table.rows)
}
