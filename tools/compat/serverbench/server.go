package main

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"
)

// server is an etcd or castaway child process, with its client URL and start time.
type server struct {
	name    string
	command []string
	url     string
	dataDir string
	cmd     *exec.Cmd
	began   time.Time
	// clients lists all that connect has returned, for withServer to close.
	clients []*clientv3.Client
}

// withServer calls f with a new server that has an empty store. The scheme of its URL is http or https.
func (i implementation) withServer(scheme string, f func(*server) error) error {
	dir, err := os.MkdirTemp(".", "serverbench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // best effort

	address, err1 := freeAddress()
	peerAddress, err2 := freeAddress()
	if err := errors.Join(err1, err2); err != nil {
		return err
	}

	s := &server{name: i.name, url: scheme + "://" + address, dataDir: filepath.Join(dir, "data")}
	s.command = append(slices.Clone(i.command), "--data-dir", s.dataDir, "--log-level", "error",
		"--listen-client-urls", s.url, "--advertise-client-urls", s.url, "--listen-peer-urls", "http://"+peerAddress,
		"--quota-backend-bytes", "8589934592")
	if scheme == "https" {
		s.command = append(s.command, "--auto-tls")
	}

	if err := s.start(); err != nil {
		return err
	}
	defer s.kill()
	err = f(s)
	for _, c := range s.clients {
		_ = c.Close() // the measurement is over, so errors don't matter
	}
	return err
}

// start starts the process, and waits until it accepts connections.
func (s *server) start() error {
	s.cmd = exec.Command(s.command[0], s.command[1:]...)
	s.began = time.Now()
	if err := s.cmd.Start(); err != nil {
		return err
	}

	if err := s.awaitListener(); err != nil {
		s.kill()
		return err
	}
	return nil
}

// freeAddress returns a localhost address with a port that is currently unused.
func freeAddress() (string, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	return l.Addr().String(), l.Close()
}

// address returns the host and port of the client URL.
func (s *server) address() string {
	_, address, _ := strings.Cut(s.url, "://")
	return address
}

// dial returns a plain gRPC connection. Its requests wait while the server is down, and are never retried. Its
// flow-control windows don't grow, so that responses that are not read stay at the server.
func (s *server) dial() (*grpc.ClientConn, error) {
	return grpc.NewClient(s.address(), grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultCallOptions(grpc.WaitForReady(true), grpc.MaxCallRecvMsgSize(1<<30)),
		grpc.WithStaticStreamWindowSize(64<<10), grpc.WithConnectParams(grpc.ConnectParams{
			Backoff: backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1}, MinConnectTimeout: time.Minute,
		}))
}

// awaitListener polls until the server accepts TCP connections. Connecting with gRPC too early would add a second of
// backoff to the measured startup time.
func (s *server) awaitListener() error {
	for ; ; time.Sleep(time.Millisecond) {
		c, err := net.Dial("tcp", s.address())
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
	_ = s.cmd.Process.Kill()
	_ = s.cmd.Wait() // the error only reports the kill signal
}

// connect opens the pool of etcd clients, each with its own gRPC connection, that the benchmark's goroutines share.
func (s *server) connect() ([]*clientv3.Client, error) {
	config := clientv3.Config{Endpoints: []string{s.url}, Logger: zap.NewNop()}
	if strings.HasPrefix(s.url, "https:") {
		config.TLS = &tls.Config{InsecureSkipVerify: true} // the certificate is self-signed
	}

	for range connections {
		c, err := clientv3.New(config)
		if err != nil {
			return nil, err
		}
		s.clients = append(s.clients, c)
	}
	return s.clients[len(s.clients)-connections:], nil
}

// procFile returns the path of a file in the server's /proc/PID.
func (s *server) procFile(name string) string {
	return fmt.Sprintf("/proc/%d/%s", s.cmd.Process.Pid, name)
}

// cpuTime returns the CPU time of a process. Linux reports it in units of 10 ms.
func (s *server) cpuTime() (time.Duration, error) {
	data, err := os.ReadFile(s.procFile("stat"))
	if err != nil {
		return 0, err
	}

	// After the command's name in parentheses, these are utime and stime: see proc(5).
	_, rest, _ := strings.Cut(string(data), ") ")
	fields := strings.Fields(rest)
	user, err1 := strconv.Atoi(fields[11])
	system, err2 := strconv.Atoi(fields[12])
	return time.Duration(user+system) * 10 * time.Millisecond, errors.Join(err1, err2)
}

// memory returns a field of /proc/PID/status, such as VmRSS, in MB.
func (s *server) memory(name string) (float64, error) {
	data, err := os.ReadFile(s.procFile("status"))
	if err != nil {
		return 0, err
	}

	_, rest, _ := strings.Cut(string(data), "\n"+name+":")
	var kilobytes float64
	_, err = fmt.Sscan(rest, &kilobytes)
	return kilobytes * 1024 / 1e6, err
}

// resetPeakMemory resets VmHWM, the peak resident memory.
func (s *server) resetPeakMemory() error {
	// 5 is the command for that; see proc(5).
	return os.WriteFile(s.procFile("clear_refs"), []byte("5"), 0)
}
