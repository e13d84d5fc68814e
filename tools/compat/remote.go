package compat

import (
	"context"
	"fmt"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
)

// Remote executes test programs through etcd's gRPC API. The server must run in the same synctest bubble.
type Remote struct {
	ctx         context.Context
	cancel      context.CancelFunc
	kv          pb.KVClient
	lease       pb.LeaseClient
	watch       pb.WatchClient
	maintenance pb.MaintenanceClient
	keepAlive   pb.Lease_LeaseKeepAliveClient
	streams     map[int]*watchStream
}

// watchStream is a gRPC watch stream whose responses a goroutine buffers in a channel.
type watchStream struct {
	pb.Watch_WatchClient
	received chan *pb.WatchResponse
}

// NewRemote returns a Remote that uses conn but does not own it.
func NewRemote(conn grpc.ClientConnInterface) *Remote {
	ctx, cancel := context.WithCancel(context.Background())
	return &Remote{
		ctx:         ctx,
		cancel:      cancel,
		kv:          pb.NewKVClient(conn),
		lease:       pb.NewLeaseClient(conn),
		watch:       pb.NewWatchClient(conn),
		maintenance: pb.NewMaintenanceClient(conn),
		streams:     map[int]*watchStream{},
	}
}

// Close cancels the watch and keep-alive streams. It does not close the connection.
func (r *Remote) Close() { r.cancel() }

// Do executes a step and returns its outcome, including the watch responses that arrive before the next step.
func (r *Remote) Do(step Step) (Outcome, error) {
	var o Outcome
	var err error
	switch request := step.Request.(type) {
	case *durationpb.Duration:
		time.Sleep(request.AsDuration())
	case *pb.WatchRequest:
		err = r.doWatch(step.Stream, request)
	default:
		var response proto.Message
		response, err = r.call(request)
		if s, ok := status.FromError(err); err != nil && ok {
			o.Response, err = errorLine(s.Code(), s.Message()), nil
		} else if err == nil {
			o.Response = formatProto(canonical(response))
		}
	}
	if err != nil {
		return o, fmt.Errorf("%s: %w", step, err)
	}
	time.Sleep(stepInterval)
	synctest.Wait()
	for n, stream := range r.streams {
		for len(stream.received) > 0 {
			o.deliver(n, <-stream.received)
		}
	}
	o.sort()
	return o, nil
}

// call sends request with the RPC that matches its type, and returns the response.
func (r *Remote) call(request proto.Message) (proto.Message, error) {
	switch request := request.(type) {
	case *pb.RangeRequest:
		return r.kv.Range(r.ctx, request)
	case *pb.PutRequest:
		return r.kv.Put(r.ctx, request)
	case *pb.DeleteRangeRequest:
		return r.kv.DeleteRange(r.ctx, request)
	case *pb.TxnRequest:
		return r.kv.Txn(r.ctx, request)
	case *pb.CompactionRequest:
		return r.kv.Compact(r.ctx, request)
	case *pb.LeaseGrantRequest:
		return r.lease.LeaseGrant(r.ctx, request)
	case *pb.LeaseRevokeRequest:
		return r.lease.LeaseRevoke(r.ctx, request)
	case *pb.LeaseKeepAliveRequest:
		return r.renew(request)
	case *pb.LeaseTimeToLiveRequest:
		return r.lease.LeaseTimeToLive(r.ctx, request)
	case *pb.LeaseLeasesRequest:
		return r.lease.LeaseLeases(r.ctx, request)
	case *pb.AlarmRequest:
		return r.maintenance.Alarm(r.ctx, request)
	default:
		panic(fmt.Sprintf("compat: unknown request %T", request))
	}
}

// renew sends request on the lease keep-alive stream, opening it on first use, and waits for the response.
func (r *Remote) renew(request *pb.LeaseKeepAliveRequest) (proto.Message, error) {
	if r.keepAlive == nil {
		stream, err := r.lease.LeaseKeepAlive(r.ctx)
		if err != nil {
			return nil, err
		}
		r.keepAlive = stream
	}
	if err := r.keepAlive.Send(request); err != nil {
		return nil, err
	}
	return r.keepAlive.Recv()
}

// doWatch sends request on the watch stream with the given Step.Stream number.
func (r *Remote) doWatch(number int, request *pb.WatchRequest) error {
	stream, err := r.stream(number)
	if err != nil {
		return err
	}
	return stream.Send(request)
}

// stream returns the watch stream for the given Step.Stream number, opening it on first use.
func (r *Remote) stream(number int) (*watchStream, error) {
	stream, ok := r.streams[number]
	if ok {
		return stream, nil
	}
	stream, err := r.openStream()
	if err == nil {
		r.streams[number] = stream
	}
	return stream, err
}

// openStream opens a gRPC watch stream, and starts a goroutine that buffers its responses.
func (r *Remote) openStream() (*watchStream, error) {
	client, err := r.watch.Watch(r.ctx)
	if err != nil {
		return nil, err
	}
	stream := &watchStream{client, make(chan *pb.WatchResponse, 1024)}
	go func() {
		for {
			response, err := client.Recv()
			if err != nil {
				return // expected after Close; any other error shows up as a missing watch response
			}
			stream.received <- response
		}
	}()
	return stream, nil
}
