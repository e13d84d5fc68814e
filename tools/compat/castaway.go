package compat

import (
	"bytes"
	"errors"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/castaway-kv/castaway/kv/lease"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server/api"
)

// Castaway executes test programs directly on our state machine, acting as the leader, without Raft or gRPC.
type Castaway struct {
	config  machine.Config
	machine *machine.Machine
	now     time.Duration
	// streams maps each Step.Stream number to the watch stream that was opened for it.
	streams map[int]watch.StreamID
}

// NewCastaway returns an empty state machine with the same minimum lease TTL as StartEtcd.
func NewCastaway() *Castaway {
	config := machine.Config{
		Member: 1,
		Lease:  lease.Config{MinTTL: minLeaseTTL, Rules: lease.StandardRules()},
		Watch:  watch.Config{Buffer: watch.DefaultBuffer, Rules: watch.StandardRules()},
	}
	c := &Castaway{config: config, machine: machine.New(config), streams: map[int]watch.StreamID{}}
	c.machine.Promote(c.now, 0)
	return c
}

// Revision returns the current revision.
func (c *Castaway) Revision() int64 { return int64(c.machine.Store().Revision()) }

// Compacted returns the revision of the last compaction, or a value below 1 if there was none.
func (c *Castaway) Compacted() int64 { return int64(c.machine.Store().Compacted()) }

// Do advances time by a millisecond, executes the request in step and returns its outcome. It returns an error if a
// failed request modified the store, or if a request modified an earlier clone of the store.
func (c *Castaway) Do(step Step) (Outcome, error) {
	c.now += stepInterval
	before := c.machine.Clone()
	hash := before.Hash()

	var o Outcome
	switch request := step.Request.(type) {
	case *durationpb.Duration:
		if err := c.wait(request.AsDuration()); err != nil {
			return o, err
		}
	case *pb.WatchRequest:
		c.watch(c.stream(step.Stream), request)
	default:
		response, err := c.machine.Apply(c.now, api.RequestFromWire(request))
		if err == nil {
			o.Response = formatProto(api.ResponseToWire(response).(proto.Message))
			break
		}
		o.Response = errorLine(api.Code(err), err.Error())
		if c.machine.Hash() != hash {
			return o, fmt.Errorf("%s: the error %w has changed the state", step, err)
		}
	}

	if before.Hash() != hash {
		return o, fmt.Errorf("%s: a clone has changed with its original", step)
	}
	c.drainStreams(&o)
	return o, nil
}

// wait advances the store's clock by duration, and revokes the leases that have expired.
func (c *Castaway) wait(duration time.Duration) error {
	c.now += duration
	for request := range c.machine.DueProposals(c.now) {
		if _, err := c.machine.Apply(c.now, request); err != nil {
			return fmt.Errorf("%s: %w", request, err)
		}
	}
	return nil
}

// stream returns the watch stream for the given Step.Stream number, opening it on first use.
func (c *Castaway) stream(number int) *watch.Stream {
	id, ok := c.streams[number]
	if !ok {
		id = c.machine.Watches().Open().ID()
		c.streams[number] = id
	}
	return c.machine.Watches().Stream(id)
}

// watch applies a create, cancel or progress request to stream.
func (c *Castaway) watch(stream *watch.Stream, request *pb.WatchRequest) {
	switch r := request.RequestUnion.(type) {
	case *pb.WatchRequest_CreateRequest:
		stream.Create(api.WatchFromWire(r.CreateRequest))
	case *pb.WatchRequest_CancelRequest:
		stream.Cancel(watch.ID(r.CancelRequest.WatchId))
	case *pb.WatchRequest_ProgressRequest:
		stream.RequestProgress()
	}
}

// drainStreams moves the pending responses of all watch streams to o.Deliveries.
func (c *Castaway) drainStreams(o *Outcome) {
	for number := range c.streams {
		stream := c.stream(number)
		for response, ok := stream.Next(); ok; response, ok = stream.Next() {
			o.deliver(number, api.WatchToWire(response))
		}
	}
	o.sort()
}

// Check saves and restores a snapshot of the state machine, and returns an error if any retained revision differs.
func (c *Castaway) Check() error {
	var snapshot bytes.Buffer
	if err := c.machine.Save(&snapshot); err != nil {
		return err
	}
	restored := machine.New(c.config)
	if err := restored.Restore(&snapshot); err != nil {
		return fmt.Errorf("a snapshot can't be restored: %w", err)
	}

	for r := max(1, c.machine.Store().Compacted()); r <= c.machine.Store().Revision(); r++ {
		want, wantErr := c.machine.Store().HashAt(r)
		got, gotErr := restored.Store().HashAt(r)
		if err := errors.Join(wantErr, gotErr); got != want || err != nil {
			return fmt.Errorf("at revision %d what a snapshot restores differs: %w", r, err)
		}
	}
	if restored.Hash() != c.machine.Hash() {
		return fmt.Errorf("what a snapshot restores differs")
	}
	return nil
}
