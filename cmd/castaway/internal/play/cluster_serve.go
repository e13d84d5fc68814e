package play

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/web"
)

// servedCluster is a simulated cluster that serves etcd's API on localhost, with one TCP port per member.
type servedCluster struct {
	cluster *simserver.Cluster
	members int
	ports   *simserver.Ports
	serving sync.WaitGroup

	mu sync.Mutex
	// out is the standard output. Writers must hold mu, because several goroutines print.
	out io.Writer
	// clients is the number of client connections accepted so far, including closed connections.
	clients int
}

// run serves a simulated cluster and executes the commands read from console, until ctx is canceled, the user quits or
// --for expires. It then checks the client history.
func (o *clusterOptions) run(ctx context.Context, config raftsim.Config, console io.Reader, out io.Writer) error {
	world, err := raftsim.New(config)
	if err != nil {
		return err
	}
	s := &servedCluster{members: config.Members, out: out}
	simserver.Elect(world) // without a leader, clients wait
	s.cluster = simserver.Start(world, s.printEvent)
	defer s.stop()
	if err := s.cluster.Await(ctx, hasStarted); err != nil {
		return cli.Failure(err)
	}
	urls, err := s.listen(o.port)
	if err != nil {
		return cli.Failure(err)
	}
	s.printf("castaway: %d members serve etcd's API. For etcdctl:\n  export ETCDCTL_ENDPOINTS=%s\n",
		s.members, strings.Join(urls, ","))
	ctx, quit := context.WithCancel(ctx)
	defer quit()
	if o.playground {
		if err := o.openPlayground(ctx, s); err != nil {
			return cli.Failure(err)
		}
	}
	if o.duration > 0 {
		time.AfterFunc(o.duration, quit)
	}
	if o.seed != "" {
		go faults.Inject(ctx, s.cluster, faults.Config{Seed: config.Seed})
	}
	go s.runConsole(console, quit)
	<-ctx.Done()
	return o.finish(s)
}

// openPlayground starts serving the browser UI for s, prints its URL, and opens a browser unless --no-open is set.
func (o *clusterOptions) openPlayground(ctx context.Context, s *servedCluster) error {
	assets, built := web.Page()
	if !built {
		return errNoPlayground
	}
	port := uint16(defaultPort)
	if o.port == 0 {
		port = 0
	}
	url, err := s.servePlayground(ctx, assets, port, o.bug)
	if err != nil {
		return err
	}
	s.printf("castaway: watch it and inject faults at %s\n", url)
	if !o.noOpen {
		openBrowser(url)
	}
	return nil
}

// printf writes formatted text to s.out. It is safe for concurrent use.
func (s *servedCluster) printf(format string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	fmt.Fprintf(s.out, format, args...) //nolint:errcheck // nowhere to report it
}

// printEvent prints e if it has a one-line description, as elections and crashes do. It omits watch activity and
// responses to clients, which can be numerous.
func (s *servedCluster) printEvent(e *trace.Event) {
	switch e.Kind {
	case trace.OpCompleted, trace.WatchOpened, trace.WatchDelivered, trace.WatchClosed:
		return
	case trace.ActionDone:
		switch e.Action.(type) {
		case action.StartWatch, action.StopWatch, action.RequestProgress:
			return
		}
	default:
	}
	if line, ok := scenario.FormatEvent(e); ok {
		s.printf("%s\n", line)
	}
}

// listen serves the members on consecutive localhost ports starting at firstPort, and returns their URLs. If firstPort
// is 0, it uses any free ports.
func (s *servedCluster) listen(firstPort uint16) (urls []string, err error) {
	s.ports, err = s.cluster.Listen(simserver.ListenConfig{FirstPort: firstPort, NextClientName: s.nextClientName})
	if err != nil {
		return nil, fmt.Errorf("%w; choose other ports with --port", err)
	}
	return s.ports.URLs(), nil
}

// nextClientName returns the simulator's client name for a new connection: c1, c2 and so on.
func (s *servedCluster) nextClientName() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.clients++
	return fmt.Sprint("c", s.clients)
}

// runConsole executes the user's commands until "quit" or the end of the input.
func (s *servedCluster) runConsole(console io.Reader, quit func()) {
	for lines := bufio.NewScanner(console); lines.Scan(); {
		switch line := strings.TrimSpace(lines.Text()); line {
		case "":
		case "quit", "exit":
			quit()
			return
		case "help":
			s.printf("%s", clusterHelp)
		case "status":
			s.cluster.Observe(func(w *raftsim.World) { s.printf("%s", formatMembers(w)) })
		default:
			a, err := s.cluster.ParseAction(line)
			if err == nil {
				err = s.cluster.Do(a)
			}
			if err != nil {
				s.printf("%v\n", err)
			}
		}
	}
}

// hasStarted reports whether simulated time in w is past zero. Until then, the run can't be written as a scenario.
func hasStarted(w *raftsim.World) bool { return w.Now() > 0 }

// clusterHelp lists the commands that the console of castaway cluster accepts.
const clusterHelp = `  isolate leader, partition S1 | S2       partition the network; heal undoes it
  crash S1, kill S1, restart              a crash loses unsynced data, a kill does not
  pause S1, resume                        stop a process for a while
  transfer S2                             transfer leadership
  disk S1 slow 100, disk S1 full 0B       also fail-sync, lose-sync and repair
  pause client c1 5s, disconnect c1       c1 is the first connection
  when op-arrived of put drop response    the next put takes effect, but its response is lost
  end-faults                              end all faults
  status, quit
`

// formatMembers returns the output of the console's status command: one line per member, with its role, term and
// revision.
func formatMembers(w *raftsim.World) string {
	var text strings.Builder
	for _, id := range w.MemberIDs() {
		m := w.Member(id)
		state := fmt.Sprintf("%v of term %d, revision %d", m.Role, m.Term, m.Revision)
		switch {
		case !m.Up:
			state = "down"
		case m.Paused:
			state = "paused"
		case m.Isolated:
			state += ", isolated"
		}
		fmt.Fprintf(&text, "  %s  %s\n", raft.Name(id), state)
	}
	return text.String()
}

// stop shuts down the simulation and its listeners, and waits for the playground's HTTP server to exit.
func (s *servedCluster) stop() {
	s.cluster.Close()
	if s.ports != nil {
		_ = s.ports.Close() // the run is over
	}
	s.serving.Wait()
}

// finish checks the client history of s, prints the verdict, and writes the files for --save and --record.
func (o *clusterOptions) finish(s *servedCluster) error {
	err, checked := s.cluster.Check(), s.cluster.Checked()
	switch {
	case errors.Is(err, simserver.ErrNoRequests):
		s.printf("no client has sent a request: there is nothing to check\n")
		err = nil
	case err != nil:
		s.printf("verdict: violation: %v\n", err)
		err = cli.ErrCheckFailed
	case checked.Excuse != "":
		s.printf("verdict: excused (%s)\n", checked.Excuse)
	default:
		s.printf("verdict: linearizable (%v)\n", checked)
	}
	if failed := errors.Join(save(o.save, s.cluster.WriteScenario), save(o.record, s.cluster.WriteHistory)); failed != nil {
		return cli.Failure(failed)
	}
	return err
}

// save calls write with the named file, unless the name is "".
func save(name string, write func(io.Writer) error) error {
	if name == "" {
		return nil
	}
	file, err := os.Create(name)
	if err != nil {
		return err
	}
	return errors.Join(write(file), file.Close())
}
