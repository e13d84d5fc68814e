package apiv2

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/backend"
)

// tools/compat compares this package with etcd. These tests cover the rest: time, restarts, races and interaction
// with v3.

type client struct {
	t *testing.T
	*Handler
	stop func()
}

func start(t *testing.T, c server.Config) client {
	t.Helper()
	c.ElectionTimeout, c.NoDeadlines = time.Second/2, true
	n, err := server.Open(c)
	if err != nil {
		t.Fatal(err)
	}

	h := New(backend.Of(n), "test", nil, nil)
	ctx, cancel := context.WithCancel(t.Context())
	go h.Run(ctx)
	stop := sync.OnceFunc(func() {
		cancel()
		_ = n.Close()
	})
	t.Cleanup(stop)
	return client{t, h, stop}
}

// inVirtualTime runs a test with a new server.
func inVirtualTime(t *testing.T, test func(c client)) {
	synctest.Test(t, func(t *testing.T) { test(start(t, server.Config{})) })
}

// send sends a request such as "PUT /a?value=1", and returns a line for each event or error. It gives up after an hour.
func (c client) send(request string) string {
	ctx, cancel := context.WithTimeout(c.t.Context(), time.Hour)
	defer cancel()
	method, target, _ := strings.Cut(request, " ")
	w := httptest.NewRecorder()
	c.ServeHTTP(w, httptest.NewRequestWithContext(ctx, method, keysPath+target, nil))
	var lines []string
	for in := json.NewDecoder(w.Body); in.More(); {
		var resp struct {
			event
			apiError
		}
		switch err := in.Decode(&resp); {
		case err != nil:
			return err.Error()
		case resp.Number != 0:
			lines = append(lines, fmt.Sprint(resp.Number, " ", resp.Cause))
		default:
			lines = append(lines, fmt.Sprint(resp.Action, " ", resp.Node))
		}
	}
	return strings.Join(lines, "\n")
}

// String returns, for example, "/d@2[/d/a=1@3(5s)]".
func (n *node) String() string {
	text := n.Key
	if n.Value != nil {
		text += "=" + *n.Value
	}
	text += fmt.Sprint("@", n.Modified)
	if n.TTL != 0 {
		text += fmt.Sprintf("(%ds)", n.TTL)
	}
	if n.Dir {
		text += fmt.Sprint(n.Nodes)
	}
	return text
}

func (c client) expect(request, want string) {
	c.t.Helper()
	if got := c.send(request); got != want {
		c.t.Errorf("%.100s\ngot  %.300s\nwant %s", request, got, want)
	}
}

func (c client) v3(r kv.Request) kv.Response {
	c.t.Helper()
	resp, err := c.backend.Do(c.t.Context(), r)
	if err != nil {
		c.t.Fatal(err)
	}
	return resp
}

func (c client) leases() []kv.LeaseID {
	return c.v3(kv.LeaseListRequest{}).(kv.LeaseListResponse).Leases
}

func TestTimeToLive(t *testing.T) {
	inVirtualTime(t, func(c client) {
		began := time.Now()
		c.expect("PUT /a?value=1&ttl=10", "set /a=1@2(10s)")
		time.Sleep(3500 * time.Millisecond)
		c.expect("GET /a", "get /a=1@2(7s)")
		c.expect("PUT /a?refresh=true&ttl=20", "set /a=1@3(20s)")
		c.expect("PUT /a?prevExist=false&ttl=20", "105 /a")
		if len(c.leases()) != 1 {
			t.Errorf("one key has the leases %v", c.leases())
		}
		c.expect("GET /a?wait=true&waitIndex=3", "expire /a@4")

		synctest.Wait()
		if time.Since(began) != 23500*time.Millisecond || c.stats[statExpirations].Load() != 1 {
			t.Errorf("%d expiries after %v", c.stats[statExpirations].Load(), time.Since(began))
		}
		c.expect("PUT /a?ttl=18446744073709551615", "set /a=@5(9000000000s)")
	})
}

func TestDirectoryExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		config := server.Config{Dir: t.TempDir()}
		c := start(t, config)
		c.expect("PUT /d?dir=true&ttl=5", "set /d@2(5s)[]")
		c.expect("PUT /d/e/long?ttl=1000", "set /d/e/long=@3(1000s)")
		c.expect("PUT /d?prevExist=true&ttl=20", "update /d@4(20s)[]")
		c.expect("PUT /stays?dir=true&ttl=5", "set /stays@5(5s)[]")
		c.expect("PUT /stays?prevExist=true", "update /stays@6[]")

		time.Sleep(10 * time.Second)
		c.stop()
		c = start(t, config)
		c.expect("GET /", "get @0[/d@4(10s)[] /stays@6[]]")
		c.expect("GET /d/e/long?wait=true&waitIndex=2&stream=true", "set /d/e/long=@3(1000s)\nexpire /d@7[]")
		c.expect("GET /?recursive=true", "get @0[/stays@6[]]")
	})
}

// Otherwise a user who may write only a directory's own key could have all keys in it deleted.
func TestNoDirectoryExpiresUnderAuthentication(t *testing.T) {
	inVirtualTime(t, func(c client) {
		ctx := server.WithFullAccess(c.t.Context())
		c.expect("PUT /d?dir=true&ttl=5", "set /d@2(5s)[]")
		c.v3(kv.AuthRequest{Action: kv.UserAdd, User: "root", NoPassword: true})
		c.v3(kv.AuthRequest{Action: kv.UserGrantRole, User: "root", Role: "root"})
		c.v3(kv.AuthRequest{Action: kv.AuthEnable})
		time.Sleep(time.Minute)
		if resp, err := c.backend.Do(ctx, kv.AuthRequest{Action: kv.AuthDisable}); err != nil || resp.At() != 2 {
			c.t.Fatalf("got %+v, %v; want revision 2", resp, err)
		}
		c.expect("GET /d?wait=true&waitIndex=3", "expire /d@3[]")
	})
}

func TestKeysOfV3(t *testing.T) {
	inVirtualTime(t, func(c client) {
		var txn kv.TxnRequest
		for _, key := range []string{"/", "//", "/a", "/a/b/c", "/a-", "/a//x", "/a/../y", "/a/_z", "plain"} {
			txn.Success = append(txn.Success, kv.PutRequest{Key: key, Value: "3"})
		}

		c.v3(txn)
		c.expect("GET /?recursive=true", "get @0[/a@2[/a/b@2[/a/b/c=3@2]] /a-=3@2]")
		c.expect("PUT /a/b/c?value=2&prevIndex=2", "compareAndSwap /a/b/c=2@3")
		c.expect("DELETE /a/b?dir=true", "108 /a/b")
		c.expect("DELETE /a/b?recursive=true", "delete /a/b@4[]")

		c.v3(kv.DeleteRangeRequest{Key: "/a-"})
		c.expect("GET /a/b?wait=true&waitIndex=1", "delete /a/b@4[]")
		c.expect("GET /?wait=true&waitIndex=1&recursive=true&stream=true",
			"set /a=3@2\nset /a/b/c=3@2\nset /a-=3@2\ncompareAndSwap /a/b/c=2@3\ndelete /a/b@4[]\ndelete /a-@5")
	})
}

// The leases of deleted keys are revoked, unless v3 uses them.
func TestLeasesOfDeletedKeys(t *testing.T) {
	inVirtualTime(t, func(c client) {
		c.send("PUT /a?ttl=100")
		c.v3(kv.PutRequest{Key: "shares", Lease: c.leases()[0]})
		c.v3(kv.LeaseGrantRequest{ID: 7, TTL: 100})
		c.v3(kv.PutRequest{Key: "/b", Lease: 7})
		c.expect("DELETE /a", "delete /a@5")
		c.expect("DELETE /b", "delete /b@6")

		for range 100 {
			c.send("POST /d?ttl=100")
		}
		c.expect("DELETE /d?recursive=true", "delete /d@107[]")
		if len(c.leases()) != 2 {
			t.Errorf("%v are left, want two", c.leases())
		}
	})
}

func TestWatch(t *testing.T) {
	inVirtualTime(t, func(c client) {
		var watching sync.WaitGroup
		watching.Go(func() { c.expect("GET /d?wait=true&recursive=true", "set /d/a=@4") })
		watching.Go(func() { c.expect("GET /d/_h?wait=true&recursive=true", "set /d/_h/a=@3") })
		watching.Go(func() { c.expect("GET /d/a?wait=true&waitIndex=5", "set /d/a=@5") })
		watching.Go(func() { c.expect("GET /d?wait=true", "") })
		synctest.Wait()
		waiting := c.stats[statWatchers].Load()
		for _, key := range []string{"/d-", "/d/_h/a", "/d/a", "/d/a"} {
			c.send("PUT " + key)
		}

		watching.Wait()
		if waiting != 4 || c.stats[statWatchers].Load() != 0 {
			t.Errorf("%d watchers, and then %d", waiting, c.stats[statWatchers].Load())
		}

		c.v3(kv.CompactRequest{Revision: 4})
		synctest.Wait()
		c.expect("GET /d/a?wait=true&waitIndex=4", "401 the requested history has been cleared [5/4]")
		c.expect("GET /d/a?wait=true&waitIndex=5", "set /d/a=@5")

		for range maxWatchLag {
			c.v3(kv.PutRequest{Key: "other"})
		}
		synctest.Wait()
		c.expect("GET /d/a?wait=true&waitIndex=5", "401 the requested history has been cleared [6/5]")
	})
}

// A long poll returns one event, so it must fail if a revision has several for it.
func TestLongPollSkipsNothing(t *testing.T) {
	const several = "401 several watched keys changed at index 4: read them again"
	putAll := func(keys ...string) (txn kv.TxnRequest) {
		for _, key := range keys {
			txn.Success = append(txn.Success, kv.PutRequest{Key: key, Value: "new"})
		}
		return txn
	}
	v3 := func(r kv.Request) func(client) { return func(c client) { c.v3(r) } }

	for name, test := range map[string]struct {
		change      func(client)
		query, want string
	}{
		"transaction":      {v3(putAll("/c/a", "/c/b")), "/c?recursive=true", several},
		"range deletion":   {v3(kv.DeleteRangeRequest{Span: kv.Prefix("/c/")}), "/c?recursive=true", several},
		"lease revocation": {v3(kv.LeaseRevokeRequest{ID: 1}), "/c?recursive=true", several},
		"lease expiry":     {func(client) { time.Sleep(time.Minute) }, "/?recursive=true", several},
		"hidden directory": {v3(putAll("/c/_h/a", "/c/_h/b")), "/c/_h?recursive=true", several},
		"one key":          {v3(putAll("/c/a", "/c/b")), "/c/b?", "set /c/b=new@4"},
		"one match":        {v3(putAll("/c-", "/c/_h", "/c/b", "/d")), "/c?recursive=true", "set /c/b=new@4"},
		"stream":           {v3(putAll("/c/a", "/c/b")), "/c?recursive=true&stream=true", "set /c/a=new@4\nset /c/b=new@4"},
		"v2 deletion":      {func(c client) { c.send("DELETE /c?recursive=true") }, "/c?recursive=true", "delete /c@4[]"},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(c client) {
				c.v3(kv.LeaseGrantRequest{ID: 1, TTL: 30})
				c.v3(kv.PutRequest{Key: "/c/a", Lease: 1})
				c.v3(kv.PutRequest{Key: "/c/b", Lease: 1})

				poll := "GET " + test.query + "&wait=true"
				var waiting sync.WaitGroup
				waiting.Go(func() { c.expect(poll, test.want) })
				waiting.Go(func() { c.expect(poll+"&waitIndex=4", test.want) })
				synctest.Wait()
				test.change(c)
				waiting.Wait()
				c.expect(poll+"&waitIndex=4", test.want)
			})
		})
	}
}

func TestWatchesEndWhenAuthenticationIsEnabled(t *testing.T) {
	inVirtualTime(t, func(c client) {
		var waiting sync.WaitGroup
		waiting.Go(func() { c.expect("GET /a?wait=true&waitIndex=2", "110 "+errAuthEnabled.Cause) })
		waiting.Go(func() { c.expect("GET /a?wait=true", "") })
		waiting.Go(func() { c.expect("GET /a?wait=true&stream=true", "") })
		synctest.Wait()

		c.v3(kv.AuthRequest{Action: kv.UserAdd, User: "root", NoPassword: true})
		c.v3(kv.AuthRequest{Action: kv.UserGrantRole, User: "root", Role: "root"})
		c.v3(kv.AuthRequest{Action: kv.AuthEnable})
		synctest.Wait()
		if n := c.stats[statWatchers].Load(); n != 0 {
			c.t.Errorf("%d watches are still open", n)
		}
		waiting.Wait()
	})
}

// A watch that the server refuses gets an error with the reason, not an empty response.
func TestRefusedWatch(t *testing.T) {
	inVirtualTime(t, func(c client) {
		w := c.backend.Watch(t.Context())
		huge := watch.CreateRequest{Key: strings.Repeat("k", 1<<20)}
		for ; len(huge.Key) > 0; w.Next() { // long keys reach the limit with few watchers
			w.Create(huge)
			if (<-w.Responses()).Canceled {
				huge.Key = huge.Key[:len(huge.Key)/2]
			}
		}
		c.expect("GET /d?wait=true", "300 "+watch.ErrTooManyWatchers.Error())

		w.Close()
		synctest.Wait()
		c.send("PUT /d")
		c.expect("GET /d?wait=true&waitIndex=2", "set /d=@2")
	})
}

func TestLimits(t *testing.T) {
	c := start(t, server.Config{Limits: server.Limits{Quota: 100_000}})
	deep := strings.Repeat("/a", maxDepth)
	c.expect("PUT "+deep, "set "+deep+"=@2")
	c.expect("PUT /b"+deep, "209 a key can have at most 60 levels")
	c.expect("PUT /b?ttl=1000&value="+strings.Repeat("x", kv.MaxRequestBytes), "209 "+kv.ErrTooLarge.Error())
	c.expect("PUT /b?value="+strings.Repeat("x", 100_000), "300 "+kv.ErrNoSpace.Error())
	c.expect("DELETE /a?recursive=true", "delete /a@3[]")
	if len(c.leases()) > 0 {
		t.Errorf("refused requests have left the leases %v", c.leases())
	}
}

// hookedBackend calls a function before each write.
type hookedBackend struct {
	backend.Backend
	before func()
}

func (b hookedBackend) Do(ctx context.Context, r kv.Request) (kv.Response, error) {
	if !kv.ReadOnly(r) {
		b.before()
	}
	return b.Backend.Do(ctx, r)
}

// Whatever request comes between the read and the transaction of another one, the result is as if it had come first.
func TestEveryRace(t *testing.T) {
	requests := []string{
		"PUT /a?value=1", "PUT /a?dir=true", "PUT /a/b?value=1", "PUT /a/b?value=2&prevValue=1", "PUT /a/b?value=3&prevExist=false",
		"PUT /a/b/c", "DELETE /a/b", "DELETE /a?dir=true", "DELETE /a?recursive=true",
	}
	play := func(setup, first, second string, race bool) (result string, raced bool) {
		c := start(t, server.Config{})
		defer c.stop()
		c.send(setup)
		sendFirst := sync.OnceFunc(func() {
			result = c.send(first)
			raced = race
		})
		if !race {
			sendFirst()
		}
		resp := client{t: t, Handler: New(hookedBackend{c.backend, sendFirst}, "", nil, nil)}.send(second)
		return fmt.Sprintln(result, resp, c.v3(kv.RangeRequest{Span: kv.Prefix("/")})), raced
	}

	races := 0
	for _, setup := range requests {
		for _, first := range requests {
			for _, second := range requests {
				got, raced := play(setup, first, second, true)
				if !raced {
					continue // it was refused after its read
				}
				races++
				if want, _ := play(setup, first, second, false); got != want {
					t.Errorf("after %s, %s within %s:\ngot  %swant %s", setup, first, second, got, want)
				}
			}
		}
	}

	if races < 300 {
		t.Errorf("only %d races", races)
	}
}

func TestKeysInOrder(t *testing.T) {
	c := start(t, server.Config{})
	var all sync.WaitGroup
	for i := range 8 {
		all.Go(func() {
			for range 50 {
				c.send(fmt.Sprint("PUT /other/", i))
				c.send("POST /queue")
			}
		})
	}

	all.Wait()
	queue := c.v3(kv.RangeRequest{Span: kv.Prefix("/queue/0")}).(kv.RangeResponse).KVs
	if len(queue) != 400 {
		t.Errorf("%d keys, want 400", len(queue))
	}

	for _, pair := range queue {
		if pair.Key != fmt.Sprintf("/queue/%020d", pair.CreateRevision) {
			t.Fatalf("%s has the index %d", pair.Key, pair.CreateRevision)
		}
	}
}

// No key of v3 and no request gives an internal error.
func FuzzRequest(f *testing.F) {
	f.Add("/a//b/", "", "/a", "recursive=true&ttl=1&dir=true")
	f.Add("/a/", "directory expires 2000-01-01T00:00:01Z", "/a/b", "wait=true&waitIndex=1&stream=true")
	f.Add(actionKey, "delete /", "/", "wait=true&waitIndex=1&recursive=true")
	f.Fuzz(func(t *testing.T, key, value, path, query string) {
		inVirtualTime(t, func(c client) {
			ctx, cancel := context.WithTimeout(c.t.Context(), time.Minute)
			defer cancel()
			_, _ = c.backend.Do(ctx, kv.TxnRequest{Success: []kv.Request{kv.PutRequest{Key: key, Value: value}, kv.PutRequest{Key: "/x"}}})
			for _, method := range []string{"GET", "PUT", "POST", "GET", "DELETE"} {
				r := httptest.NewRequestWithContext(ctx, method, "/", nil)
				w := httptest.NewRecorder()
				r.URL = &url.URL{Path: keysPath + path, RawQuery: query}
				c.serveKeys(w, r)
				if w.Code >= http.StatusInternalServerError && ctx.Err() == nil {
					c.t.Errorf("%s: %s", method, w.Body)
				}
			}
		})
	})
}

func (c client) putAll(keys ...string) {
	for _, key := range keys {
		if _, err := c.backend.Do(c.t.Context(), kv.PutRequest{Key: key}); err != nil {
			c.t.Fatal(err)
		}
	}
}

func (c client) expectPrefix(request, want string) {
	c.t.Helper()
	if got := c.send(request); !strings.HasPrefix(got, want) {
		c.t.Errorf("%.40s: got %.200s, want %s", request, got, want)
	}
}

// The order of names differs from that of the v3 keys, and a name can look like a field.
func TestListingOfUnusualKeys(t *testing.T) {
	inVirtualTime(t, func(c client) {
		c.putAll("/a", "/a-b", "/a/x", "/a/../y", "/a//z", "/a/_h/i", `/b,"modifiedIndex":/c`)
		c.expectPrefix("GET /?recursive=true",
			`get @0[/a@5[/a/x=@4] /a-b=@3 /b,"modifiedIndex":@8[/b,"modifiedIndex":/c=@8]]`)
		c.putAll(strings.Repeat("/d", 2*maxDepth))
		if got := strings.Count(c.send("GET /d?recursive=true"), "@"); got != maxDepth {
			t.Errorf("the listing has %d levels, want %d", got, maxDepth)
		}
	})
}

// Large listings wait for a turn until their clients leave. Other reads don't wait.
func TestLargeListingsTakeTurns(t *testing.T) {
	inVirtualTime(t, func(c client) {
		for i := range smallListingKeys {
			c.putAll(fmt.Sprintf("/many/%04d", i))
		}
		long := strings.Repeat("n", smallListingBytes)
		c.putAll("/long/"+long, "/long/z", "/small/a")
		for range cap(c.largeListings) {
			c.largeListings <- struct{}{}
		}
		c.expectPrefix("GET /many", "300 context deadline exceeded")
		c.expectPrefix("GET /long", "300 context deadline exceeded")
		c.expectPrefix("GET /long/"+long, "get /long/nnn")
		c.expectPrefix("GET /small", "get /small")

		<-c.largeListings
		c.expectPrefix("GET /long", "get /long")
		if got := strings.Count(c.send("GET /many"), "="); got != smallListingKeys {
			t.Errorf("the listing has %d keys, want %d", got, smallListingKeys)
		}
	})
}

// A listing repeats a long name at every level below it, so a small store can have a huge one.
func TestListingIsLimited(t *testing.T) {
	inVirtualTime(t, func(c client) {
		c.putAll("/" + strings.Repeat("n", 1400<<10) + strings.Repeat("/a", maxDepth))
		c.expectPrefix("GET /?recursive=true", "209 "+kv.ErrResponseTooLarge.Error())
		c.expectPrefix("GET /", "get @0[/nnn")
	})
}

// leavingBackend cancels a context when a TTL is read, and counts those reads.
type leavingBackend struct {
	backend.Backend
	cancel func()
	reads  int
}

func (b *leavingBackend) Do(ctx context.Context, r kv.Request) (kv.Response, error) {
	if _, ok := r.(kv.LeaseTimeToLiveRequest); ok {
		b.reads++
		b.cancel()
	}
	return b.Backend.Do(ctx, r)
}

func TestListingStopsWhenItsClientLeaves(t *testing.T) {
	inVirtualTime(t, func(c client) {
		for i := range 3 {
			c.send(fmt.Sprint("PUT /d/", i, "?ttl=9"))
		}
		ctx, cancel := context.WithCancel(c.t.Context())
		defer cancel()
		b := &leavingBackend{Backend: c.backend, cancel: cancel}
		if _, _, err := New(b, "test", nil, nil).get(ctx, &request{path: "/d"}); err == nil || b.reads != 1 {
			t.Errorf("the listing visited %d keys, and returned %v", b.reads, err)
		}
	})
}
