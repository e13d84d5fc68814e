//go:build unix

package main

import (
	"context"
	"os/exec"
	"syscall"
	"time"
)

// ulimitScript allows each process 2 GB of memory, files of up to 1 GB, and no core dump. Unsupported limits are
// skipped. GOMEMLIMIT keeps garbage from using up the memory.
const ulimitScript = `ulimit -d 2097152; ulimit -f 2097152; ulimit -c 0; export GOMEMLIMIT=1536MiB; exec "$0" "$@"`

// limitedCommand returns a command with resource limits.
func limitedCommand(ctx context.Context, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "/bin/sh", append([]string{"-c", ulimitScript, name}, args...)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // a process group to kill, and no terminal to type into
	cmd.Cancel = func() error { return killProcessGroup(cmd) }
	cmd.WaitDelay = 5 * time.Second
	return cmd
}

// killProcessGroup kills a command and its children.
func killProcessGroup(cmd *exec.Cmd) error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
