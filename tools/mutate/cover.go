package main

import (
	"fmt"
	"go/ast"
	"go/token"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

// codecFile matches the files that encode and decode.
var codecFile = regexp.MustCompile(`(codec.*|format)\.go$`)

// block is a range of statements in a coverage profile.
type block struct {
	file                        string
	line, column, endLine, size int
	executed                    bool
}

// measureCoverage runs a campaign for the given time, and returns the blocks of the packages that match patterns.
func measureCoverage(dir string, patterns []string, seed uint64, limit time.Duration) (list []block, err error) {
	program := filepath.Join(dir, "covered")
	profile := filepath.Join(dir, "profile")
	counters, err := os.MkdirTemp(dir, "counters")
	if err != nil {
		return nil, err
	}

	// Without the main package, the program would write no counters.
	covered := strings.Join(append(patterns, "./cmd/castaway"), ",")
	if _, err := goCommand("build", "-cover", "-coverpkg", covered, "-o", program, "./cmd/castaway"); err != nil {
		return nil, err
	}
	// No mutant is active, and there is no CPU limit: --for ends the campaign.
	failure, _ := (&runner{}).run("", dir, 0, "env", "GOCOVERDIR="+counters, program,
		"fuzz", "--quiet", "--jobs=1", fmt.Sprint("--seed=", seed), "--for="+limit.String())
	if failure != "" {
		return nil, fmt.Errorf("the campaign has failed: %s", failure)
	}

	if _, err := goCommand("tool", "covdata", "textfmt", "-i", counters, "-o", profile); err != nil {
		return nil, err
	}
	text, err := os.ReadFile(profile)

	// A line of the profile is "file:line.column,line.column statements count".
	for line := range strings.Lines(strings.NewReplacer(module+"/", "", ":", " ").Replace(string(text))) {
		var b block
		var endColumn, count int
		if _, err := fmt.Sscanf(line, "%s %d.%d,%d.%d %d %d",
			&b.file, &b.line, &b.column, &b.endLine, &endColumn, &b.size, &count); err == nil {
			b.executed = count > 0
			list = append(list, b)
		}
	}
	return list, err
}

// reportCoverage prints the blocks that were never executed, and the share of executed statements in each package.
// Codecs, formatting and panics don't count.
func reportCoverage(out io.Writer, s *source, blocks []block) {
	executed, total := map[string]int{}, map[string]int{}
	for _, b := range blocks {
		dir := path.Dir(b.file)
		function, first, ok := s.locate(b)
		isExempt := codecFile.MatchString(b.file) || formatsText.MatchString(function) ||
			strings.HasPrefix(first, "panic(")
		if !ok || isExempt || b.size == 0 {
			continue
		}

		total[dir] += b.size
		if b.executed {
			executed[dir] += b.size
		} else {
			_, _ = fmt.Fprintf(out, "never executed: %s:%d %s: %.80s\n", b.file, b.line, function, first)
		}
	}

	for _, dir := range slices.Sorted(maps.Keys(total)) {
		_, _ = fmt.Fprintf(out, "%s: %d of %d statements executed, %.1f%%\n",
			dir, executed[dir], total[dir], 100*float64(executed[dir])/float64(total[dir]))
	}
}

// locate returns the function that contains b, and the first line of b's first statement.
func (s *source) locate(b block) (function, first string, ok bool) {
	for _, f := range s.packages[path.Dir(b.file)] {
		if f.name != b.file {
			continue
		}
		start := s.fset.File(f.syntax.Pos()).LineStart(b.line) + token.Pos(b.column-1)
		for _, d := range f.syntax.Decls {
			if d, ok := d.(*ast.FuncDecl); ok && d.Pos() <= start && start < d.End() {
				function = d.Name.Name
			}
		}
		first, _, _ = strings.Cut(strings.TrimLeft(f.text[f.offset(start):], "{ \t\n"), "\n")
		return function, first, true
	}
	return "", "", false
}
