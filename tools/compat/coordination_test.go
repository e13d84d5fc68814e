package compat

import (
	"bufio"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	electionpb "go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	lockpb "go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	spb "google.golang.org/genproto/googleapis/rpc/status"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
)

// coordinationClient calls the Lock and Election services, and keeps a transcript of the results.
type coordinationClient struct {
	t   *testing.T
	ctx context.Context
	// conn controls and inspects the store. If web is not nil, the services are called through the gateway.
	conn       *grpc.ClientConn
	web        *http.Client
	transcript []string
}

// coordinationMethods has the service and the response type of each method.
var coordinationMethods = map[string]struct {
	service  string
	response proto.Message
}{
	"Lock": {"Lock", &lockpb.LockResponse{}}, "Unlock": {"Lock", &lockpb.UnlockResponse{}},
	"Campaign": {"Election", &electionpb.CampaignResponse{}}, "Proclaim": {"Election", &electionpb.ProclaimResponse{}},
	"Leader": {"Election", &electionpb.LeaderResponse{}}, "Observe": {"Election", &electionpb.LeaderResponse{}},
	"Resign": {"Election", &electionpb.ResignResponse{}},
}

// start sends a request. Each call of the returned function waits for a response, and adds it to the transcript.
func (c *coordinationClient) start(ctx context.Context, method string, request proto.Message) func() {
	m := coordinationMethods[method]
	open := c.openGRPC
	if c.web != nil {
		open = c.openHTTP
	}
	receive := open(ctx, m.service, method, request)
	return func() {
		response := proto.Clone(m.response)
		c.note(method+" "+normalizeJSON(protojson.Format(request)), response, receive(response))
	}
}

func (c *coordinationClient) call(method string, request proto.Message) {
	c.start(c.ctx, method, request)()
}

func (c *coordinationClient) note(what string, response proto.Message, err error) {
	result := normalizeJSON(protojson.Format(response))
	if err != nil {
		result = err.Error()
	}
	c.transcript = append(c.transcript, what+": "+result)
}

func (c *coordinationClient) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *coordinationClient) openGRPC(
	ctx context.Context, service, method string, request proto.Message,
) func(any) error {
	name := fmt.Sprintf("/v3%spb.%s/%s", strings.ToLower(service), service, method)
	stream, err := c.conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: method == "Observe"}, name)
	c.check(err)
	c.check(stream.SendMsg(request))
	return stream.RecvMsg
}

func (c *coordinationClient) openHTTP(
	ctx context.Context, service, method string, request proto.Message,
) func(any) error {
	url := strings.ToLower("http://localhost/v3/" + service + "/" + method)
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(protojson.Format(request)))
	c.check(err)
	var resp *http.Response
	var lines *bufio.Scanner
	answered := make(chan struct{})
	go func() {
		defer close(answered)
		if resp, err = c.web.Do(r); err == nil { // the body is closed when ctx ends
			lines = bufio.NewScanner(resp.Body)
		}
	}()
	return func(response any) error {
		<-answered
		if err != nil {
			return err
		}

		lines.Scan()
		line := lines.Text()
		if resp.StatusCode != http.StatusOK {
			var s spb.Status
			c.check(protojson.Unmarshal([]byte(line), &s))
			return fmt.Errorf("%s: %w", resp.Status, status.ErrorProto(&s))
		}
		if result, isStream := strings.CutPrefix(line, `{"result":`); isStream {
			line = strings.TrimSuffix(result, "}")
		}
		return protojson.Unmarshal([]byte(line), response.(proto.Message))
	}
}

// await waits until the store has reached a revision.
func (c *coordinationClient) await(revision int64) {
	ctx, cancel := context.WithCancel(c.ctx)
	defer cancel()
	w, err := pb.NewWatchClient(c.conn).Watch(ctx)
	c.check(err)
	c.check(w.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{
		CreateRequest: &pb.WatchCreateRequest{Key: []byte{0}, RangeEnd: []byte{0}, StartRevision: revision},
	}}))
	for events := 0; events == 0; {
		r, err := w.Recv()
		c.check(err)
		events = len(r.Events)
	}
}

// dump adds the keys to the transcript, and returns the revision.
func (c *coordinationClient) dump() int64 {
	r, err := pb.NewKVClient(c.conn).Range(c.ctx, &pb.RangeRequest{Key: []byte{0}, RangeEnd: []byte{0}})
	c.check(err)
	c.note("keys", r, nil)
	return r.Header.Revision
}

// enqueue starts a call that blocks, and returns once the caller is in the queue.
func (c *coordinationClient) enqueue(ctx context.Context, method string, request proto.Message) func() {
	before := c.dump()
	finish := c.start(ctx, method, request)
	c.await(before + 1)
	return finish
}

// enqueueAndCancel starts a call that blocks, cancels it, and returns once the caller has left the queue.
func (c *coordinationClient) enqueueAndCancel(method string, request proto.Message, next func()) {
	ctx, cancel := context.WithCancel(c.ctx)
	c.enqueue(ctx, method, request)
	next() // a later write: etcd leaves the key behind if the call is canceled before it has seen its own write
	before := c.dump()
	cancel()
	c.await(before + 1)
}

func (c *coordinationClient) grant(leases ...int64) {
	for _, id := range leases {
		_, err := pb.NewLeaseClient(c.conn).LeaseGrant(c.ctx, &pb.LeaseGrantRequest{ID: id, TTL: 100_000})
		c.check(err)
	}
}

func (c *coordinationClient) revoke(lease int64) {
	_, err := pb.NewLeaseClient(c.conn).LeaseRevoke(c.ctx, &pb.LeaseRevokeRequest{ID: lease})
	c.check(err)
}

func (c *coordinationClient) useLocks() {
	lock := func(lease int64) proto.Message { return &lockpb.LockRequest{Name: []byte("l"), Lease: lease} }
	c.grant(1, 2, 3, 4)
	c.call("Lock", lock(99)) // no such lease
	c.call("Lock", lock(1))
	c.call("Lock", lock(1)) // already held
	c.call("Lock", &lockpb.LockRequest{Lease: 1})
	c.enqueueAndCancel("Lock", lock(2), func() { c.grant(5) })
	expired, next := c.enqueue(c.ctx, "Lock", lock(3)), c.enqueue(c.ctx, "Lock", lock(4))
	c.revoke(3)
	c.call("Unlock", &lockpb.UnlockRequest{Key: []byte("l/1")})
	expired()
	next()
	c.call("Unlock", &lockpb.UnlockRequest{Key: []byte("l/1")}) // no longer held
	c.call("Unlock", &lockpb.UnlockRequest{})
	c.dump()
}

func (c *coordinationClient) useElections() {
	name := []byte("e")
	election := &electionpb.LeaderRequest{Name: name}
	campaign := func(lease int64, value string) proto.Message {
		return &electionpb.CampaignRequest{Name: name, Lease: lease, Value: []byte(value)}
	}

	// nextKey returns the key that a lease gets if it campaigns next.
	nextKey := func(lease int64) *electionpb.LeaderKey {
		return &electionpb.LeaderKey{Name: name, Key: fmt.Appendf(nil, "e/%x", lease), Rev: c.dump() + 1, Lease: lease}
	}

	proclaim := func(key *electionpb.LeaderKey, value string) {
		c.call("Proclaim", &electionpb.ProclaimRequest{Leader: key, Value: []byte(value)})
	}
	c.grant(11, 12, 13, 14)
	c.call("Leader", election)
	c.call("Campaign", campaign(99, "no such lease"))
	observe := c.start(c.ctx, "Observe", election)
	first := nextKey(11)
	c.call("Campaign", campaign(11, "first"))
	observe()
	c.call("Campaign", campaign(11, "first")) // changes nothing
	c.call("Campaign", campaign(11, "again"))
	observe()
	proclaim(first, "proclaimed")
	observe()
	proclaim(nil, "no key")
	proclaim(&electionpb.LeaderKey{Lease: 11}, "empty key")
	proclaim(&electionpb.LeaderKey{Key: first.Key, Rev: first.Rev + 1, Lease: 11}, "wrong revision")
	proclaim(&electionpb.LeaderKey{Key: first.Key, Rev: first.Rev, Lease: 99}, "no such lease")

	c.enqueueAndCancel("Campaign", campaign(12, "canceled"), func() { c.grant(15) })
	expired := c.enqueue(c.ctx, "Campaign", campaign(13, "expired"))
	second := nextKey(14)
	elected := c.enqueue(c.ctx, "Campaign", campaign(14, "second"))
	proclaim(second, "not elected yet")
	c.revoke(13)
	c.call("Leader", election)
	c.start(c.ctx, "Observe", election)() // a late observer
	c.call("Resign", &electionpb.ResignRequest{Leader: first})
	expired()
	elected()
	observe()
	c.call("Resign", &electionpb.ResignRequest{Leader: first}) // again
	c.call("Resign", &electionpb.ResignRequest{})
	proclaim(first, "resigned")
	proclaim(&electionpb.LeaderKey{Key: second.Key, Rev: second.Rev}, "with a new lease")
	observe()
	c.call("Resign", &electionpb.ResignRequest{Leader: second})
	c.call("Leader", election)
	c.call("Campaign", campaign(12, "after a vacancy"))
	observe()
	c.revoke(12)
	c.call("Leader", election)
	c.dump()
}

// The Lock and Election services give the same responses as etcd's, and leave the same keys.
func TestLocksAndElections(t *testing.T) {
	for _, protocol := range []string{"gRPC", "gateway"} {
		t.Run(protocol, func(t *testing.T) {
			t.Parallel()
			var transcripts [2][]string
			for i, p := range []process{startRealEtcd(t), startCastaway(t)} {
				conn, err := grpc.NewClient(p.endpoint(), grpc.WithTransportCredentials(insecure.NewCredentials()))
				if err != nil {
					t.Fatal(err)
				}
				defer conn.Close() //nolint:errcheck // the test is over
				c := &coordinationClient{t: t, ctx: beforeTimeout(t), conn: conn}
				if protocol == "gateway" {
					c.web = httpClient(p.plain)
				}
				c.useLocks()
				c.useElections()
				transcripts[i] = c.transcript
			}

			for i, want := range transcripts[0] {
				if got := transcripts[1][i]; got != want {
					t.Errorf("etcd says\n%s\nand castaway\n%s", want, got)
				}
			}
			if !slices.ContainsFunc(transcripts[0], func(s string) bool { return strings.Contains(s, "is expired") }) {
				t.Errorf("no session has expired in\n%s", strings.Join(transcripts[0], "\n"))
			}
		})
	}
}
