//go:build unix

package embed_test

import (
	"net"
	"os"
	"syscall"
	"testing"

	"github.com/castaway-kv/castaway/server/embed"
)

// The socket of a killed server is replaced, but neither one in use nor another file.
func TestStaleSocket(t *testing.T) {
	t.Chdir(t.TempDir())
	check(t, os.WriteFile("file", nil, 0o600))
	killed, err := net.ListenUnix("unix", &net.UnixAddr{Name: "socket"})
	check(t, err)
	killed.SetUnlinkOnClose(false)
	check(t, killed.Close())
	start(t, embed.Config{ClientURLs: []string{"unix://socket", "unix://socket"}})
	for _, name := range []string{"socket", "file"} {
		if _, err := embed.Start(embed.Config{ClientURLs: []string{"unix://" + name}}); err == nil {
			t.Errorf("the %s was replaced", name)
		}
	}
}

func TestSocketAndRecordArePrivate(t *testing.T) {
	t.Chdir(t.TempDir())
	defer syscall.Umask(syscall.Umask(0))
	check(t, os.WriteFile("history", nil, 0o666))
	start(t, embed.Config{ClientURLs: []string{"unix://client"}, MetricsURLs: []string{"unix://metrics"}, Record: "history"})
	for _, name := range []string{"client", "metrics", "history"} {
		info, err := os.Stat(name)
		check(t, err)
		if info.Mode().Perm() != 0o600 {
			t.Errorf("%s has the mode %v", name, info.Mode())
		}
	}
}
