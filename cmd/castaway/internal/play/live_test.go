package play

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// sendLive sends a request to a live cluster and returns the status and the body.
func sendLive(handler http.Handler, method, body string, header map[string]string) (int, string) {
	r := httptest.NewRequest(method, "/live?after=-1", strings.NewReader(body))
	for name, value := range header {
		r.Header.Set(name, value)
	}
	w := httptest.NewRecorder()
	handler.ServeHTTP(w, r)
	return w.Code, w.Body.String()
}

// Only same-origin requests with the token can read or change the cluster.
func TestLiveNeedsToken(t *testing.T) {
	handler := startLive(t)
	for _, test := range []struct {
		name   string
		header map[string]string
		status int
	}{
		{"no token", nil, http.StatusForbidden},
		{"a wrong token", map[string]string{"Authorization": "Bearer secreT"}, http.StatusForbidden},
		{"a part of the token", map[string]string{"Authorization": "Bearer secre"}, http.StatusForbidden},
		{"another site", map[string]string{"Authorization": "Bearer secret", "Sec-Fetch-Site": "cross-site"}, http.StatusForbidden},
		{"another port", map[string]string{"Authorization": "Bearer secret", "Sec-Fetch-Site": "same-site"}, http.StatusForbidden},
		{"the page", map[string]string{"Authorization": "Bearer secret", "Sec-Fetch-Site": "same-origin"}, http.StatusOK},
	} {
		for _, method := range []string{http.MethodGet, http.MethodPost} {
			if status, body := sendLive(handler, method, "crash S1", test.header); status != test.status {
				t.Errorf("%s: %s: status %d, want %d: %s", test.name, method, status, test.status, body)
			}
		}
	}
}

// An action from the playground is executed, and appears in the next update.
func TestLiveActs(t *testing.T) { synctest.Test(t, testLiveActs) }

func testLiveActs(t *testing.T) {
	handler := startLive(t)
	authorized := map[string]string{"Authorization": "Bearer secret"}
	for _, test := range []struct{ action, refusal string }{
		{"isolate S1", ""},
		{"client you@S2 put x 1", ""},
		{"members add S4", ""},
		{"crash S4", ""},
		{"crash S5", "does not exist"},
		{"explode S1", "unknown action"},
		{"client c1@S2 put x 1", "an external client"},
	} {
		status, body := sendLive(handler, http.MethodPost, test.action, authorized)
		if refused := status != http.StatusOK; refused != (test.refusal != "") || !strings.Contains(body, test.refusal) {
			t.Errorf("%s: status %d: %s", test.action, status, body)
		}
	}
	_, body := sendLive(handler, http.MethodGet, "", authorized)
	var part liveUpdate
	if err := json.Unmarshal([]byte(body), &part); err != nil {
		t.Fatalf("%v in %s", err, body)
	}
	run, err := scenario.Parse(part.Run)
	if err != nil {
		t.Fatalf("%v in %s", err, part.Run)
	}
	if int64(run.Length()) != part.Until || !strings.Contains(part.Run, "isolate S1") || !strings.Contains(part.Run, "client you@S2 put x 1") {
		t.Errorf("the part up to %d lacks something:\n%s", part.Until, part.Run)
	}
}

func startLive(t *testing.T) http.Handler {
	o := clusterOptions{members: 3}
	config, err := o.config(nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	world, err := raftsim.New(config)
	if err != nil {
		t.Fatal(err)
	}
	cluster := simserver.Start(world, nil)
	t.Cleanup(cluster.Close)
	if err := errors.Join(cluster.Await(t.Context(), hasStarted), cluster.Join("c1")); err != nil {
		t.Fatal(err)
	}
	return (&liveAPI{cluster: cluster, token: "secret"}).handler()
}
