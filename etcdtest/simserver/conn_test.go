package simserver

import (
	"errors"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"

	"github.com/castaway-kv/castaway/raft"
)

// connect returns both ends of a new in-process connection.
func (c testCluster) connect(member raft.ID, client string) (clientEnd, serverEnd net.Conn) {
	c.t.Helper()
	must(c.t, c.Join(client))
	accepted := make(chan net.Conn, 1)
	go func() {
		conn, _ := c.Member(member).Listener().Accept() // fails only if Dial does
		accepted <- conn
	}()
	clientEnd, err := c.Member(member).Dial(c.t.Context(), client)
	must(c.t, err)
	return clientEnd, <-accepted
}

// transmit sends one byte through a connection.
func transmit(from, to net.Conn) error {
	if _, err := from.Write([]byte{1}); err != nil {
		return err
	}
	_, err := to.Read(make([]byte, 1))
	return err
}

func TestFaultsSeverOnlyTheirConnections(t *testing.T) {
	for _, fault := range []string{"crash S2", "kill S2", "disconnect c1"} {
		inBubble(t, func(t *testing.T, c testCluster) {
			client, member := c.connect(2, "c1")
			otherClient, otherMember := c.connect(3, "c2")
			must(t, transmit(client, member))
			c.execute(fault)
			if transmit(client, member) == nil {
				t.Errorf("%s: the connection still works", fault)
			}
			must(t, transmit(otherClient, otherMember))
		})
	}
}

func TestDialFailsWhileMemberIsDown(t *testing.T) {
	inBubble(t, func(t *testing.T, c testCluster) {
		c.execute("crash S2")
		if _, err := c.Member(2).Dial(t.Context(), "c1"); !errors.Is(err, errRefused) {
			t.Errorf("error = %v, want %v", err, errRefused)
		}
		c.execute("restart")
		time.Sleep(time.Second)
		must(t, transmit(c.connect(2, "c1")))
	})
}

func TestPauseDelaysData(t *testing.T) {
	for _, fault := range []string{"pause S2", "pause client c1 3s"} {
		inBubble(t, func(t *testing.T, c testCluster) {
			client, member := c.connect(2, "c1")
			c.execute(fault)
			done := make(chan error, 2)
			go func() { done <- transmit(client, member) }()
			go func() { done <- transmit(member, client) }()
			time.Sleep(2 * time.Second)
			if len(done) > 0 {
				t.Errorf("%s: data passed during the pause", fault)
			}
			c.execute("resume")
			must(t, errors.Join(<-done, <-done))
		})
	}
}

func TestPortAdvertisesItsURL(t *testing.T) {
	c := startCluster(t)
	port, err := c.Member(2).Open(t.Context(), "127.0.0.1:0", func() string { return "c1" })
	must(t, err)
	defer port.Close()
	defer c.Close()
	url := port.URL + "/v3/cluster/member/list"
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url, strings.NewReader("{}"))
	must(t, err)
	response, err := http.DefaultClient.Do(request)
	must(t, err)
	body, err := io.ReadAll(response.Body)
	must(t, errors.Join(err, response.Body.Close()))
	if !strings.Contains(string(body), port.URL) || !strings.Contains(string(body), `"S3"`) {
		t.Errorf("want all members and %s in %s", port.URL, body)
	}
}

// keepAliveSource is a stream that receives a keep-alive request for each ID in a channel.
type keepAliveSource struct {
	grpc.ServerStream
	ids chan int64
}

func (s keepAliveSource) RecvMsg(m any) error {
	id, ok := <-s.ids
	if !ok {
		return io.EOF
	}
	m.(*pb.LeaseKeepAliveRequest).ID = id
	return nil
}

func TestOrderKeepAlivesSortsEachInstant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := keepAliveSource{ids: make(chan int64)}
		go func() {
			defer close(source.ids)
			for _, batch := range [][]int64{{9, 7, 8}, {2, 1}} {
				for _, id := range batch {
					source.ids <- id
				}
				time.Sleep(time.Second)
			}
		}()
		var got []int64
		info := &grpc.StreamServerInfo{FullMethod: "/etcdserverpb.Lease/LeaseKeepAlive"}
		err := OrderKeepAlives(nil, source, info, func(_ any, stream grpc.ServerStream) error {
			for {
				var r pb.LeaseKeepAliveRequest
				if err := stream.RecvMsg(&r); err != nil {
					return err
				}
				got = append(got, r.ID)
			}
		})
		if want := []int64{7, 8, 9, 1, 2}; !errors.Is(err, io.EOF) || !slices.Equal(got, want) {
			t.Errorf("received %v and then %v, want %v and EOF", got, err, want)
		}
	})
}
