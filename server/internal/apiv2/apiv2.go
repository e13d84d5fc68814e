// Package apiv2 serves etcd's v2 API on the keys and leases of v3. docs/reference/v2.md lists what differs from etcd.
//
//	v2                      v3
//	index                   revision
//	key /a/b                key "/a/b"
//	its TTL                 a lease of its own
//	directory /a            all keys that begin with "/a/"; the marker "/a/" keeps an empty one
//	its TTL                 a deadline in the marker's value
//	action of an event      the value of ".v2-change" at that revision
//
// A write reads the path, decides, and commits one transaction on the condition that the path is still the same.
package apiv2

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"runtime"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server/backend"
)

// Handler serves the paths below /v2/ for a cluster of one member.
type Handler struct {
	backend   backend.Backend
	self      member
	startTime time.Time
	mux       *http.ServeMux
	locks     pathLocks
	stats     stats
	// largeListings holds a token for each large listing in progress. Its capacity leaves a CPU for other requests.
	largeListings chan struct{}
}

// New returns a v2 API handler for b. The other arguments are for the member list. Call Run to make directories expire.
func New(b backend.Backend, name string, clientURLs, peerURLs []string) *Handler {
	id := fmt.Sprintf("%x", b.Identity().Member)
	h := &Handler{
		backend: b, startTime: time.Now(), mux: http.NewServeMux(), stats: newStats(),
		self:          member{ID: id, Name: name, PeerURLs: peerURLs, ClientURLs: clientURLs},
		largeListings: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)-1)),
	}

	for _, method := range []string{"GET ", "PUT ", "POST ", "DELETE "} {
		h.mux.HandleFunc(method+keysPath, h.serveKeys)
		h.mux.HandleFunc(method+keysPath+"/", h.serveKeys)
	}
	h.routeStatus()
	return h
}

// ServeHTTP implements http.Handler. The v2 API has no users, so it refuses everything while authentication is enabled.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("X-Etcd-Cluster-Id", fmt.Sprintf("%x", h.backend.Identity().Cluster))
	if users := h.backend.Status().Auth; users.Enabled() {
		h.writeHeader(w, unauthorized.status, 0)
		writeJSON(w, errAuthEnabled)
		return
	}
	h.mux.ServeHTTP(w, r)
}

// serveKeys serves all requests under /v2/keys.
func (h *Handler) serveKeys(w http.ResponseWriter, r *http.Request) {
	q, err := parseRequest(r)
	switch {
	case err != nil:
	case q.wait:
		err = h.serveWatch(r.Context(), w, q)
	default:
		err = h.respond(r.Context(), w, q)
		h.stats.count(q.action, err)
	}

	if err != nil {
		f := asAPIError(err)
		h.writeHeader(w, f.status, f.Index)
		writeJSON(w, f)
	}
}

// respond serves a request other than a watch. If it returns an error, it has sent nothing.
func (h *Handler) respond(ctx context.Context, w http.ResponseWriter, q *request) error {
	if q.action == actionGet {
		body, index, err := h.get(ctx, q)
		if err == nil {
			h.writeHeader(w, http.StatusOK, index)
			for _, part := range body {
				_, _ = w.Write(part) // fails only if the client has disconnected
			}
		}
		return err
	}

	e, err := h.write(ctx, q)
	if err != nil {
		return err
	}

	status := http.StatusOK
	if q.action.isPut() && e.PrevNode == nil {
		status = http.StatusCreated
	}
	h.writeHeader(w, status, e.Node.Modified)

	if q.action.isPut() && q.noValue {
		e.Node, e.PrevNode = nil, nil
	}
	writeJSON(w, e)
	return nil
}

// writeHeader writes the HTTP header of a response from /v2/keys.
func (h *Handler) writeHeader(w http.ResponseWriter, status int, index kv.Revision) {
	now := h.backend.Status()
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("X-Etcd-Index", fmt.Sprint(index))
	w.Header().Set("X-Raft-Index", fmt.Sprint(uint64(now.Index)))
	w.Header().Set("X-Raft-Term", fmt.Sprint(uint64(now.Term)))
	w.WriteHeader(status)
}

func writeJSON(w http.ResponseWriter, v any) {
	_ = json.NewEncoder(w).Encode(v) // fails only if the client has disconnected
}

// execute runs a request on the backend. Its response must have type R.
func execute[R kv.Response](ctx context.Context, h *Handler, r kv.Request) (R, error) {
	resp, err := h.backend.Do(ctx, r)
	typed, _ := resp.(R)
	return typed, err
}
