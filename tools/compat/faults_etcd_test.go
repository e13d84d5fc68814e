//go:build unix

package compat

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// etcdCluster is a faultyCluster of etcd processes. Clients reach them on Unix sockets, and other members through a
// relay that can add latency, and stands still during a partition.
type etcdCluster struct {
	t            testing.TB
	ctx          context.Context // ends the processes
	cancel       context.CancelFunc
	program, dir string
	flags        []string
	processes    []*exec.Cmd

	mu       sync.Mutex
	changed  sync.Cond
	peerURLs []string
	// isolated is the peer URL of the member that is isolated, or "".
	isolated string
	delays   map[peerLink]time.Duration
	// heldChunks counts the pieces of Raft traffic that a partition has held up, and delayedChunks those with a delay.
	heldChunks    int
	delayedChunks map[peerLink]int
}

// peerLink is one direction between the members with two peer URLs.
type peerLink struct{ from, to string }

// startEtcdCluster starts three members with etcd's default timing, and without fsync.
func startEtcdCluster(t testing.TB, program string) *etcdCluster {
	c := newEtcdCluster(t, program, "--unsafe-no-fsync")
	for member := range 3 {
		c.start(member, "new")
	}
	return c
}

// newEtcdCluster returns a cluster whose three members have yet to be started.
func newEtcdCluster(t testing.TB, program string, flags ...string) *etcdCluster {
	dir, err := os.MkdirTemp("", "compat") // t.TempDir's path can be too long for a socket
	if err != nil {
		t.Fatal(err)
	}

	c := &etcdCluster{t: t, program: program, dir: dir, flags: flags}
	c.delays, c.delayedChunks = map[peerLink]time.Duration{}, map[peerLink]int{}
	c.ctx, c.cancel = context.WithCancel(beforeTimeout(t))
	c.changed.L = &c.mu
	t.Cleanup(c.stop)

	for range 3 {
		c.newPeerURL()
	}
	return c
}

// stop kills the members and removes their data. It may be called more than once.
func (c *etcdCluster) stop() {
	c.cancel()
	c.setIsolated("")
	for _, p := range c.processes {
		if p != nil {
			_ = p.Wait() // its context has ended
		}
	}
	_ = os.RemoveAll(c.dir)
}

func (c *etcdCluster) path(name string, member int) string {
	return filepath.Join(c.dir, fmt.Sprint(name, member))
}

// start starts a member's process. state is its --initial-cluster-state.
func (c *etcdCluster) start(member int, state string) {
	var peers []string
	for i, url := range c.peerURLs {
		peers = append(peers, memberName(i)+"="+url)
	}

	clientURL := "unix://" + c.path("client", member)
	cmd := exec.CommandContext(c.ctx, c.program, "--name", memberName(member), "--data-dir", c.path("data", member),
		"--listen-client-urls", clientURL, "--advertise-client-urls", clientURL,
		"--listen-peer-urls", fmt.Sprint("unix://peer:", member), "--initial-advertise-peer-urls", c.peerURLs[member],
		"--initial-cluster", strings.Join(peers, ","), "--initial-cluster-state", state, "--log-level", "panic")
	cmd.Args = append(cmd.Args, c.flags...)
	cmd.Dir, cmd.Stderr = c.dir, c.t.Output() // the socket for peers must be relative
	if err := cmd.Start(); err != nil {
		c.t.Fatal(err)
	}
	c.processes[member] = cmd
}

func (c *etcdCluster) startAdded(member int) { c.start(member, "existing") }

// newPeerURL starts the relay for one more member.
func (c *etcdCluster) newPeerURL() string {
	l, err := new(net.ListenConfig).Listen(c.ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		c.t.Fatal(err)
	}

	c.t.Cleanup(func() { _ = l.Close() })
	url, socket := "http://"+l.Addr().String(), c.path("peer:", len(c.peerURLs))
	c.peerURLs, c.processes = append(c.peerURLs, url), append(c.processes, nil)
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go c.relay(conn, url, socket)
		}
	}()
	return url
}

// senderHeader is the HTTP header by which a Raft connection names its origin.
var senderHeader = regexp.MustCompile(`(?i)X-PeerURLs: (\S+)`)

// relay passes data between a connection from a member, and the member that has the given peer URL and socket.
func (c *etcdCluster) relay(conn net.Conn, url, socket string) {
	defer func() { _ = conn.Close() }()
	member, err := new(net.Dialer).DialContext(c.ctx, "unix", socket)
	if err != nil {
		return
	}

	requests := bufio.NewReader(conn)
	_, _ = requests.Peek(1) // an error comes again
	head, _ := requests.Peek(requests.Buffered())
	sender := url
	if match := senderHeader.FindSubmatch(head); match != nil {
		sender = string(match[1])
	}

	go c.pass(member, conn, peerLink{url, sender})
	c.pass(requests, member, peerLink{sender, url})
}

// pass copies one direction of a connection. It keeps reading while data waits, so that delays do not add up.
func (c *etcdCluster) pass(from io.Reader, to net.Conn, link peerLink) {
	type chunk struct {
		data []byte
		due  time.Time
	}
	inFlight := make(chan chunk, 4096)
	go func() {
		defer close(inFlight)
		for buffer := make([]byte, 32<<10); ; {
			n, err := from.Read(buffer)
			inFlight <- chunk{bytes.Clone(buffer[:n]), time.Now().Add(c.nextDelay(link))}
			if err != nil {
				return
			}
		}
	}()

	for next := range inFlight {
		time.Sleep(time.Until(next.due))
		c.awaitConnected(link)
		if _, err := to.Write(next.data); err != nil {
			_ = to.Close() // this ends the opposite direction, which then closes from
		}
	}
	_ = to.Close()
}

// nextDelay returns the delay for one more chunk on a link.
func (c *etcdCluster) nextDelay(link peerLink) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.delays[link] > 0 {
		c.delayedChunks[link]++
	}
	return c.delays[link]
}

// awaitConnected waits until neither end of a link is isolated.
func (c *etcdCluster) awaitConnected(link peerLink) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.isolated == link.from || c.isolated == link.to {
		if link.from != link.to { // only Raft's connections name their sender
			c.heldChunks++
		}
		c.changed.Wait()
	}
}

func (c *etcdCluster) setIsolated(url string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.isolated = url
	c.changed.Broadcast()
}

func (c *etcdCluster) inject(f fault, member int) {
	var err error
	p := c.processes[member]
	switch f {
	case kill:
		err = p.Process.Kill()
		_ = p.Wait() // it reports the signal
	case restart:
		c.start(member, "existing")
	case pause:
		err = p.Process.Signal(syscall.SIGSTOP)
	case resume:
		err = p.Process.Signal(syscall.SIGCONT)
	case isolate:
		c.setIsolated(c.peerURLs[member])
	case heal:
		c.setIsolated("")
	}
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *etcdCluster) clientConfig(members ...int) clientv3.Config {
	config := clientv3.Config{Logger: zap.NewNop()}
	for _, member := range members {
		config.Endpoints = append(config.Endpoints, "unix://"+c.path("client", member))
	}
	return config
}

func (c *etcdCluster) address(member int) (network, address string) {
	return "unix", c.path("client", member)
}
