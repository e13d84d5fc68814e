package cluster

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

var authorized = map[string]string{"Authorization": "Bearer secret"}

// send passes a request, such as "GET /status", to the control API of s, and returns the status and the body.
func send(s *session, request, body string, header map[string]string) (int, string) {
	method, path, _ := strings.Cut(request, " ")
	r := httptest.NewRequest(method, "http://127.0.0.1"+path, strings.NewReader(body))
	for name, value := range header {
		r.Header.Set(name, value)
		if name == "Host" {
			r.Host = value
		}
	}
	w := httptest.NewRecorder()
	(&controlServer{session: s, token: "secret"}).handler().ServeHTTP(w, r)
	return w.Code, w.Body.String()
}

// Only same-origin requests with the token can read or change the cluster, or its exit status.
func TestControlNeedsToken(t *testing.T) { synctest.Test(t, testControlNeedsToken) }

func testControlNeedsToken(t *testing.T) {
	s := startSession(t, "", "")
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
		{"DNS rebinding", map[string]string{"Authorization": "Bearer secret", "Host": "example.org"}, http.StatusForbidden},
		{"the page", map[string]string{"Authorization": "Bearer secret", "Sec-Fetch-Site": "same-origin"}, http.StatusOK},
		{"a program", authorized, http.StatusOK},
	} {
		for _, request := range []string{"GET /live?after=-1", "GET /status", "POST /command"} {
			if status, body := send(s, request, "heal", test.header); status != test.status {
				t.Errorf("%s: %s: status %d, want %d: %s", test.name, request, status, test.status, body)
			}
		}
	}

	if status, _ := send(s, "POST /other", "", nil); status != http.StatusForbidden || s.invalid != nil {
		t.Errorf("a stranger gets status %d, and the run is invalid because of %v", status, s.invalid)
	}
}

// A command is executed when its response arrives, and appears in the status and in the playground's next update.
func TestControlExecutes(t *testing.T) { synctest.Test(t, testControlExecutes) }

func testControlExecutes(t *testing.T) {
	s := startSession(t, "", "")
	for _, command := range []string{
		"client you@S2 put x 1", "members add S4", "isolate S1", "crash S4\n", "pause S3", "start-faults",
	} {
		if status, body := send(s, "POST /command", command, authorized); status != http.StatusOK {
			t.Errorf("%s: status %d: %s", command, status, body)
		}
	}

	var status clusterStatus
	_, body := send(s, "GET /status", "", authorized)
	if err := json.Unmarshal([]byte(body), &status); err != nil || len(status.Members) != 4 || !status.RandomFaults ||
		!status.Members[0].Isolated || status.Members[2].State != "paused" || status.Members[3].State != "down" {
		t.Errorf("%v in %s", err, body)
	}

	_, body = send(s, "GET /live?after=-1", "", authorized)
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

// A caller may ignore the response, so a request that injects nothing also decides the exit status.
func TestControlRefuses(t *testing.T) {
	for _, test := range []struct{ request, body, want string }{
		{"POST /command", "crash S5", "does not exist"},
		{"POST /command", "explode S1", "unknown action"},
		{"POST /command", "", ""},
		{"POST /command", "crash S1\ncrash S2", ""},
		{"POST /command", "disconnect c99", "c99"},
		{"POST /command", "client client@S2 put x 1", "an external client"},
		{"POST /command", "quit", "when COMMAND exits"},
		{"POST /command", strings.Repeat("x", maxCommandBytes+1), "too large"},
		{"POST /faults", "crash S1", "POST /command"},
		{"GET /command", "crash S1", "POST /command"},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := startSession(t, "-- COMMAND", "")
			putFor(t.Context(), s, 1)
			status, body := send(s, test.request, test.body, authorized)
			s.end()
			if r := s.check(""); status < 400 || !strings.Contains(body, test.want) || statusOf(r) != cli.StatusBadInput {
				t.Errorf("%s %.20q: status %d: %s; exit status %d", test.request, test.body, status, body, statusOf(r))
			}
		})
	}
}
