package ctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/etcdctl"
	"github.com/castaway-kv/castaway/wasm/internal/term/shell"
)

// errEmptyRange is the server's reason for canceling a watch of no keys.
var errEmptyRange = errors.New("mvcc: watcher range is empty")

// requireLeaderKey marks the context of a watch that requires a leader.
type requireLeaderKey struct{}

// withRequireLeader is like clientv3.WithRequireLeader. etcdctl uses that for its watch command, but not for the
// watches of lock and elect.
func withRequireLeader(ctx context.Context) context.Context {
	return context.WithValue(ctx, requireLeaderKey{}, true)
}

// RequiresLeader reports whether a [Backend] must end the watch with this context if its member has no leader.
func RequiresLeader(ctx context.Context) bool { return ctx.Value(requireLeaderKey{}) != nil }

// watcher is one watch of a call.
type watcher struct {
	action.Watch
	// exec is the command to run after each event, if any.
	exec []string
}

// parseWatch parses c's own command line, or a line of watch --interactive. If the server would cancel the watch at
// once, the error is not a *exitError.
func (c *call) parseWatch(l *commandLine) (w watcher, err error) {
	keys := l.args
	if l.dash >= 0 {
		keys = l.args[:l.dash]
		w.exec = l.args[l.dash:]
		if len(w.exec) == 0 {
			return w, fail(exitBadArguments, "bad number of arguments (found separator --, but no commands)")
		}
	}

	switch key, end := c.Getenv("ETCDCTL_WATCH_KEY"), c.Getenv("ETCDCTL_WATCH_RANGE_END"); {
	case key != "" && len(keys) > 0:
		return w, fail(exitBadArguments, "bad number of arguments (found conflicting environment key)").
			explain("unset ETCDCTL_WATCH_KEY first")
	case key != "":
		keys = slices.DeleteFunc([]string{key, end}, func(s string) bool { return s == "" })
	case len(keys) == 0:
		return w, fail(exitBadArguments, "bad number of arguments").explain("watch needs a key")
	case len(keys) > 2:
		c.hint("with more than two keys, etcdctl watches only the first")
		keys = keys[:1]
	}

	keys = slices.Clone(keys)
	if keys[0] == "" && !l.isSet("prefix") {
		keys[0] = "\x00" // as the server does
	}
	// The server cancels a watch from a negative revision as compacted.
	if l.number("rev") < 0 {
		return w, kv.ErrCompacted
	}

	parsed, err := l.parse(keys...)
	switch {
	case errors.Is(err, etcdctl.ErrEmptyRange):
		return w, errEmptyRange
	case err != nil:
		return w, fail(exitBadArguments, "`range_end` and `--prefix` are mutually exclusive")
	}
	w.Watch = *parsed.Watch
	return w, nil
}

func (c *call) runWatch(ctx context.Context) error {
	if c.isSet("interactive") {
		return c.watchInteractively(ctx)
	}

	w, err := c.parseWatch(&c.commandLine)
	// A usage error ends the command here.
	if _, isExitError := errors.AsType[*exitError](err); isExitError {
		return err
	}

	if err == nil {
		err = c.watch(ctx, w)
	}
	if !c.reportCanceled(ctx, err) {
		return err
	}
	return &exitError{
		status: exitWatchCanceled, err: errors.New("watch is canceled by the server"), note: c.explainError(ctx, err),
	}
}

func (c *call) watch(ctx context.Context, w watcher) error {
	c.announce(action.StartWatch{Watch: w.Watch})

	// A watch that fails at once should not become a job first.
	status, err := c.status(ctx)
	if err != nil {
		return err
	}
	// A member without a leader refuses the watch before it looks at the revision. A Start of 0 means from now on.
	isLeaderless := c.client.Cluster != nil && status.Leader == 0
	if !isLeaderless && w.Start > 0 && w.Start < status.Compacted {
		return kv.ErrCompacted
	}

	var printErr error
	request := watch.CreateRequest{Span: w.Span, Start: w.Start, PrevKV: w.PrevKV}
	err = c.backend.Watch(withRequireLeader(ctx), request, func(r watch.Response) bool {
		c.Block(shell.Watching)
		printErr = c.printEvents(ctx, w, r)
		return printErr == nil
	})
	return cmp.Or(err, printErr)
}

// reportCanceled prints that the server has canceled a watch, if that is what err means.
func (c *call) reportCanceled(ctx context.Context, err error) bool {
	if !errors.Is(err, kv.ErrCompacted) && !errors.Is(err, errEmptyRange) && !errors.Is(err, kv.ErrNoLeader) {
		return false
	}
	c.Errorf("watch was canceled (%v)\n", err)

	r := watch.Response{Canceled: true}
	node := Status{} // etcdctl has a header only after a compaction
	if errors.Is(err, kv.ErrCompacted) {
		node, _ = c.status(ctx) // the message above has the reason, even if this fails
		r.CompactRevision = node.Compacted
	}
	if text, err := c.render(node, r); err == nil {
		c.Printf("%s", text)
	}
	return true
}

func (c *call) printEvents(ctx context.Context, w watcher, r watch.Response) error {
	if len(r.Events) == 0 {
		return nil
	}

	// A watch runs indefinitely, so each response gets a fresh allowance of output.
	c.Renew()
	if c.format() == "simple" {
		for _, e := range r.Events {
			_ = c.print(watch.Response{Events: []kv.Event{e}}) // the simple format has everything
			c.NoteOutput(shell.Note{Revision: int64(e.KV.ModRevision)})
		}
	} else if err := c.print(r); err != nil {
		return err
	}

	if len(w.exec) == 0 {
		return ctx.Err()
	}
	for _, e := range r.Events {
		status := c.Run(ctx, w.exec, []string{
			fmt.Sprintf("ETCD_WATCH_REVISION=%d", r.Revision), fmt.Sprintf("ETCD_WATCH_EVENT_TYPE=%q", eventType(e)),
			fmt.Sprintf("ETCD_WATCH_KEY=%q", e.KV.Key), fmt.Sprintf("ETCD_WATCH_VALUE=%q", e.KV.Value),
		}, shell.Watching)
		if status != 0 && ctx.Err() == nil {
			c.Errorf("command %q error (%v)\n", w.exec, silentExit(status))
			return silentExit(exitFailure)
		}
	}
	return ctx.Err()
}

// maxWatchers bounds the watchers of watch --interactive.
const maxWatchers = 16

// watchGroup is the state of watch --interactive.
type watchGroup struct {
	*call
	running sync.WaitGroup
	// printing keeps the lines of one response together.
	printing sync.Mutex
	// delivered has, for each watcher, the revision up to which it has printed all events, or -1 after its end.
	delivered []*atomic.Int64
}

// watchInteractively reads the commands watch and progress. At any other line from the terminal, it becomes a job.
func (c *call) watchInteractively(ctx context.Context) error {
	g := &watchGroup{call: c}
	defer g.running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	for {
		line, err := g.readLine(ctx)
		// On the terminal, io.EOF also stands for a line that is meant for the shell. Any watchers keep running.
		if errors.Is(err, io.EOF) {
			if !c.Interactive() || len(g.delivered) == 0 {
				return fail(exitInvalidInput, "error reading watch request line: EOF")
			}
			c.Block(shell.Watching)
			<-ctx.Done()
			return ctx.Err()
		}

		var words []string
		if err == nil {
			words, err = splitRequest(line)
		}
		switch {
		case err != nil:
		case len(words) == 0:
			c.Errorf("Invalid command: %s (watch and progress supported)\n", line)
		case words[0] == "progress":
			err = g.reportProgress(ctx)
		case words[0] == "watch":
			err = g.add(ctx, words)
		default:
			c.Errorf("Invalid command %s (only support watch)\n", line)
		}
		if err != nil {
			return err
		}
	}
}

func (g *watchGroup) readLine(ctx context.Context) (string, error) {
	if !g.Interactive() {
		return g.ReadLine(ctx)
	}

	// Skip the empty lines, comments and output of a pasted transcript.
	for next := g.Pasted(1); len(next) > 0 && ctx.Err() == nil; next = g.Pasted(1) {
		if text := next[0].Text; text != "" && text[0] != '#' && !strings.HasPrefix(text, "progress notify") {
			break
		}
		g.Discard(ctx)
	}
	return g.ReadCommand(ctx, func(line string) bool {
		return line == "" || line == "progress" || line == "watch" || strings.HasPrefix(line, "watch ")
	})
}

// add starts a watcher. It watches all keys and filters the events, so that it sees every revision, and reportProgress
// can tell when it is up to date.
func (g *watchGroup) add(ctx context.Context, words []string) error {
	if len(g.delivered) == maxWatchers {
		return fail(exitFailure, "%w: one command can have at most %d watchers", ErrUnlikeEtcd, maxWatchers)
	}

	l, err := parseCommandLine(root, words)
	if err != nil {
		return err
	}
	w, err := g.parseWatch(&l)
	if g.reportCanceled(ctx, err) {
		return nil
	} else if err != nil {
		return err
	}

	delivered := new(atomic.Int64)
	started := make(chan struct{})
	g.delivered = append(g.delivered, delivered)
	signal := sync.OnceFunc(func() { close(started) })
	g.running.Go(func() {
		defer signal()
		// -1 tells reportProgress not to wait for this watcher any more.
		defer delivered.Store(-1)
		request := watch.CreateRequest{Span: kv.Prefix(""), Start: w.Start, PrevKV: w.PrevKV}
		g.reportCanceled(ctx, g.backend.Watch(withRequireLeader(ctx), request, func(r watch.Response) bool {
			defer signal()
			switch {
			case len(r.Events) > 0:
				// Deferred, because the events count as delivered only once they are printed.
				defer delivered.Store(int64(r.Events[len(r.Events)-1].KV.ModRevision))
			case r.Created && w.Start == 0:
				delivered.Store(int64(r.Revision))
			case r.Created:
				delivered.Store(int64(max(w.Start-1, 1))) // revision 1 has no events
			}

			r.Events = lists.Filter(r.Events, func(e kv.Event) bool { return w.Contains(e.KV.Key) })
			g.printing.Lock()
			defer g.printing.Unlock()
			return g.printEvents(ctx, w, r) == nil
		}))
	})
	// Wait until the watcher exists or has failed, so that it misses no later write.
	<-started
	return nil
}

// reportProgress prints the current revision for each watcher, once that has printed all events up to it.
func (g *watchGroup) reportProgress(ctx context.Context) error {
	status, err := g.status(ctx)
	for _, delivered := range g.delivered {
		// A negative value means that the watcher has ended.
		for err == nil && delivered.Load() >= 0 && delivered.Load() < int64(status.Revision) {
			err = g.client.sleep(ctx, 10*time.Millisecond)
		}
		if err == nil && delivered.Load() >= 0 {
			g.printing.Lock()
			g.Printf("progress notify: %d\n", status.Revision)
			err = g.print(watch.Response{Revision: status.Revision})
			g.printing.Unlock()
		}
	}
	return err
}
