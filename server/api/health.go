package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/backend"
)

// handleHealth adds /health, /livez and /readyz to mux. Each single check has a path too, such as /readyz/non_learner.
func handleHealth(mux *http.ServeMux, b backend.Backend) {
	mux.HandleFunc("GET /health", func(w http.ResponseWriter, r *http.Request) { serveHealth(w, r, b) })
	for path, checks := range healthChecks {
		mux.Handle("GET "+path, checksHandler(b, checks...))
		for _, c := range checks {
			mux.Handle("GET "+path+"/"+c.name, checksHandler(b, c))
		}
	}
}

// serveHealth serves /health exactly as etcd does, which includes not setting a Content-Type. The query parameter
// "exclude" names alarms to ignore, and "serializable=true" checks only the member itself.
func serveHealth(w http.ResponseWriter, r *http.Request, b backend.Backend) {
	resp := healthResponse{Health: "true"}
	code := http.StatusOK
	query := r.URL.Query()
	if why := unhealthyReason(r.Context(), b, query["exclude"], query.Get("serializable") == "true"); why != "" {
		resp = healthResponse{"false", why}
		code = http.StatusServiceUnavailable
	}

	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(resp) // fails only if the client has disconnected
}

// healthResponse is the JSON body of /health.
type healthResponse struct {
	Health string `json:"health"`
	Reason string `json:"reason"`
}

// diskFull is reported like the alarm NOSPACE, which only the quota raises.
const diskFull = "NOSPACE: the disk of the data directory is full, or the server is out of file descriptors"

// unhealthyReason returns why the server is unhealthy, or "" if it is healthy.
func unhealthyReason(ctx context.Context, b backend.Backend, excluded []string, serializable bool) string {
	for _, a := range b.Status().Alarms {
		name := "NOSPACE"
		if a.Alarm == kv.Corrupt {
			name = "CORRUPT"
		}
		if !slices.Contains(excluded, name) {
			return "ALARM " + name
		}
	}

	if b.Status().DiskFull && !slices.Contains(excluded, "NOSPACE") {
		return diskFull
	}

	check := checkProgress
	if serializable {
		check = checkRead
	} else if b.Status().Leader == 0 {
		return "RAFT NO LEADER"
	}
	if err := check(ctx, b); err != nil {
		return "RANGE ERROR:" + err.Error()
	}
	return ""
}

// healthCheck is one of the checks of /livez or /readyz, under etcd's name.
type healthCheck struct {
	name string
	run  func(context.Context, backend.Backend) error
}

var healthChecks = map[string][]healthCheck{
	"/livez": {{"serializable_read", checkRead}},
	"/readyz": {
		{"data_corruption", checkNotCorrupt},
		{"serializable_read", checkRead},
		{"linearizable_read", checkProgress},
		{"non_learner", checkNotLearner},
	},
}

// checkRead is a health check that passes if b can serve a serializable read.
func checkRead(ctx context.Context, b backend.Backend) error {
	return probeRead(ctx, b, true)
}

// probeRead returns an error if b can't read. It discards the result, so anybody may cause it.
func probeRead(ctx context.Context, b backend.Backend, serializable bool) error {
	get := kv.RangeRequest{Key: "health", Serializable: serializable}
	_, err := b.Do(server.WithFullAccess(ctx), get)
	return err
}

// checkProgress is a health check that passes if b can serve a linearizable read. It also fails while the disk is
// stalled, which blocks such reads in etcd. A learner serves none, so it only needs a leader.
func checkProgress(ctx context.Context, b backend.Backend) error {
	status := b.Status()
	switch {
	case status.DiskStalled:
		return fmt.Errorf("%w: the disk does not respond", kv.ErrTimeout)
	case status.Learner && status.Leader == 0:
		return kv.ErrNoLeader
	}
	return probeRead(ctx, b, status.Learner)
}

// checkNotCorrupt is a health check that fails while the CORRUPT alarm is raised.
func checkNotCorrupt(_ context.Context, b backend.Backend) error {
	for _, a := range b.Status().Alarms {
		if a.Alarm == kv.Corrupt {
			return errors.New("alarm activated: CORRUPT")
		}
	}
	return nil
}

// checkNotLearner is a health check that fails while the member has no vote.
func checkNotLearner(_ context.Context, b backend.Backend) error {
	if b.Status().Learner {
		return errors.New("not supported for learner")
	}
	return nil
}

// checksHandler runs the health checks that a request does not exclude, and responds with "ok", or with status 503 and
// the results.
func checksHandler(b backend.Backend, checks ...healthCheck) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		var report strings.Builder
		failed := false

		for _, c := range checks {
			if slices.Contains(query["exclude"], c.name) {
				continue
			}
			if err := c.run(r.Context(), b); err != nil {
				failed = true
				fmt.Fprintf(&report, "[-]%s failed: %v\n", c.name, err)
			} else {
				fmt.Fprintf(&report, "[+]%s ok\n", c.name)
			}
		}

		if failed {
			http.Error(w, report.String(), http.StatusServiceUnavailable)
			return
		}

		if !query.Has("verbose") {
			report.Reset()
		}
		_, _ = fmt.Fprint(w, report.String(), "ok\n") // fails only if the client has disconnected
	}
}
