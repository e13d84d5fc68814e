package simserver

import (
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/server/extras"
)

func TestPorts(t *testing.T) {
	certified := httptest.NewTLSServer(nil) // for its certificate, and a client that trusts it
	certified.Close()
	client := certified.Client()
	client.Transport.(*http.Transport).DisableKeepAlives = true
	c := startCluster(t)
	ports, err := c.Listen(ListenConfig{TLS: certified.TLS, AddExtras: extras.Add})
	must(t, err)
	defer func() { must(t, ports.Close()) }()
	defer c.Close()
	if _, err := c.Listen(ListenConfig{}); err == nil {
		t.Error("a cluster listens twice")
	}

	send := func(method, url string) (string, error) {
		request, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader("{}"))
		must(t, err)
		response, err := client.Do(request)
		if err != nil {
			return "", err
		}
		body, err := io.ReadAll(response.Body)
		return response.Status + " " + string(body), errors.Join(err, response.Body.Close())
	}

	expect := func(method, url string, parts ...string) {
		t.Helper()
		got, err := send(method, url)
		for _, want := range parts {
			if !strings.Contains(got, want) {
				t.Errorf("%s: %q, %v, want %q in it", url, got, err, want)
			}
		}
	}

	urls := ports.URLs()
	expect("POST", urls[0]+"/v3/cluster/member/list", urls...)
	expect("GET", urls[0]+"/metrics", "is_leader 1", "has_leader 1")
	expect("GET", urls[1]+"/metrics", "is_leader 0", "has_leader 1", "leader_changes_seen_total 1")
	expect("GET", urls[1]+"/readyz", "200 OK")
	expect("POST", urls[1]+"/v3/maintenance/snapshot", "200 OK", `"blob":`)

	must(t, c.Exec("members add-learner S4"))
	learner := ports.URLs()[3]
	expect("GET", learner+"/readyz", "503", "[-]non_learner", "[+]linearizable_read")
	expect("GET", learner+"/metrics", "is_learner 1")
	must(t, c.Exec("members remove S4"))
	must(t, c.Await(t.Context(), func(w *raftsim.World) bool { return w.Member(4).Removed }))
	if got := ports.URLs(); !slices.Equal(got, urls) {
		t.Errorf("URLs = %v, want %v", got, urls)
	}

	must(t, errors.Join(c.Exec("kill S1"), c.Exec("kill S2")))
	if _, err := send("GET", urls[0]+"/version"); !isDialError(err) {
		t.Errorf("a member that is down: error = %v, want a refused connection", err)
	}
	must(t, c.Await(t.Context(), func(w *raftsim.World) bool { return w.Replica(3).Node().Leader() == 0 }))
	expect("GET", urls[2]+"/health", "503", "RAFT NO LEADER")
	expect("GET", urls[2]+"/health?serializable=true", "200 OK")
	expect("GET", urls[2]+"/livez", "200 OK")
	expect("GET", urls[2]+"/metrics", "has_leader 0")
	expect("POST", urls[2]+"/v3/maintenance/status", `"errors":["etcdserver: no leader"]`)

	must(t, c.Exec("restart"))
	expect("GET", urls[0]+"/livez", "200 OK")
}

func isDialError(err error) bool {
	failure, ok := errors.AsType[*net.OpError](err)
	return ok && failure.Op == "dial"
}

func TestListenReportsPortInUse(t *testing.T) {
	taken, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	must(t, err)
	defer func() { must(t, taken.Close()) }()
	c := startCluster(t)
	_, err = c.Listen(ListenConfig{FirstPort: uint16(taken.Addr().(*net.TCPAddr).Port)})
	if err == nil || !strings.Contains(err.Error(), "can't listen on "+taken.Addr().String()) {
		t.Errorf("error = %v", err)
	}
	ports, err := c.Listen(ListenConfig{})
	must(t, err)
	must(t, ports.Close())
}
