// Command serverbench measures castaway serve in turn with a real etcd: the same load by clientv3, on the same machine.
// It prints medians, and how they compare.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// connections that the clients share.
const connections = 16

// load is one kind of work.
type load struct {
	name    string
	clients int
	do      func(ctx context.Context, c *clientv3.Client, i int64) error
}

var value = strings.Repeat("v", 256)

func put(ctx context.Context, c *clientv3.Client, i int64) error {
	_, err := c.Put(ctx, fmt.Sprintf("key/%08d", i%100_000), value)
	return err
}

func get(ctx context.Context, c *clientv3.Client, i int64) error {
	_, err := c.Get(ctx, fmt.Sprintf("key/%08d", i%1000))
	return err
}

var loads = []load{
	{"put, 1 client", 1, put}, {"put, 64 clients", 64, put}, {"put, 256 clients", 256, put}, {"get, 64 clients", 64, get},
}

// figures of one run: operations a second, and the server's processor time for each.
type figures struct{ rate, cpu float64 }

func main() {
	castaway := flag.String("castaway", "bin/castaway", "the program to measure")
	etcd := flag.String("etcd", "", "the etcd to compare it with")
	rounds := flag.Int("rounds", 5, "how often each load runs")
	span := flag.Duration("for", 3*time.Second, "how long each load runs")
	large := flag.Bool("large", false, "measure memory and restarts with 1,000,000 keys instead")
	flag.Parse()
	var err error
	if *large {
		err = compareLarge(*castaway, *etcd, *rounds)
	} else {
		err = compare(*castaway, *etcd, *rounds, *span)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "serverbench:", err)
		os.Exit(1)
	}
}

func compare(castaway, etcd string, rounds int, span time.Duration) error {
	ours, theirs := map[string][]figures{}, map[string][]figures{}
	var starts [2][]float64
	for range rounds {
		for i, s := range []struct {
			command []string
			results map[string][]figures
		}{{[]string{castaway, "serve"}, ours}, {[]string{etcd}, theirs}} {
			start, err := measure(s.command, span, s.results)
			if err != nil {
				return fmt.Errorf("%s: %w", s.command[0], err)
			}
			starts[i] = append(starts[i], start.Seconds()*1000)
		}
	}
	header()
	row("start to first put, ms", starts[0], starts[1])
	for _, l := range loads {
		rate, cpu := func(f figures) float64 { return f.rate }, func(f figures) float64 { return f.cpu }
		row(l.name+", a second", each(ours[l.name], rate), each(theirs[l.name], rate))
		row(l.name+", server's µs each", each(ours[l.name], cpu), each(theirs[l.name], cpu))
	}
	return nil
}

func header() { fmt.Printf("%-44s %10s %10s %7s\n", "medians", "castaway", "etcd", "ratio") }

// row prints medians, and the median and the range of the ratios of each round.
func row(name string, ours, theirs []float64) {
	var ratios []float64
	for i := range ours {
		ratios = append(ratios, ours[i]/theirs[i])
	}
	fmt.Printf("%-44s %10.1f %10.1f %7.2f (%.2f to %.2f)\n",
		name, median(ours), median(theirs), median(ratios), slices.Min(ratios), slices.Max(ratios))
}

// measure starts a server with an empty store and puts all loads on it. It returns how long the first put took from the
// start of the process on.
func measure(command []string, span time.Duration, results map[string][]figures) (start time.Duration, err error) {
	dir, err := os.MkdirTemp(".", "serverbench-")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // what is left is seen
	server, err := launch(command, dir)
	if err != nil {
		return 0, err
	}
	defer server.kill()
	clients, err := server.connect()
	if err != nil {
		return 0, err
	}
	defer closeAll(clients)
	if err := put(context.Background(), clients[0], 0); err != nil {
		return 0, err
	}
	start = time.Since(server.began)
	for _, l := range loads {
		f, err := l.run(clients, server.process.Pid, span)
		if err != nil {
			return start, err
		}
		results[l.name] = append(results[l.name], f)
	}
	return start, nil
}

func (l load) run(connections []*clientv3.Client, pid int, span time.Duration) (figures, error) {
	var done, next atomic.Int64
	var all sync.WaitGroup
	before, err := processorTime(pid)
	if err != nil {
		return figures{}, err
	}
	began := time.Now()
	ctx, cancel := context.WithTimeout(context.Background(), span)
	defer cancel()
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
	after, err := processorTime(pid)
	n := float64(done.Load())
	return figures{n / took.Seconds(), float64((after - before).Microseconds()) / n}, err
}

func median(list []float64) float64 {
	sorted := slices.Sorted(slices.Values(list))
	return sorted[len(sorted)/2]
}

// each returns one of the figures of every round.
func each(list []figures, field func(figures) float64) (values []float64) {
	for _, f := range list {
		values = append(values, field(f))
	}
	return values
}
