package gotest

import (
	"bytes"
	"cmp"
	"context"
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
	"time"
)

// Build describes another build of this test binary. It begins with the flags of this one, except for -cover.
type Build struct {
	// Dir is for temporary files.
	Dir string
	// Flags are passed to the go command.
	Flags []string
	// Overlay maps source files to the files that replace them.
	Overlay map[string]string

	pkg, goCommand string
	env            []string
}

// NewBuild returns a build like that of this test binary.
func NewBuild(dir string) (*Build, error) {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return nil, errors.New("the test was built without modules")
	}

	b := &Build{Dir: dir, Flags: []string{"-ldflags=-s -w"}, Overlay: map[string]string{}, goCommand: "go"}
	b.pkg = strings.TrimSuffix(info.Path, ".test")
	if b.pkg == "command-line-arguments" {
		return nil, errors.New("go test was given files instead of a package")
	}
	if match := unrecordedFlag.FindStringSubmatch(goCommandLine()); match != nil {
		return nil, fmt.Errorf("go test was given -%s, which a rebuild can't reproduce", match[1])
	}

	for _, s := range info.Settings {
		if strings.HasPrefix(s.Key, "-") && s.Key != "-cover" {
			b.Flags = append(b.Flags, s.Key+"="+s.Value)
		}
	}
	return b, nil
}

// unrecordedFlag matches the flags that change the code, but are missing from the build information.
var unrecordedFlag = regexp.MustCompile(`[\x00 ]--?(overlay|modfile|toolexec)[\x00=]`)

// goCommandLine returns GOFLAGS and, on Linux, the arguments of the parent process.
func goCommandLine() string {
	args, _ := os.ReadFile(fmt.Sprint("/proc/", os.Getppid(), "/cmdline"))
	return string(args) + " " + os.Getenv("GOFLAGS")
}

// Go runs a go command, such as list, on the test's package, and returns its output.
func (b *Build) Go(ctx context.Context, args ...string) ([]byte, error) {
	return b.run(ctx, slices.Concat(args, b.Flags, []string{b.pkg})...)
}

func (b *Build) run(ctx context.Context, args ...string) ([]byte, error) {
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, b.goCommand, args...)
	cmd.Stderr = &stderr
	cmd.Dir = startDir
	cmd.Env = slices.Concat(cmd.Environ(), b.env, []string{gogcEnv(), "GOTMPDIR=" + b.Dir})
	// After an interrupt, the go command waits for its compilers, which would otherwise keep writing to b.Dir.
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = 5 * time.Second
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("go %s: %s", args[0], cmp.Or(firstError(stderr.String(), b.Overlay), err.Error()))
	}
	return out, err
}

// Link builds the test binary into the named file.
func (b *Build) Link(ctx context.Context, program string) error {
	overlay, err := WriteOverlay(b.Dir, b.Overlay)
	if err != nil {
		return err
	}

	// Build under another name, so that no other process finds a half-written program.
	partial, err := filepath.Abs(fmt.Sprint(program, os.Getpid()))
	if err != nil {
		return err
	}
	if _, err := b.Go(ctx, "test", "-c", "-vet=off", "-overlay", overlay, "-o", partial); err != nil {
		return err
	}
	return os.Rename(partial, program)
}

// building keeps parallel tests from building the same program.
var building sync.Mutex

// Rebuild returns the path of a variant of this test binary. Unless the variant with that name exists, it builds it,
// after prepare has filled in the overlay. If that stays empty, the result is this binary. dir is for temporary files,
// and must exist while the result is in use.
func Rebuild(ctx context.Context, name, dir string, prepare func(context.Context, *Build) error) (string, error) {
	building.Lock()
	defer building.Unlock()
	self, err := os.Executable()
	if err != nil {
		return "", err
	}

	// The go command removes its own directory after the test. Until then, all tests and child processes share a build.
	program := filepath.Join(filepath.Dir(self), name+"-"+filepath.Base(self))
	inGoBuildDir := strings.HasPrefix(filepath.Base(filepath.Dir(filepath.Dir(self))), "go-build") // go-build123/b001/x
	if !inGoBuildDir {
		program = filepath.Join(dir, filepath.Base(program))
	} else if _, err := os.Stat(program); err == nil {
		return program, nil
	}

	b, err := NewBuild(dir)
	if err != nil {
		return "", err
	}
	if err := prepare(ctx, b); err != nil || len(b.Overlay) == 0 {
		return self, err
	}
	return program, b.Link(ctx, program)
}

// WriteOverlay writes the file for go build -overlay into dir, and returns its name.
func WriteOverlay(dir string, replace map[string]string) (string, error) {
	name := filepath.Join(dir, "overlay.json")
	text, err := json.Marshal(map[string]any{"Replace": replace})
	return name, errors.Join(err, os.WriteFile(name, text, 0o600))
}

// firstError returns the first error in the output of the go command on one line, with the user's names for the files
// of an overlay.
func firstError(output string, replace map[string]string) string {
	for name, copied := range replace {
		output = strings.ReplaceAll(output, copied, name)
	}
	text := cmp.Or(compileError.FindString(output), output)
	return strings.Join(strings.Fields(text), " ")
}

// compileError matches a line with a position in a file, and the indented lines after it.
var compileError = regexp.MustCompile(`(?m)^.*\.go:\d+.*(\n\t.*)*`)
