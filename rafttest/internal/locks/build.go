package locks

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
)

const ownModule = "github.com/castaway-kv/castaway"

// ListFiles holds the arguments with which the go command lists the files for Rewrite, given a package: those of the
// test and its dependencies in the main modules. Files in the module cache can't be overlaid.
var ListFiles = []string{"list", "-deps", "-test", "-f", `{{if and .Module .Module.Main}}` +
	`{{range .GoFiles}}{{printf "%s\t%s\t%s\n" $.ImportPath $.Dir .}}{{end}}{{end}}`}

// Rewrite adds to replace, a build overlay, a copy in dir of each listed file that has something to substitute. list is
// the output of ListFiles.
func Rewrite(list []byte, dir string, replace map[string]string) error {
	for line := range strings.Lines(string(list)) {
		f := strings.Split(strings.TrimSpace(line), "\t")
		if len(f) != 3 {
			continue
		}
		pkg, folder, base := f[0], f[1], f[2]
		isGeneratedMain := filepath.IsAbs(base)
		isSample := strings.Contains(pkg, "/internal/rafts") || strings.Contains(pkg, "/tools/")
		// Castaway's own packages stay as they are, except for those with Rafts to test.
		if isGeneratedMain || (strings.HasPrefix(pkg, ownModule+"/") && !isSample) {
			continue
		}

		name := filepath.Join(folder, base)
		text, err := os.ReadFile(cmp.Or(replace[name], name)) //nolint:gosec // the code under test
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

// WriteOverlay writes the file for go build -overlay into dir, and returns its name.
func WriteOverlay(dir string, replace map[string]string) (string, error) {
	name := filepath.Join(dir, "overlay.json")
	text, err := json.Marshal(map[string]any{"Replace": replace})
	return name, errors.Join(err, os.WriteFile(name, text, 0o600))
}

// building keeps parallel tests from building the same program.
var building sync.Mutex

// Rebuild returns the path of this test binary with substituted mutexes. It builds that with the same flags if
// necessary, using dir for temporary files. If debugFile is set, it writes a build for a debugger there.
func Rebuild(ctx context.Context, dir, debugFile string) (string, error) {
	building.Lock()
	defer building.Unlock()
	self, err := os.Executable()
	if err != nil || (Substituted && debugFile == "") {
		return self, err
	}

	// The go command removes its own directory after the test. Until then, all tests and child processes share a build.
	program := filepath.Join(filepath.Dir(self), "locks-"+filepath.Base(self))
	inGoBuildDir := strings.HasPrefix(filepath.Base(filepath.Dir(filepath.Dir(self))), "go-build") // go-build123/b001/x
	if debugFile != "" || !inGoBuildDir {
		program = cmp.Or(debugFile, filepath.Join(dir, filepath.Base(program)))
	} else if _, err := os.Stat(program); err == nil {
		return program, nil
	}

	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "", errors.New("the test was built without modules")
	}

	// Repeat the flags of this binary: they are the settings whose keys begin with a dash.
	flags := []string{"-ldflags=-w"}
	for _, s := range info.Settings {
		// The flag -N turns off optimizations, as in a build for a debugger.
		if s.Key == "-gcflags" && strings.Contains(s.Value, "-N") && debugFile == "" {
			return "", errors.New("breakpoints would not work in another process; use -castaway.debug")
		}
		if strings.HasPrefix(s.Key, "-") && s.Key != "-cover" {
			flags = append(flags, s.Key+"="+s.Value)
		}
	}
	if debugFile != "" {
		flags = append(flags, "-ldflags=", "-gcflags=all=-N -l")
	}

	replace := map[string]string{}
	run := func(args ...string) ([]byte, error) {
		var stderr bytes.Buffer
		args = slices.Concat(args, flags, []string{strings.TrimSuffix(info.Path, ".test")})
		cmd := exec.CommandContext(ctx, "go", args...) //nolint:gosec // the flags of this binary
		cmd.Stderr = &stderr
		out, err := cmd.Output()
		if err != nil {
			err = fmt.Errorf("go %s: %s", args[0], cmp.Or(firstError(stderr.String(), replace), err.Error()))
		}
		return out, err
	}

	list, err := run(ListFiles...)
	if err != nil {
		return "", err
	}
	// If there is nothing to substitute, this binary will do.
	if err := Rewrite(list, dir, replace); err != nil || (len(replace) == 0 && debugFile == "") {
		return self, err
	}
	overlay, err := WriteOverlay(dir, replace)
	if err != nil {
		return "", err
	}

	// Build under another name, so that no other process finds a half-written program.
	partial := fmt.Sprint(program, os.Getpid())
	if _, err := run("test", "-c", "-vet=off", "-overlay", overlay, "-o", partial); err != nil {
		return "", err
	}
	return program, os.Rename(partial, program)
}

// firstError returns the first error in the output of the go command on one line, with the user's names for the files
// of an overlay.
func firstError(output string, replace map[string]string) string {
	for name, copied := range replace {
		output = strings.ReplaceAll(output, copied, name)
	}
	return strings.Join(strings.Fields(errorWithDetails.FindString(output)), " ")
}

// errorWithDetails matches a line that is not the heading of a package, and the indented lines after it.
var errorWithDetails = regexp.MustCompile(`(?m)^[^#\n].*(\n\t.*)*`)
