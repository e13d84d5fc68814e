package server

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/server/frontend"
)

func init() {
	frontend.Of = func(n any) frontend.Node { return internalNode{n.(*Node)} }
	frontend.UseEtcdSchedule = func(c any) { c.(*Config).etcdSchedule = true }
}

// internalNode implements frontend.Node.
type internalNode struct{ *Node }

func (n internalNode) Do(ctx context.Context, request kv.Request) (kv.Response, error) {
	return n.DoInOrder(ctx, request, func() {})
}

func (n internalNode) DoInOrder(ctx context.Context, request kv.Request, admitted func()) (kv.Response, error) {
	if intercept := n.interceptor.Load(); intercept != nil {
		return (*intercept)(ctx, request, func() (kv.Response, error) { return n.do(ctx, request, admitted) })
	}
	return n.do(ctx, request, admitted)
}

func (n internalNode) Intercept(i frontend.Interceptor) { n.interceptor.Store(&i) }

func (n internalNode) Watch(ctx context.Context) frontend.WatchStream { return n.openStream(ctx) }

func (n internalNode) ReclaimSpace(ctx context.Context) error {
	return n.reclaimSpace(ctx, n.Status().Revision, smallestPut())
}

func (n internalNode) State(context.Context) (state *machine.Machine, err error) {
	if !n.locked(func() { state = n.replica.Machine().CloneState() }) {
		return nil, ErrStopped
	}
	return state, nil
}

func (n internalNode) ScratchDir(bytes int64) (string, error) {
	if n.config.Dir == "" {
		return "", errors.New("there is no data directory to use instead")
	}
	if missing := bytes + minFreeToGrow + maxUnsyncedBytes - n.storage.Free(); missing > 0 {
		return "", fmt.Errorf("to use %s instead, free %d bytes there", n.config.Dir, missing)
	}
	return filepath.Join(n.config.Dir, "snapshot"), nil
}
