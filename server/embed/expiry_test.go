package embed

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"log/slog"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/castaway-kv/castaway/internal/testutil/certtest"
)

func TestExpiryClosesConnections(t *testing.T) {
	const soon, late = 10 * time.Second, time.Minute
	for name, c := range map[string]struct {
		// chains has the remaining lifetimes of the certificates, from the client's own to its authority's.
		chains [][]time.Duration
		want   time.Duration
	}{
		"the client's":      {[][]time.Duration{{soon, late}}, soon},
		"self-signed":       {[][]time.Duration{{soon}}, soon},
		"an intermediate":   {[][]time.Duration{{late, soon, late}}, soon},
		"the authority's":   {[][]time.Duration{{late, soon}}, late},
		"one of two chains": {[][]time.Duration{{late, soon, late}, {late, late, late}}, late},
	} {
		synctest.Test(t, func(t *testing.T) {
			settings := TLS{CAFile: certtest.NewAuthority(t, "ca").WriteFile(t)}
			guard, err := settings.requireClientCertificates(new(tls.Config), slog.New(slog.DiscardHandler))
			if err != nil {
				t.Fatal(err)
			}

			began := time.Now()
			client, server := net.Pipe()
			conn := &guardedConn{server, guard}
			for _, lifetimes := range c.chains {
				var chain []*x509.Certificate
				for _, lifetime := range lifetimes {
					chain = append(chain, &x509.Certificate{NotAfter: began.Add(lifetime)})
				}
				guard.chains[conn] = append(guard.chains[conn], chain)
			}

			go guard.run(t.Context())
			_ = client.SetDeadline(began.Add(2 * late))
			_, _ = io.ReadAll(client)
			if got := time.Since(began); got <= c.want || got > c.want+reloadInterval {
				t.Errorf("%s: the connection lasts %v, want %v", name, got, c.want)
			}
		})
	}
}
