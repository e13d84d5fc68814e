// Command serverbench runs the same clientv3 load on castaway serve and on real etcd. It prints the
// results in the format that benchstat reads. It also measures both under abusive clients, and runs the soak test of
// castaway serve. It needs Linux.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// connections is the number of gRPC connections that the clients share.
const connections = 16

// load is a benchmark: a request that some clients send in a loop.
type load struct {
	name    string
	clients int
	do      func(ctx context.Context, c *clientv3.Client, i int64) error
}

// value is the 256-byte value of every put.
var value = strings.Repeat("v", 256)

// put sends the i-th request of the Put benchmark, which cycles through 100,000 keys.
func put(ctx context.Context, c *clientv3.Client, i int64) error {
	_, err := c.Put(ctx, fmt.Sprintf("key/%08d", i%100_000), value)
	return err
}

// get sends the i-th request of the Get benchmark, which cycles through 1,000 keys.
func get(ctx context.Context, c *clientv3.Client, i int64) error {
	_, err := c.Get(ctx, fmt.Sprintf("key/%08d", i%1000))
	return err
}

// list sends a request of the List benchmark, which reads the keys of the Get benchmark at once.
func list(ctx context.Context, c *clientv3.Client, _ int64) error {
	_, err := c.Get(ctx, "key/00000", clientv3.WithPrefix())
	return err
}

// txn sends the i-th request of the Txn benchmark: 16 puts, on the keys of the Put benchmark.
func txn(ctx context.Context, c *clientv3.Client, i int64) error {
	var puts [16]clientv3.Op
	for j := range puts {
		puts[j] = clientv3.OpPut(fmt.Sprintf("key/%08d", (i*16+int64(j))%100_000), value)
	}
	_, err := c.Txn(ctx).Then(puts[:]...).Commit()
	return err
}

// The throughput benchmarks over plain connections and over TLS. Gets need an earlier load to put their keys.
var (
	plainLoads = []load{
		{"Put", 1, put}, {"Put", 64, put}, {"Put", 256, put}, {"Get", 64, get}, {"List", 16, list}, {"Txn", 64, txn},
	}
	tlsLoads = []load{{"PutTLS", 64, put}, {"GetTLS", 64, get}}
)

func main() {
	castaway := flag.String("castaway", "bin/castaway", "the program to measure")
	etcd := flag.String("etcd", "", "the etcd to compare it with")
	span := flag.Duration("for", 3*time.Second, "how long each load runs")
	keys := flag.Int("keys", 0, "measure loading this many keys, memory and restarts instead")
	valueBytes := flag.Int("value", len(value), "the size of a value with -keys")
	tail := flag.Bool("tail", false, "with -keys, measure the slowest puts during snapshots and compactions instead")
	abusePattern := flag.String("abuse", "", "measure the abuses that match this regular expression instead")
	soakTime := flag.Duration("soak", 0, "run the soak test for this long instead")
	flag.Parse()

	ours := implementation{"castaway", []string{*castaway, "serve"}}
	if *soakTime > 0 {
		exitOnError(ours.name, ours.withServer("http", func(s *server) error { return soak(s, *soakTime) }))
		return
	}

	match, err := regexp.Compile(*abusePattern)
	exitOnError("-abuse", err)
	for _, impl := range []implementation{{"etcd", []string{*etcd}}, ours} {
		switch {
		// Without -etcd, only castaway is measured.
		case impl.command[0] == "":
		case *abusePattern != "":
			err = measureAbuses(impl, match)
		case *keys > 0 && *tail:
			err = impl.withServer("http", func(s *server) error { return measureTail(s, *keys, *valueBytes) })
		case *keys > 0:
			err = impl.withServer("http", func(s *server) error { return measureLarge(s, *keys, *valueBytes) })
		default:
			err = errors.Join(
				impl.withServer("http", func(s *server) error { return measureLoads(s, plainLoads, *span) }),
				impl.withServer("https", func(s *server) error { return measureLoads(s, tlsLoads, *span) }))
		}
		exitOnError(impl.name, err)
	}
}

func exitOnError(subject string, err error) {
	if err != nil {
		fmt.Fprintf(os.Stderr, "serverbench: %s: %v\n", subject, err)
		os.Exit(1)
	}
}

// implementation is a server to measure, and the command that starts it.
type implementation struct {
	name    string
	command []string
}

// report prints one measurement in Go's benchmark format.
func (s *server) report(benchmark string, value float64, unit string) {
	fmt.Printf("Benchmark%s/impl=%s 1 %g %s\n", benchmark, s.name, value, unit)
}

// reportMemory prints a field of the server's /proc/PID/status, in MB.
func (s *server) reportMemory(benchmark, field, unit string) error {
	megabytes, err := s.memory(field)
	if err == nil {
		s.report(benchmark, megabytes, unit)
	}
	return err
}

// measureLoads runs each load for the given duration, and prints the results.
func measureLoads(s *server, loads []load, duration time.Duration) error {
	clients, err := s.connect()
	if err != nil {
		return err
	}

	if err := put(context.Background(), clients[0], 0); err != nil {
		return err
	}
	scheme, _, _ := strings.Cut(s.url, ":")
	s.report("StartToFirstPut/scheme="+scheme, time.Since(s.began).Seconds(), "sec/op")

	for _, l := range loads {
		if err := l.measure(s, clients, duration); err != nil {
			return err
		}
	}
	return nil
}

// measure sends requests from l.clients goroutines over connections for the given duration. It prints the throughput,
// and the server's CPU time per request.
func (l load) measure(s *server, connections []*clientv3.Client, duration time.Duration) error {
	before, err := s.cpuTime()
	if err != nil {
		return err
	}

	began := time.Now()
	ctx, cancel := context.WithTimeout(context.Background(), duration)
	defer cancel()
	var done, next atomic.Int64
	var all sync.WaitGroup
	for i := range l.clients {
		all.Go(func() {
			for ctx.Err() == nil {
				if l.do(ctx, connections[i%len(connections)], next.Add(1)) == nil {
					done.Add(1)
				}
			}
		})
	}
	all.Wait()

	took := time.Since(began)
	after, err := s.cpuTime()
	if err != nil {
		return err
	}

	name := fmt.Sprintf("%s/clients=%d", l.name, l.clients)
	n := float64(done.Load())
	s.report(name, n/took.Seconds(), "ops/s")
	s.report(name, float64(after-before)/n, "server-cpu-ns/op")
	return nil
}
