package core

import (
	"errors"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/kv"
)

// A second sync would succeed although the first has lost data.
func TestFailedSyncDuringShortageStops(t *testing.T) {
	h := open(t, Config{NoSync: true})
	h.do(kv.PutRequest{Key: "unsynced"})

	hook, syncErr := h.disk.Hook, error(syscall.EIO)
	h.lacking = map[string]error{"write": syscall.ENOSPC}
	h.disk.Hook = func(operation string) (err error) {
		if !strings.HasPrefix(operation, "sync ") {
			return hook(operation)
		}
		err, syncErr = syncErr, nil
		return err
	}

	h.submit(kv.PutRequest{Key: "refused"}, func(kv.Response, error) {})
	h.settle()
	if !errors.Is(h.Err(), syscall.EIO) {
		t.Errorf("the store's error is %v", h.Err())
	}
}

func TestStatusShowsShortages(t *testing.T) {
	h := open(t, Config{})
	expect := func(when string, want bool) {
		t.Helper()
		h.submit(kv.PutRequest{Key: "k"}, func(kv.Response, error) {})
		h.settle()
		if h.Status().DiskFull != want {
			t.Errorf("DiskFull is %t %s", !want, when)
		}
	}

	h.lacking = map[string]error{"write": syscall.EDQUOT}
	expect("while writes fail", true)
	h.lacking = nil
	expect("after the shortage", false)

	h.fill(minFreeToShrink + 1<<20)
	h.now = h.now.Add(time.Second)
	expect("while only deletes fit", true)
}

func TestBallastReturnsWithTheSpace(t *testing.T) {
	h := open(t, Config{Ballast: true})
	h.do(kv.PutRequest{Key: "k"})
	for range 2 {
		h.fill(0)
		h.losePower(func(n int) int { return n - 1 })
		h.start()
		h.settle()
		h.do(kv.Delete("k"))

		h.disk.Capacity = 0
		h.do(kv.PutRequest{Key: "k"})
		h.runUntil(func() bool { return h.log.marked == h.log.synced })
	}
}
