package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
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

// measureLarge writes a million keys to s, and reports the time taken, the memory used while writing, idling and
// sending a snapshot, and the restart time.
func measureLarge(s *server) error {
	clients, err := s.connect()
	if err != nil {
		return err
	}

	began := time.Now()
	if err := fill(clients); err != nil {
		return err
	}
	s.report("PutMillionKeys", time.Since(began).Seconds(), "sec/op")
	// The fields are those of /proc/PID/status: VmHWM is the peak resident memory, and VmRSS the current one.
	reportMemory := func(benchmark, field string) error { return s.reportMemory(benchmark, field, "MB") }
	if err := reportMemory("PeakDuringPuts", "VmHWM"); err != nil {
		return err
	}

	time.Sleep(idleTime)
	if err := cmp.Or(reportMemory("Idle", "VmRSS"), reportMemory("IdleWithoutMappedFiles", "RssAnon")); err != nil {
		return err
	}

	if err := s.resetPeakMemory(); err != nil {
		return err
	}
	if err := snapshot(clients[0]); err != nil {
		return err
	}
	if err := reportMemory("PeakDuringSnapshot", "VmHWM"); err != nil {
		return err
	}

	if err := s.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	_ = s.cmd.Wait() // etcd exits with an error status after SIGTERM
	if err := s.start(); err != nil {
		return err
	}

	restarted, err := s.connect()
	if err != nil {
		return err
	}
	if err := get(context.Background(), restarted[0], 0); err != nil {
		return err
	}
	s.report("RestartToFirstGet", time.Since(s.began).Seconds(), "sec/op")
	return reportMemory("PeakDuringRestart", "VmHWM")
}

// fill writes manyKeys keys in batched transactions, using all clients concurrently.
func fill(clients []*clientv3.Client) error {
	return parallel(len(clients), len(clients), func(client int) error {
		for from := client * batch; from < manyKeys; from += len(clients) * batch {
			var puts []clientv3.Op
			for i := range batch {
				puts = append(puts, clientv3.OpPut(fmt.Sprintf("key/%08d", from+i), value))
			}
			if _, err := clients[client].Txn(context.Background()).Then(puts...).Commit(); err != nil {
				return err
			}
		}
		return nil
	})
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
