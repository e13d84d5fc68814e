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
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// live lets the playground follow a cluster and act on it. Only who knows the token can do so.
type live struct {
	cluster *simserver.Cluster
	// bug is planted in the cluster, "" for none.
	bug   string
	token string
}

// livePart is what the page needs to make the next part of the run itself.
type livePart struct {
	// Run is a scenario with what was done to the cluster. It ends at Until, in simulated nanoseconds.
	Run   string `json:"run"`
	Until int64  `json:"until"`
	// Hash of all events up to then.
	Hash string `json:"hash"`
}

// servePage serves the playground for a cluster until the context ends, and returns its address.
func (s *servedCluster) servePage(ctx context.Context, page fs.FS, port uint16, bug string) (string, error) {
	site, err := newSite(page, nil)
	if err != nil {
		return "", err
	}
	l := &live{cluster: s.cluster, bug: bug, token: rand.Text()}
	mux := http.NewServeMux()
	mux.Handle("/", site)
	mux.Handle("/live", l.handler())
	p := player{addr: "127.0.0.1", port: port}
	listener, err := p.listen(ctx)
	if err != nil {
		p.port = 0 // somebody else's playground has the usual one
		listener, err = p.listen(ctx)
	}
	if err != nil {
		return "", err
	}
	s.serving.Go(func() { _ = serve(ctx, listener, onlyLocalNames(mux)) }) // the page notices when it ends
	return fmt.Sprintf("http://%s/lab.html#live=%s", listener.Addr(), l.token), nil
}

func (l *live) handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /live", l.guard(l.part))
	mux.Handle("POST /live", l.guard(l.act))
	return mux
}

// guard refuses requests without the token, and those of other sites. Errors are texts for the person.
func (l *live) guard(answer func(http.ResponseWriter, *http.Request) error) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for name, value := range headers {
			w.Header().Set(name, value)
		}
		w.Header().Set("Cache-Control", "no-store")
		site := r.Header.Get("Sec-Fetch-Site") // programs other than browsers do not send it
		known := subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), []byte("Bearer "+l.token)) == 1
		if !known || site != "" && site != "same-origin" {
			http.Error(w, "this cluster can be seen only at the address that castaway cluster has printed", http.StatusForbidden)
			return
		}
		if err := answer(w, r); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
		}
	})
}

// part answers with what has happened after a time.
func (l *live) part(w http.ResponseWriter, r *http.Request) error {
	after, err := strconv.ParseInt(r.FormValue("after"), 10, 64)
	if err != nil {
		return errors.New("after: expected a time in nanoseconds")
	}
	var p livePart
	l.cluster.Look(func(world *raftsim.World) {
		if world.Now() > unit.MaxDuration {
			err = errors.New("the cluster goes on, but the page can follow it only for an hour")
			return
		}
		p.Run, err = simserver.Part(world, unit.Time(after), l.bug)
		p.Until, p.Hash = int64(world.Now()), fmt.Sprintf("%016x", world.Hash())
	})
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", "application/json")
	return json.NewEncoder(w).Encode(p)
}

// act carries out an action of the page.
func (l *live) act(w http.ResponseWriter, r *http.Request) error {
	text, err := io.ReadAll(http.MaxBytesReader(w, r.Body, scenario.MaxBytes))
	if err != nil {
		return err
	}
	a, err := parseAction(l.cluster, string(text))
	if err != nil {
		return err
	}
	if x, ok := action.Innermost(a).(action.Invoke); ok && x.Client != scenario.ConsoleClient {
		return fmt.Errorf("%s is a program of its own: send the request as client %q", x.Client, scenario.ConsoleClient)
	}
	return l.cluster.Do(a)
}
