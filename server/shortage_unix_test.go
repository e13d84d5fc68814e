//go:build unix

package server_test

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server"
)

// The simulated disk doesn't cover tidwall/wal, which fails here as it begins its next file.
func TestDescriptorShortage(t *testing.T) {
	config := server.Config{Dir: t.TempDir()}
	node, err := server.Open(config)
	if err != nil {
		t.Fatal(err)
	}
	put := func(key string, size int) error {
		_, err := node.Do(t.Context(), kv.PutRequest{Key: key, Value: strings.Repeat("v", size)})
		return err
	}
	expectKeys := func(want int64) {
		t.Helper()
		response, err := node.Do(t.Context(), kv.RangeRequest{Span: kv.Prefix("")})
		if found, _ := response.(kv.RangeResponse); err != nil || found.Count != want {
			t.Errorf("there are %d keys, want %d (%v)", found.Count, want, err)
		}
	}

	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	setLimit := func(to syscall.Rlimit) {
		if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &to); err != nil {
			t.Fatal(os.NewSyscallError("setrlimit", err))
		}
	}
	defer setLimit(limit)

	setLimit(syscall.Rlimit{Cur: 0, Max: limit.Max})
	if err := put("needs no new file", 1); err != nil {
		t.Error(err)
	}
	if err := put("can't be cut back", 1<<20); !server.MayHaveApplied(err) {
		t.Errorf("the put that fills the file returns %v", err)
	}
	if err := put("refused", 1); !errors.Is(err, kv.ErrNoSpace) || server.MayHaveApplied(err) {
		t.Errorf("the next put returns %v", err)
	}
	expectKeys(1)

	setLimit(limit)
	if err := errors.Join(put("afterward", 1<<20), node.Close()); err != nil {
		t.Fatal(err)
	}
	if node, err = server.Open(config); err != nil {
		t.Fatal(err)
	}
	expectKeys(2)
	if err := node.Close(); err != nil {
		t.Error(err)
	}
}
