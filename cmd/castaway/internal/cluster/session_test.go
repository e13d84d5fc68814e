package cluster

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/testutil/certtest"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// parse returns the options for a command line. The argument FILE is replaced by a file with the given statements,
// and the argument COMMAND by a program that exists.
func parse(t *testing.T, line, statements string) (*options, error) {
	t.Helper()
	args := strings.Fields(line)
	for i, arg := range args {
		switch arg {
		case "COMMAND":
			args[i] = os.Args[0]
		case "FILE":
			args[i] = filepath.Join(t.TempDir(), "test.scenario")
			if err := os.WriteFile(args[i], []byte("castaway 1\n"+statements+"\n"), 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}

	var o options
	var cmd cobra.Command
	o.addFlags(cmd.Flags())
	if err := cmd.ParseFlags(args); err != nil {
		return nil, err
	}
	return &o, o.complete(&cmd, cmd.Flags().Args())
}

func mustParse(t *testing.T, line, statements string) *options {
	t.Helper()
	o, err := parse(t, line, statements)
	if err != nil {
		t.Fatal(err)
	}
	return o
}

// startSession starts a session without ports, for use in a synctest bubble.
func startSession(t *testing.T, line, statements string) *session {
	t.Helper()
	o := mustParse(t, line, statements)
	s, err := newSession(t.Context(), o, trial{o.plan.First, o.only}, newEventLog())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.close)
	s.awaitLeader(t.Context())
	return s
}

// putFor sends a put every second, to each member in turn, and ignores errors.
func putFor(ctx context.Context, s *session, seconds int) {
	for i := 0; i < seconds && ctx.Err() == nil; i++ {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		_, _ = s.cluster.Member(raft.ID(1+i%3)).Do(ctx, kv.PutRequest{Key: "k", Value: "v"})
		<-ctx.Done()
		cancel()
	}
}

func statusOf(r *result) cli.ExitStatus { return exitStatus[seedtest.ConcludeAlone(r).Verdict] }

func mustExecute(t *testing.T, s *session, command string) {
	t.Helper()
	if _, err := s.execute(command); err != nil {
		t.Fatalf("%s: %v", command, err)
	}
}

func TestInvalidFlags(t *testing.T) {
	for line, want := range map[string]string{
		"--seeds 3":                            "--seeds needs a command",
		"--seeds 3 pytest tests":               "put -- before a command",
		"--seeds 3 pytest":                     "--seeds needs a command",
		"--seeds 3 --":                         "expected a command after --",
		"--seeds 0 -- COMMAND":                 "expected a positive number",
		"--seeds 2 --faults 1 -- COMMAND":      "--faults selects faults of one seed",
		"--seeds 2 --seed 5 -- COMMAND":        "use --first-seed",
		"--seeds 2 --save x -- COMMAND":        "--save applies to one run",
		"--seed 1 --faults 1,x":                "expected fault numbers",
		"--seed 1 --faults 2.0":                "expected fault numbers",
		"--faults 2":                           "--faults needs --seed",
		"--save nowhere/run":                   "there is no directory nowhere",
		"--seed -1":                            "expected a seed or random",
		"--without nonsense":                   "nonsense",
		"--shard 0/2 -- COMMAND":               "a shard needs several seeds",
		"--for 1s --save x -- COMMAND":         "--save applies to one run",
		"--for -1s":                            "expected a time",
		"--timeout 0s -- COMMAND":              "--timeout must be positive",
		"--jobs 2 --port 2379 -- COMMAND":      "--port can't be shared",
		"--members 5 FILE":                     "--members does not apply to FILE",
		"--addr 127.0.0.1:2379":                "without a port",
		"--client-cert-auth":                   "needs --auto-tls",
		"--auto-tls --cert-file x":             "generates all certificates",
		"-- a-program-that-is-nowhere-to-find": "COMMAND can't be run",
	} {
		if _, err := parse(t, line, "run 1s"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", line, err, want)
		}
	}
}

func TestSessionStatus(t *testing.T) {
	for _, test := range []struct {
		name, args, file, console string
		puts                      int
		want                      cli.ExitStatus
		finding                   string
	}{
		{name: "healthy", puts: 3, want: cli.StatusOK, finding: "ok    the cluster itself kept"},
		{name: "no client", want: cli.StatusUndecided, finding: "nothing was tested"},
		{name: "only the console's client", console: "client you put a 1", want: cli.StatusUndecided},
		{name: "only the file's clients", args: "FILE", file: "client a register r\nrun 1s", want: cli.StatusUndecided},
		{name: "comments and blank lines", console: "# a comment\n\n  status\nhelp", puts: 3, want: cli.StatusOK},
		{name: "a fault that is impossible now", console: "crash S1\ncrash S1\nrestart", puts: 5, want: cli.StatusOK},
		{
			name: "a fault outside the model", console: "disk S2 corrupt-value k", puts: 3,
			want: cli.StatusUndecided, finding: "does not say beyond-model",
		},
		{name: "unknown action", console: "explode S1\nheal", puts: 3, want: cli.StatusBadInput, finding: "explode S1"},
		{name: "unknown member", console: "crash S9", puts: 3, want: cli.StatusBadInput},
		{name: "an expectation at the console", console: "expect leader none", puts: 3, want: cli.StatusBadInput},
		{name: "a line that is too long", console: strings.Repeat("x", 2*maxCommandBytes), puts: 3, want: cli.StatusBadInput},
		{
			name: "a condition that is never met", console: "when op-arrived of txn drop response", puts: 3,
			want: cli.StatusUndecided, finding: "never happened",
		},
		{
			name: "expectations hold", args: "FILE", puts: 5, want: cli.StatusOK, finding: "ok    expect value k v",
			file: "at 2s crash S3\nrun 3s\nexpect count member-crashed 1\nexpect value k v",
		},
		{
			name: "an expectation fails", args: "FILE", file: "run 3s\nexpect count member-crashed 5", puts: 3,
			want: cli.StatusFailed, finding: "FAIL  expect count member-crashed 5: found 0",
		},
		{
			name: "an expectation sees the console", args: "FILE", file: "run 3s\nexpect count member-crashed 0",
			console: "crash S3", puts: 3, want: cli.StatusFailed,
		},
		{
			name: "a goal is missed", args: "FILE", file: "run 3s\ngoal 'crash' member-crashed\nexpect goals",
			puts: 3, want: cli.StatusFailed,
		},
		{name: "another verdict", args: "FILE", file: "run 3s\nexpect verdict violation", puts: 3, want: cli.StatusFailed},
		{
			name: "the file's faults come too late", args: "FILE", file: "at 50s crash S1\nrun 60s", puts: 3,
			want: cli.StatusUndecided, finding: "at 50s crash S1",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := startSession(t, test.args, test.file)
				s.runConsole(strings.NewReader(test.console))
				putFor(t.Context(), s, test.puts)
				time.Sleep(time.Second)
				s.end()
				r := s.check("")
				if text := fmt.Sprint(r.findings, r.Reason) + seedtest.ConcludeAlone(r).Reason; statusOf(r) != test.want || !strings.Contains(text, test.finding) {
					t.Errorf("status %d, want %d and %q:\n%s", statusOf(r), test.want, test.finding, text)
				}
			})
		})
	}
}

// A script that has only waited for the cluster has tested nothing.
func TestHealthCheckIsNoClient(t *testing.T) {
	s := startSession(t, "--port 0", "")
	if err := s.listen(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{"/health", "/readyz", "/livez", "/metrics"} {
		_ = certtest.Get(s.ports.URLs()[0]+path, nil) // on a slow machine, a check may time out
	}
	s.end()
	if r := s.check(""); statusOf(r) != cli.StatusUndecided {
		t.Errorf("status %d: %v", statusOf(r), r.Summary)
	}
}

// Only with --addr are the members reachable at another address, and the control API never is.
func TestListenAddress(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has the address 127.0.0.2")
	}
	depth.SkipIfShort(t, "it listens on all interfaces for a moment")

	isReachable := func(url string) bool {
		conn, err := net.Dial("tcp", strings.Replace(url, "http://127.0.0.1", "127.0.0.2", 1))
		return err == nil && conn.Close() == nil
	}

	for flags, want := range map[string]bool{"": false, "--addr 0.0.0.0": true} {
		s := startSession(t, "--port 0 "+flags, "")
		if err := s.listen(t.Context()); err != nil {
			t.Fatal(err)
		}
		if url := s.ports.URLs()[0]; !strings.HasPrefix(url, "http://127.0.0.1:") {
			t.Errorf("%q: the advertised URL is %s", flags, url)
		}
		if member, control := isReachable(s.ports.URLs()[0]), isReachable(s.control.url); member != want || control {
			t.Errorf("%q: the member is reachable: %v; the control API: %v", flags, member, control)
		}
	}
}

// A violation is Castaway's bug, unless FILE has asked for it.
func TestViolation(t *testing.T) {
	source, _ := examples.Bug("commit-old-term")
	run, err := scenario.Parse(source)
	if err != nil {
		t.Fatal(err)
	}

	source = strings.TrimPrefix(source, "castaway 1")
	synctest.Test(t, func(t *testing.T) {
		s := startSession(t, "FILE", source)
		time.Sleep(time.Duration(run.Length()))
		s.end()
		if r := s.check(""); !strings.Contains(r.text(r.Reason), "violated a guarantee, as expected") || statusOf(r) != cli.StatusUndecided {
			t.Errorf("expected, but without clients: status %d:\n%s", statusOf(r), r.text(r.Reason))
		}
		s.file = nil
		if r := s.check("exit status 1"); statusOf(r) != cli.StatusBug || !strings.Contains(r.Reason, "Castaway has a bug") {
			t.Errorf("unexpected: status %d:\n%s", statusOf(r), r.text(r.Reason))
		}
	})
}

// However faults are ended, the random ones stay off until start-faults.
func TestEndFaultsStopsRandomFaults(t *testing.T) {
	for _, test := range []struct{ args, file, command string }{
		{command: "end-faults"},
		{command: "settle 60s"},
		{args: "FILE", file: "at 29s end-faults\nrun 30s", command: "status"},
		{args: "--faults-for 25s", command: "status"},
	} {
		t.Run(test.args+" "+test.command, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := startSession(t, "--seed 1 "+test.args, test.file)
				time.Sleep(10 * time.Second)
				if list := s.cluster.Faults(); len(list) > 0 {
					t.Fatalf("faults before the first request: %v", list)
				}

				putFor(t.Context(), s, 30)
				mustExecute(t, s, test.command)
				before := len(s.cluster.Faults())
				putFor(t.Context(), s, 30)
				status := s.status()
				if after := len(s.cluster.Faults()); before == 0 || after != before || status.RandomFaults {
					t.Errorf("%d faults before, %d after; status:\n%v", before, after, status)
				}

				if len(status.Members) == 0 {
					t.Error("the status lists no members")
				}
				for _, m := range status.Members {
					if m.State == "down" || m.State == "paused" || m.Isolated || status.Leader == "" {
						t.Errorf("the cluster has not recovered:\n%v", status)
					}
				}

				mustExecute(t, s, "start-faults")
				putFor(t.Context(), s, 20)
				if list := s.cluster.Faults(); len(list) == before || !strings.HasPrefix(list[before].ID, "1.") {
					t.Errorf("after start-faults: %v", list)
				}
			})
		})
	}
}

// castaway eventually leaves the random faults as it found them, unless another check or command needs them off.
func TestResumeFaults(t *testing.T) {
	for _, test := range []struct {
		args, commands string
		resumes        bool
	}{
		{"--seed 1", "suspend-faults resume-faults", true},
		{"--seed 1", "suspend-faults suspend-faults resume-faults", true}, // the first sender was killed
		{"--seed 1", "end-faults suspend-faults resume-faults", false},
		{"--seed 1", "suspend-faults end-faults resume-faults", false},
		{"", "suspend-faults resume-faults", false},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := startSession(t, test.args, "")
			putFor(t.Context(), s, 5)
			for command := range strings.FieldsSeq(test.commands) {
				mustExecute(t, s, command)
			}
			before := len(s.cluster.Faults())
			putFor(t.Context(), s, 20)
			if after := len(s.cluster.Faults()); (after > before) != test.resumes {
				t.Errorf("%+v: %d faults before, %d after", test, before, after)
			}
		})
	}
}

// A fault that follows end-faults is not undone by the random faults that were still winding down.
func TestFaultAfterEndFaults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSession(t, "--seed 1", "")
		putFor(t.Context(), s, 10)
		s.runConsole(strings.NewReader("end-faults\nisolate S2"))
		time.Sleep(5 * time.Second)
		if status := s.status(); !status.Members[1].Isolated {
			t.Errorf("status:\n%v", status)
		}
	})
}

func TestEventLogNeverBlocks(t *testing.T) {
	log := newEventLog()
	for range cap(log.lines) + 7 {
		log.print("event")
	}
	var out strings.Builder
	log.start(&out)()
	if n := strings.Count(out.String(), "event\n"); n != cap(log.lines) || !strings.Contains(out.String(), "7 lines") {
		t.Errorf("%d lines, and at the end %q", n, lastLines(out.String(), 1))
	}
}

func TestOriginsAndHosts(t *testing.T) {
	for flags, want := range map[string][2]int{
		"":                       {http.StatusForbidden, http.StatusMisdirectedRequest},
		"--advertise-addr store": {http.StatusForbidden, http.StatusOK},
		"--cors http://a,http://page --host-whitelist store": {http.StatusOK, http.StatusOK},
	} {
		s := startSession(t, "--port 0 "+flags, "")
		if err := s.listen(t.Context()); err != nil {
			t.Fatal(err)
		}

		for _, url := range []string{strings.Replace(s.ports.URL(1), "store", "127.0.0.1", 1), s.reliableURL} {
			status := func(host, origin string) int {
				r, _ := http.NewRequestWithContext(t.Context(), "GET", url+"/version", nil) // the URL is valid
				r.Host = host
				r.Header.Set("Origin", origin)
				response, err := http.DefaultClient.Do(r)
				if err != nil {
					t.Fatal(err)
				}
				_ = response.Body.Close() // only the status matters
				return response.StatusCode
			}
			if got := [2]int{status("localhost", "http://page"), status("store", "http://store")}; got != want {
				t.Errorf("%q, %s: another origin and another host get %v, want %v", flags, url, got, want)
			}
		}
	}
}
