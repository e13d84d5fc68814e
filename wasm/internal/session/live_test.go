// The server, which these tests need, does not compile for the browser.
//go:build !js

package session

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/peer"

	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// connection is the name of a client's connection.
type connection string

func (connection) Network() string  { return "test" }
func (c connection) String() string { return string(c) }

// follower is a session that follows a cluster.
type follower struct {
	*testing.T
	*Session
	cluster *simserver.Cluster
	until   unit.Time
	writers sync.WaitGroup
}

// hear sends the session the next part of the run, and compares the two.
func (f *follower) hear(present bool) protocol.Frame {
	f.Helper()
	c := protocol.Command{Kind: protocol.CmdExtend, SeekToEnd: present}
	if f.until < 0 {
		c.Kind = protocol.CmdFollow
	}
	var count int64
	f.cluster.Look(func(w *raftsim.World) {
		var err error
		if c.Text, err = simserver.Part(w, f.until, ""); err != nil {
			f.Fatal(err)
		}
		f.until, c.Hash, count = w.Now(), hashOf(w), w.Count()
	})
	frame := must(f, f.Session, c)
	for frame.Seeking {
		frame = must(f, f.Session, protocol.Command{Kind: protocol.CmdExtend, SeekToEnd: present})
	}
	if frame.Head != int64(f.until) || f.timeline.NumEvents() != count {
		f.Errorf("the page's run has %d events up to %d, the cluster's %d up to %d", f.timeline.NumEvents(), frame.Head, count, f.until)
	}
	return frame
}

func (f *follower) do(action string) {
	a, err := scenario.ParseAction(action, 3)
	if err == nil {
		err = f.cluster.Do(a)
	}
	if err != nil {
		f.Error(err)
	}
}

// put writes again and again, until the context ends.
func (f *follower) put(ctx context.Context, client string) {
	ctx = peer.NewContext(ctx, &peer.Peer{Addr: connection(client)})
	for n := 0; ctx.Err() == nil; n++ {
		_, _ = f.cluster.Member(raft.ID(1+n%3)).Do(ctx, kv.PutRequest{Key: client, Value: fmt.Sprint(n)}) // it may fail
		time.Sleep(7 * time.Millisecond)
	}
}

// A session that gets what was done to a cluster makes the same run, whatever the person looks at meanwhile.
func TestFollow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		first, err := scenario.Parse("castaway 1\nseed 7\nrun 1s\n")
		if err != nil {
			t.Fatal(err)
		}
		world, err := raftsim.New(first.Config())
		if err != nil {
			t.Fatal(err)
		}
		f := &follower{T: t, Session: New(), cluster: simserver.Start(world, nil), until: -1}
		defer f.cluster.Close()
		defer f.writers.Wait()
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		f.writers.Go(func() { f.put(ctx, "c1") })
		time.Sleep(time.Second)
		f.hear(true)
		f.writers.Go(func() { f.put(ctx, "c2") }) // a client that nobody knew at the beginning
		time.Sleep(time.Second)
		f.do("cut leader")
		f.hear(true)
		past := must(t, f.Session, protocol.Command{Kind: protocol.CmdSeek, Time: 5e8})
		for range 20 {
			time.Sleep(100 * time.Millisecond)
			if now := f.hear(false); now.Time != past.Time || now.Hash != past.Hash {
				t.Fatalf("the playhead moved from %d to %d", past.Time, now.Time)
			}
		}
		f.do("heal")
		f.do("members add S4")
		time.Sleep(time.Second)
		f.hear(false)
		f.do("crash leader")
		f.writers.Go(func() { f.put(ctx, "c3") })
		time.Sleep(300 * time.Millisecond)
		if now := f.hear(true); now.Time != int64(f.until) || now.ClientCount != 4 {
			t.Errorf("the playhead is at %d of %d, and there are %d clients", now.Time, f.until, now.ClientCount)
		}
		f.keep(t)
	})
}

// keep makes an ordinary run, which can be changed and is the same as that of its text.
func (f *follower) keep(t *testing.T) {
	if now := f.Do(protocol.Command{Kind: protocol.CmdAct, Text: "heal"}); now.Problem == nil {
		t.Error("a live run was changed")
	}
	if now := must(t, f.Session, protocol.Command{Kind: protocol.CmdAdvance, Time: 1e9}); now.Time != int64(f.until) {
		t.Errorf("the page knows the future: %d after %d", now.Time, f.until)
	}
	kept := must(t, f.Session, protocol.Command{Kind: protocol.CmdDetach})
	_, again := opened(t, kept.Scenario)
	for again.Time < int64(f.until) {
		again = must(t, f.Session, protocol.Command{Kind: protocol.CmdSeek, Time: int64(f.until)})
	}
	if again.Hash != kept.Hash {
		t.Errorf("the text of the run makes another one")
	}
	must(t, f.Session, protocol.Command{Kind: protocol.CmdSeek, Time: 1e9})
	if now := must(t, f.Session, protocol.Command{Kind: protocol.CmdAct, Text: "crash S1"}); len(now.Branches) != 2 {
		t.Errorf("an action in the past made %d branches of 1", len(now.Branches))
	}
}

// A run that parts from the cluster's is reported.
func TestFollowReportsDifference(t *testing.T) {
	f := New().Do(protocol.Command{Kind: protocol.CmdFollow, Text: "castaway 1\nrun 1s\n", Hash: "0123456789abcdef", SeekToEnd: true})
	if f.Problem == nil {
		t.Error("the hashes differ, but nobody says so")
	}
}
