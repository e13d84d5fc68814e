package api

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/health/grpc_health_v1"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/internal/admission"
)

// Keys and values are base64: "aw==" is "k", and "dg==" is "v".
func TestGateway(t *testing.T) {
	withServer(t, Config{}, func(f *fixture) {
		f.expectHTTP("POST /v3/kv/put", `{"key":"aw==","value":"dg==","unknown":1}`, 200, `"revision":"2"`)
		for _, prefix := range []string{"/v3", "/v3beta", "/v3alpha"} {
			f.expectHTTP("POST "+prefix+"/kv/range", `{"key":"aw=="}`, 200, `"value":"dg=="`, `"mod_revision":"2"`)
		}
		f.expectHTTP("POST /v3/kv/put", `{}`, 400, `"code":3`, kv.ErrEmptyKey.Error())
		f.expectHTTP("POST /v3/lease/revoke", `{"ID":1}`, 404, kv.ErrLeaseNotFound.Error())
		f.expectHTTP("POST /v3/lease/grant", `{"ID":1,"TTL":60}`, 200, `"TTL":"60"`)
		f.expectHTTP("POST /v3/lock/lock", `{"name":"aw==","lease":1}`, 200, `"key":"ay8x"`)
		f.expectHTTP("POST /v3/lock/lock", `{`, 400)
		f.expectHTTP("POST /v3/election/leader", `{"name":"dg=="}`, 500, "election: no leader")
	})
}

// These streams end when the fixture's context times out.
func TestGatewayStreams(t *testing.T) {
	for path, body := range map[string]string{
		"/v3/watch":            `{"create_request":{"key":"ay8x","start_revision":2}}`,
		"/v3/election/observe": `{"name":"aw=="}`,
	} {
		withServer(t, Config{}, func(f *fixture) {
			f.apply(put("k/1", "v"))
			f.expectHTTP("POST "+path, body, 200, `{"result":`, `"value":"dg=="`)
		})
	}
}

// Clients such as etcd3gw parse each HTTP chunk as one message.
func TestOneChunkPerMessage(t *testing.T) {
	for path, body := range map[string]string{
		watchPath:    `{"create_request":{"key":"ay8x","start_revision":2}}`,
		observePath:  `{"name":"aw=="}`,
		snapshotPath: `{}`,
	} {
		for _, size := range []int{1, 3000, 1 << 20} {
			withServer(t, Config{}, func(f *fixture) {
				f.apply(put("k/1", strings.Repeat("v", size)))
				c := f.listen(nil).send(httpRequest(path, body))
				f.noError(c.SetReadDeadline(time.Now().Add(time.Second)))
				raw, _ := io.ReadAll(c) // it ends at the deadline

				_, chunks, _ := strings.Cut(strings.TrimSuffix(string(raw), "0\r\n\r\n"), "\r\n\r\n")
				f.expect(path+" has sent the value", len(chunks) > size, true)
				for i, line := range strings.Split(chunks, "\r\n") { // sizes and data alternate
					if isMessage := json.Valid([]byte(line)) && strings.HasSuffix(line, "}\n"); i%2 == 1 && !isMessage {
						t.Fatalf("%s with a value of %d bytes: a chunk is %.50q", path, size, line)
					}
				}
			})
		}
	}
}

// A client that takes long to read one chunk does not count as stalled, even if another waits for its memory.
func TestSlowReaderOfOneChunk(t *testing.T) {
	withServer(t, Config{}, func(f *fixture) {
		f.server.budgets.streamed = budget(1, 1, 0)
		f.apply(put("k/1", strings.Repeat("v", 1<<20)))
		p := f.listen(nil)
		request := httpRequest(observePath, `{"name":"aw=="}`)
		slow := p.send(request)
		p.send(request)
		for range 5 {
			time.Sleep(admission.CheckInterval - time.Millisecond)
			f.noError(errorOf(io.CopyN(io.Discard, slow, admission.ChunkBytes)))
		}
	})
}

func TestHealth(t *testing.T) {
	withServer(t, Config{}, func(f *fixture) {
		f.expectHTTP("GET /version", "", 200, `"etcdserver":"`+Version+`"`)
		f.expectHTTP("GET /health", "", 200, `"health":"true"`)
		f.expectHTTP("GET /readyz?verbose", "", 200, "[+]data_corruption ok", "[+]non_learner ok")
		health := must(grpc_health_v1.NewHealthClient(f.server.Conn()).Check(f.ctx, &grpc_health_v1.HealthCheckRequest{}))
		f.expect("gRPC health", health.Status, "SERVING")

		f.apply(kv.AlarmRequest{Action: kv.RaiseAlarm, Member: 1, Alarm: kv.Corrupt})
		f.expectHTTP("GET /health", "", 503, `"health":"false"`, "ALARM CORRUPT")
		f.expectHTTP("GET /health?exclude=CORRUPT", "", 200)
		f.expectHTTP("GET /readyz", "", 503, "[-]data_corruption failed")
		f.expectHTTP("GET /readyz?exclude=data_corruption", "", 200)
		f.expectHTTP("GET /readyz/linearizable_read", "", 200)
		f.expectHTTP("GET /livez", "", 200)

		f.noError(f.node.Close())
		f.expectHTTP("GET /livez", "", 503, server.ErrStopped.Error())
		f.expectHTTP("GET /health?exclude=CORRUPT", "", 503, "RANGE ERROR")
	})
}

func TestMetrics(t *testing.T) {
	withServer(t, Config{Quota: 12345}, func(f *fixture) {
		must(f.Put(f.ctx, &pb.PutRequest{Key: []byte("k")}))
		f.expect("invalid put fails", errorOf(f.Put(f.ctx, &pb.PutRequest{})) != nil, true)
		f.watch(&pb.WatchCreateRequest{Key: []byte("k")})
		synctest.Wait()
		const labels = `grpc_method="Put",grpc_service="etcdserverpb.KV",grpc_type="unary"}`
		lines := strings.Split(f.serveHTTP("GET /metrics", "").Body.String(), "\n")
		for _, line := range []string{
			`grpc_server_started_total{` + labels + ` 2`,
			`grpc_server_handled_total{grpc_code="OK",` + labels + ` 1`,
			`grpc_server_handled_total{grpc_code="InvalidArgument",` + labels + ` 1`,
			`grpc_server_started_total{grpc_method="Watch",grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"} 1`,
			"etcd_network_client_grpc_received_bytes_total 8",
			"etcd_debugging_mvcc_current_revision 2",
			"etcd_debugging_mvcc_compact_revision 0",
			"etcd_server_quota_backend_bytes 12345",
			"etcd_server_proposals_pending 0",
		} {
			f.expect(line, slices.Contains(lines, line), true)
		}
	})
}

func TestCORS(t *testing.T) {
	for allowed, want := range map[string]string{
		"": "", "*": "*", "https://example.com": "https://example.com", "https://example.org": "",
	} {
		withServer(t, Config{Origins: strings.Fields(allowed)}, func(f *fixture) {
			r := httptest.NewRequestWithContext(f.ctx, "OPTIONS", "http://localhost/v3/kv/put", nil)
			r.Header.Set("Origin", "https://example.com")
			w := httptest.NewRecorder()
			f.server.http.Handler.ServeHTTP(w, r)
			f.expect("preflight succeeds", w.Code == 200, want != "")
			f.expect("allowed origin", w.Header().Get("Access-Control-Allow-Origin"), want)
		})
	}
}

func TestHostWhitelist(t *testing.T) {
	v2 := http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})
	withServer(t, Config{Hosts: []string{"good", "::1"}, V2: v2}, func(f *fixture) {
		plain := f.listen(nil).httpClient(1)
		secure := f.listen(testTLS()).httpClient(2)
		for _, path := range []string{"/v3/kv/put", "/v3beta/kv/put", "/v2/keys"} {
			for host, want := range map[string]int{"good": 200, "good:2379": 200, "[::1]:2379": 200, "evil": 421} {
				f.expect(host+path, post(plain, "http://"+host+path, `{"key":"aw=="}`).code, want)
			}
			f.expect("with TLS: "+path, post(secure, "https://evil"+path, `{"key":"aw=="}`).code, 200)
		}
		f.expect("revision", f.node.Status().Revision, 1+2*4)
	})
}

func TestNoGateway(t *testing.T) {
	withServer(t, Config{NoGateway: true}, func(f *fixture) {
		for _, path := range []string{"/v3/kv/put", "/v3beta/kv/put", "/v3alpha/kv/put", lockPath, watchPath} {
			f.expectHTTP("POST "+path, `{"key":"aw=="}`, 404)
		}
		f.expectHTTP("GET /health", "", 200)
		f.expect("WebSocket", f.listen(nil).upgradeStatus("ws://host/v3/watch", ""), 404)
	})
}

// Without package extras, a client learns which feature is missing.
func TestWithoutExtras(t *testing.T) {
	withServer(t, Config{Metrics: noMetrics{}}, func(f *fixture) {
		f.server.config.ServeWebSocket = nil
		f.server.service.config.SaveSnapshot = nil

		f.expectHTTP("GET /metrics", "", 404, "has no metrics")
		f.expectHTTP("POST "+snapshotPath, "{}", 501, "has no snapshots")
		f.expectHTTP("POST /v3/maintenance/hashkv", "{}", 200, `"hash":`)
		f.expect("WebSocket", f.listen(nil).upgradeStatus("ws://host/v3/watch", ""), 501)
	})
}

// webSocket opens a WebSocket as a page from origin would. The connection is nil if the server refuses.
func (p port) webSocket(url, origin string) (*websocket.Conn, *http.Response) {
	dial := func(context.Context, string, string) (net.Conn, error) { return p.Dial() }
	conn, response, _ := websocket.Dial(context.Background(), url, &websocket.DialOptions{
		HTTPClient: &http.Client{Transport: &http.Transport{DialContext: dial}}, HTTPHeader: http.Header{"Origin": {origin}},
	})
	return conn, response
}

func (p port) upgradeStatus(url, origin string) int {
	_, response := p.webSocket(url, origin)
	return response.StatusCode
}

// withWebSocket calls test with a socket on which a watch of the key "k" has been created. expect reads a message.
func withWebSocket(t *testing.T, c Config, test func(f *fixture, conn *websocket.Conn, expect func(fragment string))) {
	withServer(t, c, func(f *fixture) {
		conn, _ := f.listen(nil).webSocket("ws://localhost/v3/watch", "")
		defer conn.CloseNow() //nolint:errcheck // the test may have closed it
		conn.SetReadLimit(-1)
		// net/http interrupts its read with a deadline when it hands the connection over. If a message ended that read
		// first, bufconn could apply the deadline to a later one.
		synctest.Wait()
		expect := func(fragment string) {
			t.Helper()
			_, message, err := conn.Read(f.ctx)
			f.expect(fmt.Sprintf("%s in %.200s, %v", fragment, message, err), bytes.Contains(message, []byte(fragment)), true)
			f.expect("one object", json.Valid(message) && !bytes.Contains(message, []byte("\n")), true)
		}

		f.noError(conn.Write(f.ctx, websocket.MessageText, []byte(`{"create_request":{"key":"aw=="}}`)))
		expect(`"created":true`)
		test(f, conn, expect)
	})
}

func TestWebSocketOrigins(t *testing.T) {
	withServer(t, Config{Origins: []string{"https://good"}, Hosts: []string{"host"}}, func(f *fixture) {
		p := f.listen(nil)
		f.expect("other origin", p.upgradeStatus("ws://host/v3/watch", "https://evil"), 403)
		f.expect("other host", p.upgradeStatus("ws://evil/v3/watch", "https://good"), 421)
		conn, response := p.webSocket("ws://host/v3/watch", "https://good")
		f.expect("allowed", response.StatusCode, 101)
		f.noError(conn.CloseNow())
	})
}

func TestWebSocketMessages(t *testing.T) {
	withWebSocket(t, Config{}, func(f *fixture, conn *websocket.Conn, expect func(string)) {
		time.Sleep(time.Hour / 2)
		f.apply(put("k", strings.Repeat("v", 300_000)))
		expect(`"value":"dnZ2`)

		longKey := strings.Repeat("A", 100_000)
		f.noError(conn.Write(f.ctx, websocket.MessageBinary, []byte(`{"create_request":{"key":"`+longKey+`"}}`)))
		expect(`"watch_id":"1"`)
	})
}

func TestWebSocketMessageLimit(t *testing.T) {
	withWebSocket(t, Config{RequestBytes: 1}, func(f *fixture, conn *websocket.Conn, expect func(string)) {
		go func() {
			_ = conn.Write(f.ctx, websocket.MessageText, []byte(`"`+strings.Repeat("A", 2<<20))) // is cut off
		}()
		expect(`"code":8`)
		_, _, err := conn.Read(f.ctx)
		f.expect("status", websocket.CloseStatus(err), websocket.StatusNormalClosure)
		f.expectNoStreams()
	})
}

// expectNoStreams checks that the gateway has noticed that its clients have left.
func (f *fixture) expectNoStreams() {
	synctest.Sleep(time.Second)
	for range f.server.exchanges.Range {
		f.t.Error("the stream is still being served")
	}
}

// As in etcd, a watch continues after an invalid message. It must still end with its client.
func TestWebSocketEndsWithItsClient(t *testing.T) {
	for name, messages := range map[string][]string{
		"nothing":         nil,
		"empty":           {""},
		"incomplete":      {`{"create_request":`},
		"not JSON":        {"ping", "ping"},
		"not a request":   {`"ping"`, `{"progress_request":{}}`},
		"invalid field":   {`{"create_request":{"key":"!"}}`},
		"beyond the size": {"ping", strings.Repeat("A", 2<<20)},
	} {
		for how, leave := range map[string]func(*websocket.Conn) error{
			"handshake":    func(c *websocket.Conn) error { return c.Close(websocket.StatusNormalClosure, "") },
			"disconnected": (*websocket.Conn).CloseNow,
		} {
			t.Run(name+"/"+how, func(t *testing.T) {
				withWebSocket(t, Config{RequestBytes: 1}, func(f *fixture, conn *websocket.Conn, expect func(string)) {
					ctx, cancel := context.WithTimeout(f.ctx, time.Minute)
					defer cancel()
					for _, message := range messages {
						f.noError(conn.Write(ctx, websocket.MessageText, []byte(message)))
					}
					synctest.Wait()
					f.apply(put("k", "v"))
					expect(`"value":"dg=="`)

					f.noError(leave(conn))
					f.expectNoStreams()
				})
			})
		}
	}
}

// The server stops reading while a client doesn't take its responses, so only a write can notice that it has left.
func TestWebSocketEndsWithClientThatDoesNotRead(t *testing.T) {
	withWebSocket(t, Config{}, func(f *fixture, conn *websocket.Conn, _ func(string)) {
		go func() {
			for conn.Write(f.ctx, websocket.MessageText, []byte(`{"create_request":{"key":"aw=="}}`)) == nil {
				continue
			}
		}()
		synctest.Wait()

		f.noError(conn.CloseNow())
		f.expectNoStreams()
	})
}

func TestWebSocketKeepAliveEndsAfterInvalidMessage(t *testing.T) {
	withServer(t, Config{}, func(f *fixture) {
		conn, _ := f.listen(nil).webSocket("ws://localhost/v3/lease/keepalive", "")
		synctest.Wait() // see withWebSocket
		f.noError(conn.Write(f.ctx, websocket.MessageText, []byte("ping")))

		_, _, err := conn.Read(f.ctx)
		f.expect("status", websocket.CloseStatus(err), websocket.StatusNormalClosure)
		f.expectNoStreams()
	})
}

func TestStreamedPostEndsWithItsClientAfterInvalidMessage(t *testing.T) {
	withServer(t, Config{}, func(f *fixture) {
		conn, err := f.listen(nil).Dial()
		f.noError(err)
		const body = `{"create_request":{"key":"aw=="}} ping`
		const head = "POST /v3/watch HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n"
		_, err = fmt.Fprintf(conn, "%s%x\r\n%s\r\n", head, len(body), body)
		f.noError(err)
		synctest.Wait()

		f.noError(conn.Close())
		f.expectNoStreams()
	})
}

func TestShutdownDoesNotWaitForWebSocket(t *testing.T) {
	withWebSocket(t, Config{}, func(f *fixture, _ *websocket.Conn, _ func(string)) {
		began := time.Now()
		f.noError(f.server.Shutdown(f.ctx))
		f.expect("virtual time", time.Since(began) <= 2*admission.DrainInterval, true)
	})
}

func TestOptionalEndpoints(t *testing.T) {
	v2 := http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})
	for code, config := range map[int]Config{404: {}, 200: {V2: v2, Profile: true}} {
		withServer(t, config, func(f *fixture) {
			f.expectHTTP("GET /v2/keys", "", code)
			f.expectHTTP("GET /debug/pprof/", "", code)
		})
	}
}
