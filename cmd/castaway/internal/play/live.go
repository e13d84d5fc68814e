package play

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"strconv"

	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// liveAPI is the HTTP API through which the playground displays a running castaway cluster and injects faults. Every
// request must carry the bearer token.
type liveAPI struct {
	cluster *simserver.Cluster
	// bug names the bug that is injected into the cluster, or is "".
	bug   string
	token string
}

// liveUpdate is the response to GET /live: the actions since the last poll, which the browser replays in its own
// simulator.
type liveUpdate struct {
	// Run is the text of a scenario with the actions, such as crashes, applied to the cluster since the last poll.
	Run string `json:"run"`
	// Until is the cluster's current simulated time, in nanoseconds.
	Until int64 `json:"until"`
	// Hash is the hash of all simulator events so far. The browser uses it to verify its replay of the cluster.
	Hash string `json:"hash"`
}

// servePlayground serves the browser UI in assets and the liveAPI until ctx is canceled, on port if it is free. It
// returns the URL, including the access token. bug names the cluster's injected bug, or is "".
func (s *servedCluster) servePlayground(ctx context.Context, assets fs.FS, port uint16, bug string) (string, error) {
	site, err := newSite(assets, nil)
	if err != nil {
		return "", err
	}
	l := &liveAPI{cluster: s.cluster, bug: bug, token: rand.Text()}
	mux := http.NewServeMux()
	mux.Handle("/", site)
	mux.Handle("/live", l.handler())
	p := playgroundServer{addr: "127.0.0.1", port: port}
	listener, err := p.listen(ctx)
	if err != nil {
		p.port = 0 // another playground may be using the default port
		listener, err = p.listen(ctx)
	}
	if err != nil {
		return "", err
	}
	// An HTTP server error can be ignored here, because the browser UI tells the user that it lost its connection.
	s.serving.Go(func() { _ = serveHTTP(ctx, listener, requireLocalHost(mux)) })
	return fmt.Sprintf("http://%s/lab.html#live=%s", listener.Addr(), l.token), nil
}

// handler returns a handler for GET /live, which polls for updates, and POST /live, which performs an action such as a
// crash.
func (l *liveAPI) handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /live", l.authorize(l.handleUpdate))
	mux.Handle("POST /live", l.authorize(l.handleAction))
	return mux
}

// authorize wraps handlerFn to reject cross-site requests and requests without the bearer token. An error from
// handlerFn becomes a 400 response.
func (l *liveAPI) authorize(handlerFn func(http.ResponseWriter, *http.Request) error) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for name, value := range securityHeaders {
			w.Header().Set(name, value)
		}
		w.Header().Set("Cache-Control", "no-store")
		site := r.Header.Get("Sec-Fetch-Site") // empty for clients that are not browsers
		authorized := subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), []byte("Bearer "+l.token)) == 1
		if !authorized || site != "" && site != "same-origin" {
			http.Error(w, "this cluster can be seen only at the address that castaway cluster has printed",
				http.StatusForbidden)
			return
		}
		if err := handlerFn(w, r); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
		}
	})
}

// handleUpdate responds with a liveUpdate that has the actions since the query parameter "after", in simulated
// nanoseconds.
func (l *liveAPI) handleUpdate(w http.ResponseWriter, r *http.Request) error {
	after, err := strconv.ParseInt(r.FormValue("after"), 10, 64)
	if err != nil {
		return errors.New("after: expected a time in nanoseconds")
	}
	u, err := l.cluster.ScenarioSince(unit.Time(after))
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/json")
	return json.NewEncoder(w).Encode(liveUpdate{u.Scenario, int64(u.Until), fmt.Sprintf("%016x", u.Hash)})
}

// handleAction parses the request body as a scenario action, such as "crash S2", and applies it to the cluster.
func (l *liveAPI) handleAction(w http.ResponseWriter, r *http.Request) error {
	text, err := io.ReadAll(http.MaxBytesReader(w, r.Body, scenario.MaxBytes))
	if err != nil {
		return err
	}
	a, err := l.cluster.ParseAction(string(text))
	if err != nil {
		return err
	}
	if x, ok := action.Innermost(a).(action.Invoke); ok && x.Client != scenario.ConsoleClient {
		return fmt.Errorf("%s is an external client: send the request as client %q", x.Client, scenario.ConsoleClient)
	}
	return l.cluster.Do(a)
}
