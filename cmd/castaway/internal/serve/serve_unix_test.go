//go:build unix

package serve

import (
	"net"
	"net/url"
	"os"
	"testing"
)

func TestStaleSocket(t *testing.T) {
	t.Chdir(t.TempDir())
	listen := func(name string) ([]listener, error) {
		return listenAll(t.Context(), []*url.URL{{Scheme: "unix", Host: name}})
	}
	if err := os.WriteFile("file", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		all, err := listen("socket")
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"socket", "file"} {
			if _, err := listen(name); err == nil {
				t.Fatalf("the %s was replaced", name)
			}
		}
		all[0].Listener.(*net.UnixListener).SetUnlinkOnClose(false) // as after kill -9
		if err := all[0].Close(); err != nil {
			t.Fatal(err)
		}
	}
}
