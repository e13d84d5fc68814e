//go:build !unix

package cluster

import (
	"os"
	"os/exec"
	"strconv"
	"syscall"
)

// processGroup is a command and, while it runs, its descendants.
type processGroup struct{ process *os.Process }

func startGroup(cmd *exec.Cmd) (*processGroup, error) {
	err := cmd.Start()
	return &processGroup{cmd.Process}, err
}

// signal kills the processes, because Windows has no signals.
func (g *processGroup) signal(syscall.Signal) {
	if g.process.WithHandle(func(uintptr) {}) == nil { // after Wait, the ID may belong to another process
		_ = exec.Command("taskkill", "/T", "/F", "/PID", strconv.Itoa(g.process.Pid)).Run()
		_ = g.process.Kill()
	}
}

func (g *processGroup) release() {}

func ignoreTerminalStops() {}

func isBackgroundRead(error) bool { return false }

func isForeground() bool { return true }
