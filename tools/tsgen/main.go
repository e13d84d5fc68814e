// Command tsgen generates TypeScript types, with comments, from the Go source of the packages that the engines send
// as JSON, so that the playground's UI is type-checked against the engines' own types. It also writes
// the table of an experiment's measures.
package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
)

//go:generate go run .

// root is the repository's root, as seen from this package's directory.
const root = "../.."

// output is one generated file.
type output struct {
	// dir is the directory of the Go package.
	dir string
	// module is the file's path from web/src/engine, without ".ts".
	module string
	// names are those of types, which are written together with all types that they refer to, and of constants.
	names []string
}

// outputs lists the generated files. A type may refer to a type of another package in this list.
var outputs = []output{
	{"wasm/internal/lab/protocol", "types", []string{"Command", "Frame", "SearchCommand", "SearchState"}},
	{"report/display", "display", []string{"Member", "BlockedLink", "OpOutcome"}},
	{"teach/raftplay", "play", []string{"Turn", "Topic", "LunchKey"}},
	{"teach/level", "level", []string{"Level", "Query", "View"}},
	{"teach/internal/raftpage", "raft-page", []string{"Page"}},
	{"teach/internal/lessonsgen", "checker-page", []string{"CheckerPage"}},
	{"raftsim/rule", "rule", []string{"Rule"}},
	{"teach/internal/bugpage", "bug-page", []string{"Page"}},
	{"wasm/internal/lab/questionpage", "question-page", []string{"Page"}},
	{"report/figure", "figure", []string{"Store", "History", "Lanes", "Revisions"}},
	{"teach/internal/interleave", "answer", []string{"Answer", "Blank", "Mistake"}},
	{"teach/exercises", "exercise", []string{"Page", "Query", "Response"}},
	{"wasm/internal/learn/tasks", "task-types", []string{"Command", "Reply"}},
	{"teach/plot", "plot", []string{"Row"}},
	{"wasm/internal/lab/manyruns", "many-runs", []string{"Command", "Response"}},
	{"teach/logtable", "logtable", []string{
		"Cell", "Reason", "Statement", "Fate", "Questions", "Attempt", "Feedback",
		"MinMembers", "MaxMembers", "MaxTerm", "MaxEntries", "Nobody", "HardestLevel", "BalancedPrefix",
		"PossibleQuestion", "WinnersQuestion", "SafeQuestion", "Assumptions",
		"SafeMeaning", "OpenMeaning", "DoomedMeaning",
	}},
	{"wasm/internal/learn/tables", "tables", []string{"Command", "Response"}},
	{"wasm/internal/term/shell", "shell", []string{"Event"}},
	{"wasm/internal/term/board", "board", []string{"Figures"}},
	{"wasm/internal/term/terminal", "terminal-types", []string{"Command", "Message"}},
	{"wasm/internal/npm/etcdhost", "../../../wasm/npm/src/test/protocol", []string{"Command", "Result", "Attempt"}},
}

func main() {
	for _, o := range outputs {
		text, err := o.generate()
		if err == nil {
			err = os.WriteFile(o.path(), text, 0o644)
		}
		if err != nil {
			fmt.Fprintf(os.Stderr, "tsgen: %s: %v\n", o.dir, err)
			os.Exit(1)
		}
	}

	if err := os.WriteFile(measuresPath, formatMeasures(), 0o644); err != nil {
		fmt.Fprintln(os.Stderr, "tsgen:", err)
		os.Exit(1)
	}
}

func (o output) path() string { return filepath.Join(root, "web/src/engine", o.module+".ts") }

func (o output) generate() ([]byte, error) {
	sources, _ := filepath.Glob(filepath.Join(root, o.dir, "*.go")) // the pattern is valid
	set := token.NewFileSet()
	var files []*ast.File
	for _, source := range sources {
		file, err := parser.ParseFile(set, source, nil, parser.ParseComments)
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	return translate(set, files, o.names...)
}
