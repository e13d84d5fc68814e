package locks

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/seedtest/gotest"
)

const ownModule = "github.com/castaway-kv/castaway"

// ListFiles holds the arguments with which the go command lists the files for Rewrite, given a package: those of the
// test and its dependencies in the main modules. Files in the module cache can't be overlaid.
var ListFiles = []string{"list", "-deps", "-test", "-f", `{{if and .Module .Module.Main}}` +
	`{{range .GoFiles}}{{printf "%s\t%s\t%s\n" $.ImportPath $.Dir .}}{{end}}{{end}}`}

// Rewrite adds to replace, a build overlay, a copy in dir of each listed file that has something to substitute. list is
// the output of ListFiles, and readFile is like os.ReadFile.
func Rewrite(list []byte, dir string, replace map[string]string, readFile func(string) ([]byte, error)) error {
	for line := range strings.Lines(string(list)) {
		f := strings.Split(strings.TrimSpace(line), "\t")
		if len(f) != 3 {
			continue
		}
		pkg := f[0]
		folder := f[1]
		base := f[2]
		isGeneratedMain := filepath.IsAbs(base)
		isSample := strings.Contains(pkg, "/internal/rafts") || strings.Contains(pkg, "/tools/")
		// Castaway's own packages stay as they are, except for those with Rafts to test.
		if isGeneratedMain || (strings.HasPrefix(pkg, ownModule+"/") && !isSample) {
			continue
		}

		name := filepath.Join(folder, base)
		text, err := readFile(cmp.Or(replace[name], name))
		if err != nil {
			return err
		}
		if text = substitute(text); text != nil {
			replace[name] = filepath.Join(dir, fmt.Sprintf("%x.go", sha256.Sum256([]byte(name))))
			if err := os.WriteFile(replace[name], text, 0o600); err != nil {
				return err
			}
		}
	}
	return nil
}

// Rebuild returns the path of this test binary with substituted mutexes. It builds that with the same flags if
// necessary, using dir for temporary files.
func Rebuild(ctx context.Context, dir string) (string, error) {
	if Substituted {
		return os.Executable()
	}

	return gotest.Rebuild(ctx, "locks", dir, func(ctx context.Context, b *gotest.Build) error {
		if slices.ContainsFunc(b.Flags, isForDebugger) {
			return errors.New("breakpoints would not work in another process; use -castaway.debug")
		}
		return substituteAll(ctx, b)
	})
}

// IsDebugBuild reports whether this test binary was built for a debugger.
func IsDebugBuild() bool {
	b, err := gotest.NewBuild("")
	return err == nil && slices.ContainsFunc(b.Flags, isForDebugger)
}

// isForDebugger reports whether a flag of the go command turns off optimizations.
func isForDebugger(flag string) bool {
	return strings.HasPrefix(flag, "-gcflags") && strings.Contains(flag, "-N")
}

// BuildForDebugger is like Rebuild, but turns off optimizations and writes the binary to the file named program.
func BuildForDebugger(ctx context.Context, dir, program string) error {
	b, err := gotest.NewBuild(dir)
	if err != nil {
		return err
	}

	b.Flags = append(b.Flags, "-ldflags=", "-gcflags=all=-N -l")
	if err := substituteAll(ctx, b); err != nil {
		return err
	}
	return b.Link(ctx, program)
}

func substituteAll(ctx context.Context, b *gotest.Build) error {
	list, err := b.Go(ctx, ListFiles...)
	if err != nil {
		return err
	}
	return Rewrite(list, b.Dir, b.Overlay, os.ReadFile)
}
