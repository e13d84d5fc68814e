//go:build unix

package compat

import (
	"flag"
	"io"
	"net"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/golden"
)

var withEtcd35 = flag.Bool("etcd35", false, "build etcd 3.5, and compare the v2 API with it")

// v2Server is a server with the v2 API, and a shell in which $V2 is its address.
type v2Server struct {
	etcdctl
	address string
}

// onPort proxies a TCP port to a server, because old clients do not support Unix sockets.
func onPort(t *testing.T, p process) v2Server {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { _ = l.Close() })
	pass := func(to, from net.Conn) {
		_, _ = io.Copy(to, from) // the other side notices
		_ = to.Close()
	}

	go func() {
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			server, err := net.Dial("unix", p.plain)
			if err != nil {
				_ = client.Close()
				continue
			}
			go pass(server, client)
			go pass(client, server)
		}
	}()
	return v2Server{etcdctl{buildEtcdctl(t), p.endpoint(), t.TempDir()}, l.Addr().String()}
}

// startOurV2 and startTheirV2 return servers at the index 3, with which etcd begins.
func startOurV2(t *testing.T) v2Server {
	t.Helper()
	s := onPort(t, startCastaway(t, "--enable-v2", "--unsafe-no-fsync"))
	s.succeed(t, "etcdctl put x 1; etcdctl del x")
	return s
}

func startTheirV2(t *testing.T) v2Server {
	t.Helper()
	if !*withEtcd35 {
		t.Skip("needs etcd 3.5: make soak PART=compat runs it")
	}
	program := build(t, "3.5/etcd", "etcd35", "go.etcd.io/etcd/server/v3")
	dir := t.TempDir() // etcd 3.5 knows only sockets in its working directory
	s := onPort(t, process{plain: dir + "/v2:0"})
	s.background(t, "cd "+dir+"; "+program+" --enable-v2 --unsafe-no-fsync --log-level error"+
		" --listen-client-urls unix://v2:0 --advertise-client-urls unix://v2:0 --listen-peer-urls http://127.0.0.1:0")
	s.succeed(t, "until curl -si "+s.address+"/v2/keys | grep 'Etcd-Index: 3'; do sleep 0.05; done")
	return s
}

var (
	// step is a command in a transcript, and the lines that it prints.
	step = regexp.MustCompile("(?m)^\\$ .*\n([^$`\n].*\n)*")
	// timeToLive depends on the clock. The tests of package apiv2 check it in virtual time.
	timeToLive = regexp.MustCompile(`"expiration":"[^"]+"(,"ttl":-?\d+)?`)
)

// replay runs the commands of a transcript, each after a prelude, and compares what they print. With -update,
// it records that if s is the reference for the file.
func (s v2Server) replay(t *testing.T, file, prelude string, isReference bool) {
	t.Helper()
	if _, err := exec.LookPath("curl"); err != nil {
		t.Skip("needs curl")
	}

	text, err := os.ReadFile(file)
	must(t, err)
	if !step.Match(text) {
		t.Fatal(file, "has no commands")
	}

	recorded := step.ReplaceAllStringFunc(string(text), func(old string) string {
		command, want, _ := strings.Cut(old, "\n")
		got := s.run(t, "export no_proxy=127.0.0.1; V2=http://"+s.address+"/v2; "+prelude+command[2:])
		if timeToLive.ReplaceAllString(got, "TTL") == timeToLive.ReplaceAllString(want, "TTL") {
			return old
		}
		if !isReference {
			t.Errorf("%s\nprints\n%s\nand %s says\n%s", command, got, file, want)
		}
		return command + "\n" + got
	})
	if isReference {
		golden.Check(t, file, recorded)
	}
}

func TestV2Page(t *testing.T) {
	onPort(t, startCastaway(t, "--enable-v2")).replay(t, "../../docs/reference/v2.md", "", true)
}

func TestV2Transcript(t *testing.T) {
	const file = "testdata/v2.transcript"
	const prelude = `curl() { command curl -sD header "$@"; echo $(tr -d '\r' <header | awk '/^(HTTP|X-Etcd-Index)/ ` +
		`{ print $2 }'); }; `
	t.Run("etcd", func(t *testing.T) { startTheirV2(t).replay(t, file, prelude, true) })
	t.Run("castaway", func(t *testing.T) { startOurV2(t).replay(t, file, prelude, false) })
}

func TestV2Python(t *testing.T) {
	python := pythonWithClient(t, "etcd")
	for name, start := range map[string]func(*testing.T) v2Server{"etcd": startTheirV2, "castaway": startOurV2} {
		t.Run(name, func(t *testing.T) {
			s := start(t)
			_, port, _ := net.SplitHostPort(s.address)
			s.dir = "testdata"
			if out, err := s.command(t.Context(), python+" client_v2.py "+port).CombinedOutput(); err != nil {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
}

// The old etcdctl, which uses etcd's client for Go, prints the same with both servers.
func TestV2Etcdctl(t *testing.T) {
	theirs, ours := startTheirV2(t), startOurV2(t)
	program := build(t, "3.5/etcdctl", "etcd35", "go.etcd.io/etcd/etcdctl/v3")
	for _, args := range []string{
		"set /a/b 1", "mk /a/b 2", "mk --in-order /q job", "update /a/b 3", "set --swap-with-value 1 /a/b 4",
		"set --swap-with-value 3 /a/b 4",
		"-o extended get --quorum /a/b", "mkdir /d", "setdir /d", "ls --recursive --sort -p",
		"watch --recursive --after-index 4 /a",
		"rmdir /a", "rmdir /d", "rm --with-index 1 /a/b", "rm --recursive /a", "get /a/b",
		"member list | grep -o 'isLeader.*'",
	} {
		run := func(s v2Server) string {
			return s.at("http://"+s.address).run(t, "ETCDCTL_API=2 "+program+" --no-sync "+args)
		}
		if got, want := run(ours), run(theirs); got != want {
			t.Errorf("etcdctl %s\nprints with etcd\n%s\nand with castaway\n%s", args, indent(want), indent(got))
		}
	}
	ours.succeed(t, "etcdctl get /q/ --prefix | grep job")
}
