package main

import (
	"context"
	"fmt"
	"io"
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
	// idleTime is how long the benchmark waits after the last put before it measures the server's idle memory.
	idleTime = 30 * time.Second
)

// measureLarge writes a million keys to impl, and reports the time taken, the memory used while writing, idling and
// sending a snapshot, and the restart time.
func measureLarge(impl implementation, s *server) error {
	clients, err := s.connect()
	if err != nil {
		return err
	}
	defer closeAll(clients)

	began := time.Now()
	if err := fill(clients); err != nil {
		return err
	}
	impl.report("PutMillionKeys", time.Since(began).Seconds(), "sec/op")
	reportMemory := func(benchmark, field string) error { return impl.reportMemory(s, benchmark, field, "MB") }
	if err := reportMemory("PeakDuringPuts", "VmHWM"); err != nil {
		return err
	}
	time.Sleep(idleTime)
	if err := reportMemory("Idle", "VmRSS"); err != nil {
		return err
	}
	if err := reportMemory("IdleWithoutMappedFiles", "RssAnon"); err != nil {
		return err
	}
	if err := resetPeakMemory(s.process.Pid); err != nil {
		return err
	}
	if err := snapshot(clients[0]); err != nil {
		return err
	}
	if err := reportMemory("PeakDuringSnapshot", "VmHWM"); err != nil {
		return err
	}

	if err := s.process.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	_ = s.wait() // etcd exits with an error status after SIGTERM
	if err := s.start(); err != nil {
		return err
	}
	restarted, err := s.connect()
	if err != nil {
		return err
	}
	defer closeAll(restarted)
	if err := get(context.Background(), restarted[0], 0); err != nil {
		return err
	}
	impl.report("RestartToFirstGet", time.Since(s.began).Seconds(), "sec/op")
	return reportMemory("PeakDuringRestart", "VmHWM")
}

// fill writes manyKeys keys in batched transactions, using all clients concurrently.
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

// snapshot downloads a snapshot through c, as etcdctl snapshot save does, and discards it.
func snapshot(c *clientv3.Client) error {
	r, err := c.Snapshot(context.Background())
	if err != nil {
		return err
	}
	defer r.Close() //nolint:errcheck // it was only read
	_, err = io.Copy(io.Discard, r)
	return err
}
