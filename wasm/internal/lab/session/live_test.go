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
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// testAddr is the net.Addr of a client's connection.
type testAddr string

func (testAddr) Network() string  { return "test" }
func (c testAddr) String() string { return string(c) }

// mirror is a session that follows a cluster.
type mirror struct {
	*lab
	cluster *simserver.Cluster
	until   unit.Time
	writers sync.WaitGroup
}

// sync sends the session the next part of the cluster's run, and checks that the two runs match.
func (f *mirror) sync(seekToEnd bool) protocol.Frame {
	f.Helper()
	c := protocol.Command{Kind: protocol.CmdExtend, Finishes: seekToEnd}
	if f.until < 0 {
		c.Kind = protocol.CmdFollow
	}

	synctest.Wait() // the cluster stands still from here on
	u, err := f.cluster.ScenarioSince(f.until)
	if err != nil {
		f.Fatal(err)
	}

	c.Text = u.Scenario
	f.until = u.Until
	c.Hash = fmt.Sprintf("%016x", u.Hash)
	f.must(c)
	if f.End != int64(f.until) {
		f.Errorf("the session's run ends at %d, and the cluster's at %d", f.End, f.until)
	}
	return f.Frame
}

func (f *mirror) inject(action string) {
	a, err := scenario.ParseAction(action, 3)
	if err == nil {
		err = f.cluster.Do(a)
	}
	if err != nil {
		f.Error(err)
	}
}

// putLoop writes again and again, until the context ends.
func (f *mirror) putLoop(ctx context.Context, client string) {
	ctx = peer.NewContext(ctx, &peer.Peer{Addr: testAddr(client)})
	for n := 0; ctx.Err() == nil; n++ {
		_, _ = f.cluster.Member(raft.ID(1+n%3)).Do(ctx, kv.PutRequest{Key: client, Value: fmt.Sprint(n)}) // it may fail
		time.Sleep(7 * time.Millisecond)
	}
}

// A session that receives a cluster's inputs reproduces its run, wherever the playhead is meanwhile.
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

		f := &mirror{lab: newLab(t), cluster: simserver.Start(world, nil), until: -1}
		defer f.cluster.Close()
		defer f.writers.Wait()
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		f.writers.Go(func() { f.putLoop(ctx, "c1") })
		time.Sleep(time.Second)
		f.sync(true)
		f.writers.Go(func() { f.putLoop(ctx, "c2") }) // a client that was not in the first part
		time.Sleep(time.Second)
		f.inject("isolate leader")
		f.sync(true)
		f.goTo(5e8)
		past := f.Frame
		for range 20 {
			time.Sleep(100 * time.Millisecond)
			if now := f.sync(false); now.Time != past.Time || now.Hash != past.Hash {
				t.Fatalf("the playhead moved from %d to %d", past.Time, now.Time)
			}
		}

		f.inject("heal")
		f.inject("members add S4")
		time.Sleep(time.Second)
		f.sync(false)
		f.inject("crash leader")
		f.writers.Go(func() { f.putLoop(ctx, "c3") })
		time.Sleep(300 * time.Millisecond)
		if now := f.sync(true); now.Time != int64(f.until) || len(now.Story) != 4 {
			t.Errorf("the playhead is at %d of %d, and the story is\n%s", now.Time, f.until, f.transcript())
		}
		f.checkDetach(t)
	})
}

// checkDetach checks that detaching yields an editable run that matches its scenario text.
func (f *mirror) checkDetach(t *testing.T) {
	if f.try(commandOf("heal")).Problem == nil {
		t.Error("a live run was changed")
	}
	f.goTo(f.Time + second)
	if f.Time != int64(f.until) {
		t.Errorf("the playhead is ahead of the cluster: %d after %d", f.Time, f.until)
	}

	hash := f.Hash
	f.do(protocol.CmdDetach, "")
	if f.Hash != hash {
		t.Errorf("the scenario text produces a different run")
	}
	f.goTo(second)
	f.make("crash S1", "Ann type put a 1")
	f.checkRestores()
}

// A run that diverges from the cluster's is reported.
func TestFollowReportsDifference(t *testing.T) {
	f := New(nil).Do(protocol.Command{Kind: protocol.CmdFollow, Text: "castaway 1\nrun 1s\n", Hash: "0123456789abcdef", Finishes: true})
	if f.Result.Problem == nil {
		t.Error("the hashes differ, but no problem is reported")
	}
}
