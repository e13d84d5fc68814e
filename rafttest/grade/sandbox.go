package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// sandbox isolates commands with bubblewrap. They get no network, see no other process, and find only the system's
// programs and the paths that are mounted for them. A nil *sandbox isolates nothing, which is -no-isolation.
type sandbox struct {
	bwrap string
	// goEnv holds the lecturer's settings of the go command. checkToolchain sets it.
	goEnv map[string]string
	// private lists the results and the submissions, which must be hidden if they are in the clone of Castaway.
	private []string
}

const isolationAdvice = `The students' programs could read your files and use your network, so nothing was tested.
  - On Linux, install bubblewrap, for example with: sudo apt-get install bubblewrap
  - If it's installed, allow it to create user namespaces, which Ubuntu and most containers restrict. See
    https://github.com/castaway-kv/castaway/blob/main/docs/teach/grading.md#set-up-isolation
  - On macOS or Windows, grade in a Linux virtual machine.
If you trust the submissions, or this machine has nothing to protect, add -no-isolation.`

// newSandbox returns a sandbox that has been seen to work.
func newSandbox(ctx context.Context, private ...string) (*sandbox, error) {
	bwrap, err := exec.LookPath("bwrap")
	s := &sandbox{bwrap: bwrap, private: private}
	var output string
	if err == nil {
		output, err = runAndCapture(s.command(ctx, "/", []string{}, nil, "/bin/true"))
	}
	if err != nil {
		return nil, fmt.Errorf("the submissions can't be isolated: %w\n%s%s", err, output, isolationAdvice)
	}
	return s, nil
}

// systemPaths is what the C compiler and a dynamically linked test need. It isn't all of /usr, because people keep
// their work in /usr/src and /usr/local.
var systemPaths = []string{
	"/bin", "/lib", "/lib64", "/usr/bin", "/usr/include", "/usr/lib", "/usr/lib64", "/usr/libexec", "/usr/share",
	"/etc/alternatives", "/etc/ld.so.cache",
}

// command returns a command that runs args in dir. mounts holds options of bwrap, such as the result of mount.
func (s *sandbox) command(ctx context.Context, dir string, env, mounts []string, args ...string) *exec.Cmd {
	if s != nil {
		// Root would keep its capabilities, and could make a mount writable again.
		args = slices.Concat([]string{s.bwrap, "--unshare-all", "--cap-drop", "ALL", "--die-with-parent"},
			[]string{"--proc", "/proc", "--dev", "/dev"}, mount("--ro-bind-try", systemPaths...), mounts,
			[]string{"--remount-ro", "/dev", "--remount-ro", "/", "--chdir", dir, "--"}, args)
	}

	cmd := limitedCommand(ctx, args[0], args[1:]...)
	cmd.Dir = dir
	cmd.Env = env // bwrap's own environment is visible in the sandbox, so its --clearenv wouldn't do
	return cmd
}

// mount returns the options that make paths available under their own names. kind is an option such as --ro-bind.
func mount(kind string, paths ...string) (options []string) {
	for _, path := range paths {
		options = append(options, kind, path, path)
	}
	return options
}

// mountClone returns the options that show the compiler the clone of Castaway, if there is one, without s.private.
func (s *sandbox) mountClone() []string {
	clone := findClone()
	if clone == "" {
		return nil
	}

	options := mount("--ro-bind", clone)
	for _, path := range s.private {
		name, err := localName(clone, path)
		if err != nil {
			continue
		}
		if info, err := os.Stat(path); err == nil && info.IsDir() {
			options = append(options, "--tmpfs", filepath.Join(clone, name))
		} else {
			options = append(options, "--ro-bind", os.DevNull, filepath.Join(clone, name))
		}
	}
	return options
}

// readFile reads a file that a student controls. This process is outside the sandbox, so it must not follow a link
// that leaves dir, or wait for a named pipe.
func (s *sandbox) readFile(dir, path string) ([]byte, error) {
	if s == nil {
		return os.ReadFile(path)
	}
	name, err := localName(dir, path)
	if err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(dir) // a process that is being killed might still replace the file
	if err != nil {
		return nil, err
	}
	defer root.Close() //nolint:errcheck // it is only read

	file, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	defer file.Close() //nolint:errcheck // it is only read
	return io.ReadAll(file)
}

// localName returns the name of path within dir after following links, or an error if it isn't there.
func localName(dir, path string) (string, error) {
	realDir, _ := realPath(dir) // if that fails, so does Rel
	target, err := realPath(path)
	name, _ := filepath.Rel(realDir, target)
	if err != nil || !filepath.IsLocal(name) {
		return "", fmt.Errorf("%s isn't in the submission", strings.TrimPrefix(path, dir+string(filepath.Separator)))
	}
	return name, nil
}
