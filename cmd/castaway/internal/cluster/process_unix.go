//go:build unix

package cluster

import (
	"errors"
	"os"
	"os/exec"
	"os/signal"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// processGroup is a command and its descendants, except those that have moved to another group.
type processGroup struct {
	id int
	// watchdog kills the group when its input ends, that is, if this process dies without cleaning up: after SIGKILL,
	// SIGHUP or a second Ctrl-C.
	watchdog *exec.Cmd
}

// startGroup starts cmd in a session of its own, where the terminal neither signals nor stops it.
func startGroup(cmd *exec.Cmd) (*processGroup, error) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return nil, err
	}

	g := &processGroup{id: cmd.Process.Pid}
	// The shell blocks in read until this process closes the pipe by dying. $0 is the group's ID.
	g.watchdog = exec.Command("/bin/sh", "-c", `read _; kill -s KILL -- "-$0"`, strconv.Itoa(g.id))
	g.watchdog.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if _, err := g.watchdog.StdinPipe(); err != nil || g.watchdog.Start() != nil {
		g.watchdog = nil // a container may have no shell
	}
	return g, nil
}

func (g *processGroup) signal(s syscall.Signal) {
	_ = syscall.Kill(-g.id, s) // fails if the group is empty
}

// release ends the watchdog.
func (g *processGroup) release() {
	if g.watchdog != nil {
		_ = g.watchdog.Process.Kill()
		_ = g.watchdog.Wait()
	}
}

// ignoreTerminalStops keeps a background job running when it uses the terminal. Its reads then fail with an error for
// which isBackgroundRead is true.
func ignoreTerminalStops() { signal.Ignore(syscall.SIGTTIN, syscall.SIGTTOU) }

func isBackgroundRead(err error) bool { return errors.Is(err, syscall.EIO) }

// isForeground reports whether this process is the foreground job of the terminal on its standard error.
func isForeground() bool {
	foreground, err := unix.IoctlGetInt(int(os.Stderr.Fd()), unix.TIOCGPGRP)
	own, _ := unix.Getpgid(0)
	return err == nil && foreground == own
}
