//go:build unix

package cli

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime/debug"
	"strconv"
	"sync"
	"syscall"
)

// supervisorEnv is the environment variable that gives a supervised process the file descriptor of a socket. The
// supervisor writes a byte to it for each signal, and the Go runtime of the supervised process a copy of its crash.
const supervisorEnv = "CASTAWAY_SUPERVISOR_FD"

// supervise runs the command line again in a child process, and exits when that does. It returns in the child, or if
// none can be started. The result replaces signals.
func supervise(signals <-chan os.Signal) <-chan os.Signal {
	if fd, err := strconv.Atoi(os.Getenv(supervisorEnv)); err == nil {
		return joinSupervisor(fd, signals)
	}
	child, socket, err := startSupervised()
	if err != nil {
		return signals
	}
	go func() {
		for s := range signals {
			_, _ = socket.Write([]byte{byte(s.(syscall.Signal))}) //nolint:gosec // it is small; the child may be gone
		}
	}()
	crashBytes, _ := io.Copy(io.Discard, socket) // until the child exits
	_ = child.Wait()                             // ProcessState has the result
	status := child.ProcessState.ExitCode()
	if crashBytes > 0 {
		fmt.Fprint(os.Stderr, bugNotice())
		status = StatusBug
	} else if w := child.ProcessState.Sys().(syscall.WaitStatus); w.Signaled() {
		status = statusSignal + int(w.Signal())
	}
	os.Exit(status)
	return nil
}

// startSupervised starts the child, with the same arguments, files and process group.
func startSupervised() (child *exec.Cmd, socket *os.File, err error) {
	program, err := os.Executable()
	if err != nil {
		return nil, nil, err
	}
	// The child inherits its end under the same number. Cmd.ExtraFiles would replace a file that the user has passed.
	fds, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		return nil, nil, err
	}
	defer syscall.Close(fds[1]) //nolint:errcheck // unused here
	syscall.CloseOnExec(fds[0])
	child = &exec.Cmd{
		Path: program, Args: os.Args, Env: append(os.Environ(), fmt.Sprint(supervisorEnv, "=", fds[1])),
		Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr,
	}
	return child, os.NewFile(uintptr(fds[0]), "supervised"), child.Start()
}

// joinSupervisor reports crashes to the supervisor, and makes this process end with it. It returns the signals of both.
func joinSupervisor(fd int, own <-chan os.Signal) <-chan os.Signal {
	_ = os.Unsetenv(supervisorEnv) // fails only for an invalid name
	syscall.CloseOnExec(fd)
	socket := os.NewFile(uintptr(fd), "supervisor")
	_ = debug.SetCrashOutput(socket, debug.CrashOptions{}) // without it, only the status after a crash is wrong
	forwarded := make(chan os.Signal, 2)
	go func() {
		for b := make([]byte, 1); ; forwarded <- syscall.Signal(b[0]) {
			if _, err := socket.Read(b); err != nil {
				os.Exit(statusSignal + int(syscall.SIGKILL))
			}
		}
	}()
	return mergeSignals(own, forwarded)
}

// mergeSignals returns the first signal that arrives on either channel, then the second, and so on. Ctrl-C reaches both
// processes and must count once, whereas kill reaches only one.
func mergeSignals(a, b <-chan os.Signal) <-chan os.Signal {
	merged := make(chan os.Signal)
	var mu sync.Mutex
	delivered := 0
	for _, source := range []<-chan os.Signal{a, b} {
		go func() {
			received := 0
			for s := range source {
				mu.Lock()
				if received++; received > delivered {
					delivered++
					merged <- s
				}
				mu.Unlock()
			}
		}()
	}
	return merged
}
