package kubernetes

import (
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// await waits for a condition. The limit only turns a hang into a message.
func await(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for began := time.Now(); !holds(); time.Sleep(100 * time.Millisecond) {
		if t.Failed() || time.Since(began) > 3*time.Minute+2**compaction {
			t.Fatal("gave up waiting for", what)
		}
	}
}

func command(t *testing.T, program string, args ...string) *exec.Cmd {
	t.Helper()
	path := filepath.Join("../../../bin/compat", program)
	if _, err := os.Stat(path); err != nil {
		t.Fatalf("%v: make soak PART=kubernetes builds it", err)
	}
	return exec.CommandContext(t.Context(), path, args...)
}

// run returns what a program prints. It must succeed.
func run(t *testing.T, program string, args ...string) string {
	t.Helper()
	out, err := command(t, program, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %v: %v\n%.4000s", program, args, err, out)
	}
	return string(out)
}

// process is a program that runs until it is killed or the test ends. If the test fails, it shows the end of the
// output.
type process struct {
	*exec.Cmd
	stdin io.Writer
	log   string
}

func start(t *testing.T, program string, args ...string) *process {
	t.Helper()
	log, err := os.CreateTemp(t.ArtifactDir(), program+"-*.log")
	must(t, err)
	defer log.Close() //nolint:errcheck // the process has its own
	p := &process{Cmd: command(t, program, args...), log: log.Name()}
	p.Stdout, p.Stderr = log, log
	p.stdin, err = p.StdinPipe()
	must(t, err)
	must(t, p.Start())
	t.Cleanup(func() {
		p.kill()
		out := p.output()
		if t.Failed() {
			t.Logf("%s ends with:\n%s", program, out[max(0, len(out)-3000):])
		}
	})
	return p
}

func (p *process) kill() {
	_ = p.Process.Kill() // it may have ended
	_ = p.Wait()
}

func (p *process) output() string {
	out, _ := os.ReadFile(p.log) // start has made it
	return string(out)
}

func freePort(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	must(t, l.Close())
	_, port, err := net.SplitHostPort(l.Addr().String())
	must(t, err)
	return port
}

// startStore starts castaway or etcd.
func startStore(t *testing.T, program, url, dir string, flags ...string) *process {
	t.Helper()
	if program == "castaway" {
		flags = append([]string{"serve"}, flags...)
	}
	p := start(t, program, append(flags, "--data-dir", dir, "--listen-client-urls", url, "--advertise-client-urls", url,
		"--listen-peer-urls", "http://127.0.0.1:0", "--watch-progress-notify-interval", "5s")...) // as kubeadm sets it
	await(t, program, func() bool {
		return command(t, "etcdctl", "--endpoints", url, "endpoint", "health").Run() == nil
	})
	return p
}
