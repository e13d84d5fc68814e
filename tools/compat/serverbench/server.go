package main

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// server is a running etcd or castaway child process, with its client URL and start time.
type server struct {
	process *os.Process
	wait    func() error
	url     string
	began   time.Time
}

// launch runs command as a server with its data under dir, and waits until it accepts connections.
func launch(command []string, dir string) (*server, error) {
	url, err := freeURL()
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(command[0], append(command[1:], "--data-dir", filepath.Join(dir, "data"),
		"--listen-client-urls", url, "--advertise-client-urls", url, "--log-level", "error")...)
	s := &server{url: url, began: time.Now(), wait: cmd.Wait}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	s.process = cmd.Process
	if err := s.awaitListener(); err != nil {
		s.kill()
		return nil, err
	}
	return s, nil
}

// freeURL returns a localhost URL with a port that is currently unused.
func freeURL() (string, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	return "http://" + l.Addr().String(), l.Close()
}

// awaitListener polls until the server accepts TCP connections. Connecting with gRPC too early would add a second of
// backoff to the measured startup time.
func (s *server) awaitListener() error {
	for ; ; time.Sleep(time.Millisecond) {
		c, err := net.Dial("tcp", strings.TrimPrefix(s.url, "http://"))
		if err == nil {
			return c.Close()
		}
		if time.Since(s.began) > time.Minute {
			return err
		}
	}
}

// kill kills the server process and waits for it to exit.
func (s *server) kill() {
	_ = s.process.Kill()
	_ = s.wait() // the error only reports the kill signal
}

// connect opens the pool of etcd clients, each with its own gRPC connection, that the benchmark's goroutines share.
func (s *server) connect() (clients []*clientv3.Client, err error) {
	for range connections {
		c, err := clientv3.New(clientv3.Config{Endpoints: []string{s.url}, Logger: zap.NewNop()})
		if err != nil {
			closeAll(clients)
			return nil, err
		}
		clients = append(clients, c)
	}
	return clients, nil
}

// closeAll closes the clients, ignoring errors.
func closeAll(clients []*clientv3.Client) {
	for _, c := range clients {
		_ = c.Close() // the measurement is over, so errors don't matter
	}
}

// cpuTime returns the CPU time of a process. Linux reports it in units of 10 ms.
func cpuTime(pid int) (time.Duration, error) {
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	_, rest, _ := strings.Cut(string(data), ") ")
	fields := strings.Fields(rest)
	user, err1 := strconv.Atoi(fields[11])
	system, err2 := strconv.Atoi(fields[12])
	return time.Duration(user+system) * 10 * time.Millisecond, errors.Join(err1, err2)
}

// memory returns a field of /proc/PID/status, such as VmRSS, in MB.
func memory(pid int, name string) (float64, error) {
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	_, rest, _ := strings.Cut(string(data), "\n"+name+":")
	var kilobytes float64
	_, err = fmt.Sscan(rest, &kilobytes)
	return kilobytes * 1024 / 1e6, err
}

// resetPeakMemory resets VmHWM, the peak resident memory.
func resetPeakMemory(pid int) error {
	return os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", pid), []byte("5"), 0)
}
