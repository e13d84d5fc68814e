package standalone

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/server/frontend"
)

// Execute is like Do, but behaves exactly like etcd: it accepts every comparison and adds nothing to the errors.
func (n *Node) Execute(ctx context.Context, request kv.Request) (kv.Response, error) {
	if intercept := n.interceptor.Load(); intercept != nil {
		return (*intercept)(ctx, request, func() (kv.Response, error) { return n.Finish(ctx, n.Start(ctx, request)) })
	}
	return n.Finish(ctx, n.Start(ctx, request))
}

// Interceptor wraps a request, which do executes.
type Interceptor func(ctx context.Context, request kv.Request, do func() (kv.Response, error)) (kv.Response, error)

// Intercept passes all later calls of Do and Execute through i, including the node's own compactions.
func (n *Node) Intercept(i Interceptor) { n.interceptor.Store(&i) }

// OpenStream opens a watch stream without watchers. The caller must close it.
func (n *Node) OpenStream(ctx context.Context) frontend.WatchStream { return n.openStream(ctx) }

// ReclaimSpace takes the steps of etcd's maintenance guide for a store that has run out of space: it discards all
// history, defragments, and disarms the alarm.
func (n *Node) ReclaimSpace(ctx context.Context) error {
	return n.reclaimSpace(ctx, n.Status().Revision, smallestPut())
}

// State returns an independent copy of the node's state, without its watchers, for a backup.
func (n *Node) State(context.Context) (state *machine.Machine, err error) {
	if !n.locked(func() { state = n.replica.Machine().CloneState() }) {
		return nil, ErrStopped
	}
	if r := n.history(); r.isChosen {
		state.HistorySetting = r.encode()
	}
	return state, nil
}

// ScratchDir returns a directory within the data directory for a temporary file of the given size. The next start
// removes the files there that match files.ScratchPattern. It fails if the file would take the space that writes need.
func (n *Node) ScratchDir(bytes int64) (string, error) {
	if n.config.Dir == "" {
		return "", errors.New("there is no data directory to use instead")
	}
	if missing := bytes + minFreeToGrow + maxUnsyncedBytes - n.storage.Free(); missing > 0 {
		return "", fmt.Errorf("to use %s instead, free %d bytes there", n.config.Dir, missing)
	}
	return filepath.Join(n.config.Dir, "snapshot"), nil
}
