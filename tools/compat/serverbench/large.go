package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	manyKeys = 1_000_000
	// batch is how many keys one transaction puts.
	batch = 100
	// rest is how long a server has nothing to do before its memory at rest is read.
	rest = 30 * time.Second
)

// largeFigures are what is measured with many keys, in this order.
var largeFigures = [...]string{
	"put 1,000,000 keys, s", "highest memory meanwhile, MB", "memory at rest, MB", "the same without mapped files, MB",
	"highest memory during a snapshot, MB", "restart to first get, ms",
}

func compareLarge(castaway, etcd string, rounds int) error {
	var results [len(largeFigures)][2][]float64
	for range rounds {
		for i, command := range [][]string{{castaway, "serve"}, {etcd}} {
			figures, err := measureLarge(command)
			if err != nil {
				return fmt.Errorf("%s: %w", command[0], err)
			}
			for f, value := range figures {
				results[f][i] = append(results[f][i], value)
			}
		}
	}
	header()
	for f, name := range largeFigures {
		row(name, results[f][0], results[f][1])
	}
	return nil
}

// measureLarge fills a server, lets it rest, takes a snapshot, and restarts it.
func measureLarge(command []string) (figures [len(largeFigures)]float64, err error) {
	dir, err := os.MkdirTemp(".", "serverbench-")
	if err != nil {
		return figures, err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // what is left is seen
	s, err := launch(command, dir)
	if err != nil {
		return figures, err
	}
	defer func() { s.kill() }() // the one that runs then
	clients, err := s.connect()
	if err != nil {
		return figures, err
	}
	defer closeAll(clients)

	began := time.Now()
	if err := fill(clients); err != nil {
		return figures, err
	}
	figures[0] = time.Since(began).Seconds()
	if figures[1], err = memory(s.process.Pid, "VmHWM"); err != nil {
		return figures, err
	}
	time.Sleep(rest)
	if figures[2], err = memory(s.process.Pid, "VmRSS"); err != nil {
		return figures, err
	}
	if figures[3], err = memory(s.process.Pid, "RssAnon"); err != nil {
		return figures, err
	}
	if err := forgetPeak(s.process.Pid); err != nil {
		return figures, err
	}
	if err := snapshot(clients[0]); err != nil {
		return figures, err
	}
	if figures[4], err = memory(s.process.Pid, "VmHWM"); err != nil {
		return figures, err
	}

	if err := s.process.Signal(syscall.SIGTERM); err != nil {
		return figures, err
	}
	_ = s.wait() // etcd's status says that there was a signal
	again, err := launch(command, dir)
	if err != nil {
		return figures, err
	}
	s = again
	restarted, err := s.connect()
	if err != nil {
		return figures, err
	}
	defer closeAll(restarted)
	err = get(context.Background(), restarted[0], 0)
	figures[5] = time.Since(s.began).Seconds() * 1000
	return figures, err
}

// fill puts all keys.
func fill(clients []*clientv3.Client) error {
	var next atomic.Int64
	var all sync.WaitGroup
	failed := make(chan error, len(clients))
	for _, c := range clients {
		all.Go(func() {
			for {
				from := (next.Add(1) - 1) * batch
				if from >= manyKeys {
					return
				}
				var puts []clientv3.Op
				for i := from; i < from+batch; i++ {
					puts = append(puts, clientv3.OpPut(fmt.Sprintf("key/%08d", i), value))
				}
				if _, err := c.Txn(context.Background()).Then(puts...).Commit(); err != nil {
					failed <- err
					return
				}
			}
		})
	}
	all.Wait()
	close(failed)
	return <-failed
}

// snapshot reads a snapshot as a client that saves it does.
func snapshot(c *clientv3.Client) error {
	r, err := c.Snapshot(context.Background())
	if err != nil {
		return err
	}
	defer r.Close() //nolint:errcheck // it was only read
	_, err = io.Copy(io.Discard, r)
	return err
}
