package main

import (
	"errors"
	"fmt"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// submission is one student's solution: a directory or an archive at path. id names it in the results.
type submission struct{ id, path string }

// listSubmissions gives each path a unique ID: its base name or, if those collide, the name of its parent directory.
func listSubmissions(paths []string) ([]submission, error) {
	var all []submission
	for _, path := range paths {
		path, err := filepath.Abs(path)
		if err != nil {
			return nil, err
		}
		info, err := os.Stat(path)
		if err != nil {
			return nil, err
		}
		if !info.IsDir() && archiveSuffix(path) == "" {
			return nil, fmt.Errorf("%s: a submission must be a directory, a .zip, or a .tar.gz", path)
		}
		all = append(all, submission{path: path})
	}

	// Use the first way of naming that tells all submissions apart.
	for _, name := range []func(string) string{
		func(path string) string { return strings.TrimSuffix(filepath.Base(path), archiveSuffix(path)) },
		func(path string) string { return filepath.Base(filepath.Dir(path)) },
	} {
		seen := map[string]bool{}
		for i := range all {
			all[i].id = oneLine(name(all[i].path))
			seen[all[i].id] = true
		}
		if len(seen) == len(all) {
			return all, nil
		}
	}
	return nil, errors.New("several submissions have the same name: give each student a directory")
}

// raftPackage is the package of a submission that contains the Raft.
type raftPackage struct {
	// root is the directory of the whole submission.
	root string
	// module is the directory that contains the submission's go.mod. It is empty if there is none.
	module string
	// dir is the directory of the package to test.
	dir string
	// name is the name in the package clause.
	name string
}

// constructors match the declarations of the functions that start a Raft and a replicated service in MIT's labs.
var constructors = map[string]*regexp.Regexp{
	"Make":          regexp.MustCompile(`(?m)^func Make\([^)]*\bClientEnd\b`),
	"StartKVServer": regexp.MustCompile(`(?m)^func StartKVServer\([^)]*\bmaxraftstate\b`),
}

// findRaft locates the package to test in the submission at root. Without -package, it searches for the function named
// constructor.
func (g *grader) findRaft(root, constructor string) (raftPackage, error) {
	files, err := goFiles(filepath.Join(root, g.pkg), false)
	missing := "there is no Go file in " + g.pkg
	if g.pkg == "" {
		files, err = findFiles(root, constructors[constructor])
		missing = "no package defines the lab's function " + constructor
	}
	if err != nil {
		return raftPackage{}, err
	}
	if len(files) == 0 {
		return raftPackage{}, errors.New(missing)
	}

	r := raftPackage{root: root, dir: filepath.Dir(files[0])}
	for _, file := range files {
		if dir := filepath.Dir(file); dir != r.dir {
			return r, fmt.Errorf("there is a function %s in %s and in %s",
				constructor, displayPath(r.dir, root), displayPath(dir, root))
		}
	}

	text, err := g.sandbox.readFile(root, files[0])
	if err != nil {
		return r, err
	}
	source, err := parser.ParseFile(token.NewFileSet(), files[0], text, parser.PackageClauseOnly)
	if err != nil {
		return r, err
	}
	r.name = source.Name.Name

	// Look upward for go.mod, but not beyond the submission.
	for dir := r.dir; ; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			r.module = dir
			return r, nil
		}
		if dir == root {
			return r, nil
		}
	}
}

// goFiles returns the paths of the _test.go files in dir if tests is set, and of the other Go files if not.
func goFiles(dir string, tests bool) (files []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if name := e.Name(); strings.HasSuffix(name, ".go") && strings.HasSuffix(name, "_test.go") == tests {
			files = append(files, filepath.Join(dir, name))
		}
	}
	return files, err
}

// findFiles returns the Go files below root that match pattern.
func findFiles(root string, pattern *regexp.Regexp) (files []string, err error) {
	err = filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		switch name := entry.Name(); {
		case entry.IsDir() && path != root && (strings.HasPrefix(name, ".") || name == "vendor" || name == "testdata"):
			return fs.SkipDir
		case !entry.Type().IsRegular() || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go"):
			return nil
		}

		text, err := os.ReadFile(path)
		if pattern.Match(text) {
			files = append(files, path)
		}
		return err
	})
	return files, err
}

// displayPath returns path relative to the submission's root, for messages.
func displayPath(path, root string) string {
	path, err := filepath.Rel(root, path)
	if err != nil || path == "." {
		return "the top directory"
	}
	return path
}
