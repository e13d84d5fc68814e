package apiv2

import (
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/server/api"
)

// member is the JSON form of a cluster member in /v2/members.
type member struct {
	ID         string   `json:"id"`
	Name       string   `json:"name"`
	PeerURLs   []string `json:"peerURLs"`
	ClientURLs []string `json:"clientURLs"`
}

// object is a JSON object.
type object = map[string]any

// routeStatus registers the handlers for /v2/members, /v2/stats and /v2/machines.
func (h *Handler) routeStatus() {
	route := func(pattern string, status int, page func() any) {
		h.mux.HandleFunc(pattern, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(status)
			writeJSON(w, page())
		})
	}

	for _, pattern := range []string{"GET /v2/members", "GET /v2/members/{$}"} {
		route(pattern, http.StatusOK, func() any { return object{"members": []member{h.self}} })
	}
	for _, pattern := range []string{"POST /v2/members", "PUT /v2/members/{id}", "DELETE /v2/members/{id}"} {
		route(pattern, http.StatusForbidden, func() any { return object{"message": api.ErrSingleMember.Error()} })
	}
	route("GET /v2/members/leader", http.StatusOK, func() any { return h.self })

	route("GET /v2/stats/store", http.StatusOK, h.stats.values)
	route("GET /v2/stats/leader", http.StatusOK, func() any {
		return object{"leader": h.self.ID, "followers": object{}}
	})
	route("GET /v2/stats/self", http.StatusOK, func() any {
		return object{
			"name": h.self.Name, "id": h.self.ID, "state": "StateLeader", "startTime": h.startTime,
			"leaderInfo": object{
				"leader": h.self.ID, "uptime": time.Since(h.startTime).String(), "startTime": h.startTime,
			},
			"recvAppendRequestCnt": 0, "sendAppendRequestCnt": 0, // there are no peers
		}
	})

	h.mux.HandleFunc("GET /v2/machines", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, strings.Join(h.self.ClientURLs, ", ")) // fails only if the client has disconnected
	})
}

// stats are the counters of /v2/stats/store since the start, by name. The map itself never changes.
type stats map[string]*atomic.Int64

const statWatchers, statExpirations = "watchers", "expireCount"

// counterNames maps each action to the prefix of its two counters, such as getsSuccess and getsFail.
var counterNames = map[action]string{
	actionGet: "gets", actionSet: "sets", actionCreate: "create", actionUpdate: "update", actionDelete: "delete",
	actionCompareAndSwap: "compareAndSwap", actionCompareAndDelete: "compareAndDelete",
}

// newStats returns the counters of /v2/stats/store, all at zero.
func newStats() stats {
	s := stats{statWatchers: {}, statExpirations: {}}
	for _, name := range counterNames {
		s[name+"Success"], s[name+"Fail"] = new(atomic.Int64), new(atomic.Int64)
	}
	return s
}

// count increments the v2 action's success counter, or its failure counter if err is not nil.
func (s stats) count(a action, err error) {
	outcome := "Success"
	if err != nil {
		outcome = "Fail"
	}
	s[counterNames[a]+outcome].Add(1)
}

// values returns the current counters as the JSON body of /v2/stats/store.
func (s stats) values() any {
	page := object{}
	for name, n := range s {
		page[name] = n.Load()
	}
	return page
}
