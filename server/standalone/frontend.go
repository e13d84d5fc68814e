package standalone

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"path/filepath"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/server/core"
	"github.com/castaway-kv/castaway/server/frontend"
)

// Execute is like Do, but behaves exactly like etcd: it accepts every comparison and adds nothing to the errors.
func (n *Node) Execute(ctx context.Context, request kv.Request) (kv.Response, error) {
	if intercept := n.interceptor.Load(); intercept != nil {
		return (*intercept)(ctx, request, func() (kv.Response, error) { return n.execute(ctx, request) })
	}
	return n.execute(ctx, request)
}

// Interceptor wraps a request, which do executes.
type Interceptor func(ctx context.Context, request kv.Request, do func() (kv.Response, error)) (kv.Response, error)

// Intercept passes all later calls of Do and Execute through i, including the node's own compactions. For
// those, i runs under the node's lock, so it must be brief and call no method of the node but Status.
func (n *Node) Intercept(i Interceptor) { n.interceptor.Store(&i) }

// interceptCompaction is core.Config.OnCompact. It suspends the interceptor until the outcome is known.
func (n *Node) interceptCompaction(request kv.Request) func(kv.Response, error) {
	var response kv.Response
	var result error
	begin, end := iter.Pull(func(suspend func(struct{}) bool) {
		if intercept := n.interceptor.Load(); intercept != nil {
			_, _ = (*intercept)(WithFullAccess(context.Background()), request, func() (kv.Response, error) {
				suspend(struct{}{})
				return response, result
			})
		}
	})

	begin()
	return func(r kv.Response, err error) {
		response, result = r, err
		end()
	}
}

// OpenStream opens a watch stream without watchers. The caller must close it.
func (n *Node) OpenStream(ctx context.Context) frontend.WatchStream { return n.openStream(ctx) }

// State returns an independent copy of the node's state, without its watchers, for a backup.
func (n *Node) State(context.Context) (*machine.Machine, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.core.IsOpen() {
		return nil, core.ErrStopped
	}
	return n.core.State(), nil
}

// Export implements server.Node.Export.
func (n *Node) Export(ctx context.Context, w io.Writer) error {
	state, err := n.State(ctx)
	if err != nil {
		return err
	}
	if err := new(state.Auth()).RequireRoot(frontend.Caller(ctx)); err != nil {
		return err
	}
	return state.Save(w)
}

// Import implements server.Node.Import.
func (n *Node) Import(ctx context.Context, r io.Reader, mode core.ImportMode) error {
	state, err := n.core.LoadExport(frontend.Caller(ctx), r)
	if err != nil {
		return err
	}
	ctx = context.WithoutCancel(ctx) // an import that has begun can only be ended by stopping the node
	return n.call(ctx, func(c *core.Core, id uint64) { c.Import(id, state, mode) }).Err
}

// ScratchDir returns a directory within the data directory for a temporary file of the given size. The next start
// removes the files there that match files.ScratchPattern. It fails if the file would take the space that writes need.
func (n *Node) ScratchDir(bytes int64) (string, error) {
	if n.config.Dir == "" {
		return "", errors.New("there is no data directory to use instead")
	}
	if missing := bytes + core.AmpleSpace - n.storage.Free(); missing > 0 {
		return "", fmt.Errorf("to use %s instead, free %d bytes there", n.config.Dir, missing)
	}
	return filepath.Join(n.config.Dir, "snapshot"), nil
}
