package main

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
)

// selection says which tests to run, and which of them must not be skipped or missing.
type selection struct {
	// args are the arguments of go test.
	args []string
	// declared lists the tests in the source, if all of them must have a result.
	declared []testID
	// named lists the tests that were selected by name. They must pass.
	named []testID
	// isComplete is set if the variable COMPLETE makes the tests run many cases; see package depth.
	isComplete bool
}

var (
	modulePath = regexp.MustCompile(`(?m)^module (\S+)`)
	// namedTest matches an argument such as ./cmd/castaway:TestScripts/run.
	namedTest = regexp.MustCompile(`^(\.[\w/]*):([\w/-]+)$`)
)

// selectTests translates the arguments of testreport. module is the folder in which go test will run.
func selectTests(args []string, module fs.FS) (selection, error) {
	root, err := importPath(module)
	if err != nil {
		return selection{}, fmt.Errorf("testreport must run in the root of a module: %w", err)
	}

	s := selection{isComplete: depth.Complete()}
	var dirs, patterns []string
	for _, arg := range args {
		switch match := namedTest.FindStringSubmatch(arg); {
		case arg == "-every-test":
			s.args = append(s.args, "./...")
			if s.declared, err = declaredTests(module, root); err != nil {
				return selection{}, err
			}
		case match != nil:
			dir, test := match[1], match[2]
			s.named = append(s.named, testID{path.Join(root, dir), test})
			dirs = append(dirs, dir)
			// -run splits its pattern at slashes, so the test and each subtest need anchors of their own.
			patterns = append(patterns, "^"+strings.ReplaceAll(test, "/", "$/^")+"$")
		default:
			s.args = append(s.args, arg)
		}
	}
	if len(s.named) == 0 {
		return s, nil
	}

	// go test has one -run for all packages. It would filter out the tests of a package that is given as a whole.
	for _, arg := range s.args {
		if strings.HasPrefix(arg, ".") {
			return selection{}, fmt.Errorf("%s stands beside named tests: name its tests too, as PACKAGE:TEST", arg)
		}
	}
	s.args = slices.Concat(dirs, s.args, []string{"-run", strings.Join(patterns, "|")})
	return s, nil
}

// importPath returns the path that a module declares.
func importPath(module fs.FS) (string, error) {
	goMod, err := fs.ReadFile(module, "go.mod")
	if err != nil {
		return "", err
	}

	match := modulePath.FindSubmatch(goMod)
	if match == nil {
		return "", errors.New("go.mod has no module line")
	}
	return string(match[1]), nil
}

// names reports whether id is a test that was selected by name, or one of its subtests.
func (s selection) names(id testID) bool {
	return slices.ContainsFunc(s.named, func(named testID) bool {
		return id.Package == named.Package && strings.HasPrefix(id.Test+"/", named.Test+"/")
	})
}

// isStrict reports whether a skipped test is a failure, unless it runs elsewhere.
func (s selection) isStrict() bool { return s.isComplete || len(s.declared) > 0 }

var (
	// runsElsewhere matches the reasons for a skip that say where the test runs instead.
	runsElsewhere = regexp.MustCompile(`in a child process|make soak`)
	// runsIfComplete matches the reasons that refer to a run with COMPLETE set. In such a run, they are no excuse.
	runsIfComplete = regexp.MustCompile(`make soak PART=(cases|harnesses)`)
)

// excuses reports whether a test that is skipped for this reason runs somewhere else than in this selection.
func (s selection) excuses(reason string) bool {
	if s.isComplete && runsIfComplete.MatchString(reason) {
		return false
	}
	return runsElsewhere.MatchString(reason)
}
