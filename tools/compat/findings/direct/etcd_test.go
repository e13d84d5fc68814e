package direct

import (
	"bytes"
	"cmp"
	"context"
	"net"
	"os"
	"os/exec"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

// ttl is the lifetime of a lease that isn't renewed, and ttlSeconds is the same for APIs that take a number.
const (
	ttlSeconds = 5
	ttl        = ttlSeconds * time.Second
)

// must is for steps that aren't under test.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// startEtcd starts the program $ETCD, or else the etcd on the PATH, and returns its address.
func startEtcd(t *testing.T) string {
	port := must(net.Listen("tcp", "127.0.0.1:0"))
	address := port.Addr().String()
	port.Close()

	// This election timeout raises shorter leases to ttl, so that a busy machine has time to renew them.
	server := exec.CommandContext(t.Context(), cmp.Or(os.Getenv("ETCD"), "etcd"),
		"--data-dir", t.TempDir(), "--election-timeout=3000", "--listen-peer-urls=http://127.0.0.1:0",
		"--listen-client-urls=http://"+address, "--advertise-client-urls=http://"+address)
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Wait() })

	must(connect(t, address).Put(within(t, time.Minute), "ready", ""))
	return address
}

func connect(t *testing.T, address string, options ...grpc.DialOption) *clientv3.Client {
	client := must(clientv3.New(clientv3.Config{Endpoints: []string{address}, DialOptions: options, Logger: zap.NewNop()}))
	t.Cleanup(func() { client.Close() })
	return client
}

func newSession(client *clientv3.Client) *concurrency.Session {
	return must(concurrency.NewSession(client, concurrency.WithTTL(ttlSeconds)))
}

func within(t *testing.T, limit time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	t.Cleanup(cancel)
	return ctx
}

// A proxy forwards connections to etcd, and can lose one request or response by breaking its connection.
type proxy struct {
	address             string
	requests, responses direction
}

func startProxy(t *testing.T, etcd string) *proxy {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	t.Cleanup(func() { listener.Close() })

	p := &proxy{address: listener.Addr().String()}
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", etcd)
			if err != nil {
				client.Close()
				continue
			}
			go p.requests.forward(client, server)
			go p.responses.forward(server, client)
		}
	}()
	return p
}

type direction struct{ toLose atomic.Pointer[string] }

// loseNext loses the next message that contains the text.
func (d *direction) loseNext(text string) { d.toLose.Store(&text) }

func (d *direction) forward(from, to net.Conn) {
	defer from.Close()
	defer to.Close()

	buffer := make([]byte, 1<<16)
	for {
		n, err := from.Read(buffer)
		if err != nil {
			return
		}
		text := d.toLose.Load()
		if text != nil && bytes.Contains(buffer[:n], []byte(*text)) && d.toLose.CompareAndSwap(text, nil) {
			return
		}
		to.Write(buffer[:n])
	}
}
