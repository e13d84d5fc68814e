// Package ctltest runs the terminal's etcdctl on a native node, for its tests and for the comparison with the real
// etcdctl in tools/compat.
//
// This package is not a supported API, and may change in any release.
package ctltest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/standalone"
	"github.com/castaway-kv/castaway/wasm/internal/term/ctl"
	"github.com/castaway-kv/castaway/wasm/internal/term/shell"
)

// Backend returns node as a ctl.Backend. It reports the default quota.
func Backend(node *server.Node) ctl.Backend { return backend{(*standalone.Node)(node)} }

type backend struct{ *standalone.Node }

func (b backend) Status(context.Context) (ctl.Status, error) {
	s := b.Node.Status()
	id := b.Identity()
	return ctl.Status{
		Revision: s.Revision, Compacted: s.Compacted, Size: s.Size, Quota: machine.DefaultQuota,
		Cluster: id.Cluster, Member: id.Member, Term: uint64(s.Term), Index: uint64(s.Index),
	}, nil
}

// Do returns etcd's errors as the page gets them, without the limits that Node.Do adds.
func (b backend) Do(ctx context.Context, request kv.Request) (kv.Response, error) {
	return b.Execute(ctx, request)
}

func (b backend) Watch(ctx context.Context, request watch.CreateRequest, receive func(watch.Response) bool) error {
	stream := b.OpenStream(ctx)
	defer stream.Close()
	for stream.Create(request); ; stream.Next() {
		select {
		case r, open := <-stream.Responses():
			switch {
			case !open:
				return stream.Err()
			case r.CompactRevision != 0:
				return kv.ErrCompacted
			case r.Canceled:
				return errors.New(r.Reason)
			case !receive(r):
				return nil
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Terminal is a session on a new node in memory, and a record of its events.
type Terminal struct {
	*shell.Session
	Client *ctl.Client

	mu      sync.Mutex
	changed *sync.Cond
	events  []shell.Event
}

// New returns a terminal that is ready for input, and is closed at the end of the test.
func New(tb testing.TB) *Terminal {
	tb.Helper()
	node, err := server.Open(server.Config{Compaction: server.Compaction{KeepAll: true}})
	if err != nil {
		tb.Fatal(err)
	}

	t := &Terminal{Client: &ctl.Client{Backend: Backend(node)}}
	t.changed = sync.NewCond(&t.mu)
	t.Session = t.Client.NewSession(func(e shell.Event) {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.events = append(t.events, e)
		t.changed.Broadcast()
	})

	tb.Cleanup(func() {
		t.Close()
		if err := node.Close(); err != nil {
			tb.Error(err)
		}
	})
	return t
}

// IsReady reports whether e says that the shell waits for input.
func IsReady(e shell.Event) bool { return e.Kind == shell.Ready }

// Until removes the events up to the first one for which last returns true, and returns them. It waits for that one.
func (t *Terminal) Until(last func(shell.Event) bool) (events []shell.Event) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for len(events) == 0 || !last(events[len(events)-1]) {
		for len(t.events) == 0 {
			t.changed.Wait()
		}
		events = append(events, t.events[0])
		t.events = t.events[1:]
	}
	return events
}

// Take removes the events so far, and returns them.
func (t *Terminal) Take() (events []shell.Event) {
	t.mu.Lock()
	defer t.mu.Unlock()
	events = t.events
	t.events = nil
	return events
}

// Run enters text, and returns the events until the shell waits for more input.
func (t *Terminal) Run(text string) []shell.Event {
	t.Input(text)
	return t.Until(IsReady)
}

// Exec runs one complete command, and returns its output and exit status. If stopAfter is not 0, the command gets
// Ctrl-C after that many lines of output.
func (t *Terminal) Exec(tb testing.TB, command string, stopAfter int) (output string, status int) {
	tb.Helper()
	t.Input(command)

	var printed []shell.Event
	for ready, ended := false, false; !ready || !ended; {
		switch e := t.Until(func(shell.Event) bool { return true })[0]; e.Kind {
		case shell.Stdout, shell.Stderr:
			printed = append(printed, e)
			if len(printed) == stopAfter {
				t.Interrupt(e.Job)
			}
		case shell.Ended:
			ended = true
			status = e.Status
		case shell.Ready:
			if e.Prompt != shell.CommandPrompt {
				tb.Fatalf("%s\nwaits for input", command)
			}
			ready = true
		default:
		}
	}
	return Output(printed), status
}

// Output returns what events print on standard output and standard error.
func Output(events []shell.Event) string {
	var text strings.Builder
	for _, e := range events {
		if e.Kind == shell.Stdout || e.Kind == shell.Stderr {
			fmt.Fprintln(&text, e.Text)
		}
	}
	return text.String()
}
