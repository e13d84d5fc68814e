package cluster

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/castaway-kv/castaway/etcdtest/inject"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/trace"
	"github.com/castaway-kv/castaway/server"
	"github.com/castaway-kv/castaway/server/extras"
)

// trial selects the random faults of a run.
type trial struct {
	seed uint64
	only seedtest.Selection
}

// session is one run of a simulated cluster.
type session struct {
	*options
	trial   trial
	cluster *inject.Session
	// log receives the cluster's events. It is nil if they are not printed.
	log *eventLog
	// ports and control are nil until listen.
	ports   *simserver.Ports
	control *controlServer
	// reliableURL is the endpoint that no fault touches.
	reliableURL string
	// quit is closed by the command quit.
	quit     chan struct{}
	quitOnce sync.Once

	// commands serializes the commands of the console and the control API, and guards the fields below. It is a channel
	// because its holder waits for simulated time, which a blocked mutex would stop in a synctest bubble.
	commands chan struct{}
	// rounds counts how often the random faults have started again.
	rounds int
	// shouldResume is set while suspend-faults keeps the random faults off.
	shouldResume bool
	// invalid is the error of the first invalid command, or nil.
	invalid error
	ended   bool
}

// newSession starts a cluster, and its random faults if the options enable them. The caller must call close.
func newSession(ctx context.Context, o *options, t trial, log *eventLog) (*session, error) {
	newWorld := simserver.NewElected
	if o.file != nil { // the actions of a file must happen in real time
		newWorld = raftsim.New
	}
	world, err := newWorld(o.config(t.seed))
	if err != nil {
		return nil, err
	}

	s := &session{options: o, trial: t, log: log, quit: make(chan struct{}), commands: make(chan struct{}, 1)}
	s.cluster = inject.NewSession(world, inject.Config{
		Seed: t.seed, Kinds: o.kinds, Only: t.only, OnEvent: s.printEvent,
		Length: o.faultsFor,
	})
	s.cluster.SetTokenTTL(time.Duration(o.tokenTTL) * time.Second)

	// Until its time is past zero, a run can't be written as a scenario.
	if err := s.cluster.Await(ctx, func(w *raftsim.World) bool { return w.Now() > 0 }); err != nil {
		s.close()
		return nil, err
	}

	if o.random {
		// This is round 0. Each command start-faults begins another round.
		s.cluster.StartFaults(0)
	}
	if o.file != nil {
		go s.followFile(o.file.Config().Schedule)
	}
	return s, nil
}

// lock waits until no command is running, and keeps others from starting.
func (s *session) lock() (unlock func()) {
	s.commands <- struct{}{}
	return func() { <-s.commands }
}

// endsFaults reports whether a ends all faults. Random ones must then stop too.
func endsFaults(a action.Action) bool {
	switch a.(type) {
	case action.EndFaults, action.Settle:
		return true
	}
	return false
}

// followFile stops the random faults whenever FILE ends all faults, until the cluster is closed.
func (s *session) followFile(schedule []action.Scheduled) {
	for _, a := range action.Sorted(schedule) {
		isDue := func(w *raftsim.World) bool { return w.Now() >= a.At }
		if endsFaults(a.Action) && s.cluster.Await(context.Background(), isDue) == nil {
			unlock := s.lock()
			s.stopFaults()
			unlock()
		}
	}
}

// printEvent logs e if it has a one-line description, as elections and crashes do.
func (s *session) printEvent(e *trace.Event) {
	if s.log == nil {
		return
	}
	switch e.Kind {
	case trace.OpCompleted, trace.WatchOpened, trace.WatchDelivered, trace.WatchClosed:
		return // too numerous to print
	case trace.ActionDone:
		switch e.Action.(type) {
		case action.StartWatch, action.StopWatch, action.RequestProgress:
			return
		}
	default:
	}
	if line, ok := scenario.FormatEvent(e); ok {
		s.log.print(line)
	}
}

// listen serves etcd's API and the control API.
func (s *session) listen(ctx context.Context) (err error) {
	split := func(list string) []string { return strings.Fields(strings.ReplaceAll(list, ",", " ")) }
	s.ports, err = s.cluster.Listen(simserver.ListenConfig{
		Host: s.addr, AdvertiseHost: s.advertiseAddr, FirstPort: s.port, TLS: s.tls.config,
		CommonName: s.tls.ClientCertAuth, Origins: split(s.origins), Hosts: split(s.hosts),
		AddExtras: extras.Add,
	})
	if err != nil {
		return fmt.Errorf("%w; choose another --port or --addr", err)
	}
	if s.reliableURL, err = s.ports.OpenReliable(); err != nil {
		return err
	}
	s.control, err = startControlServer(ctx, s)
	return err
}

// environment returns the variables through which a program finds the cluster, as NAME=value.
func (s *session) environment() []string {
	urls := s.ports.URLs()
	var hosts []string
	for _, text := range urls {
		_, host, _ := strings.Cut(text, "://")
		hosts = append(hosts, host)
	}
	first := url.URL{Host: hosts[0]}

	return append([]string{
		"ETCDCTL_ENDPOINTS=" + strings.Join(urls, ","),
		"ETCD_ENDPOINTS=" + strings.Join(urls, ","),
		"ETCD_HOSTS=" + strings.Join(hosts, ","),
		"ETCD_HOST=" + first.Hostname(),
		"ETCD_PORT=" + first.Port(),
		fmt.Sprint("CASTAWAY_SEED=", s.trial.seed),
		"CASTAWAY_RELIABLE_ENDPOINT=" + s.reliableURL,
		"CASTAWAY_URL=" + s.control.url,
		"CASTAWAY_TOKEN=" + s.control.token,
	}, s.tls.environment()...)
}

// errEnded is returned for commands that arrive after the end of the run.
var errEnded = errors.New("the run has ended")

// execute runs one command of the console or the control API, and returns its output. If the command is invalid, the
// run can no longer succeed: whoever sent it may not notice that their fault was never injected.
func (s *session) execute(command string) (output string, err error) {
	defer s.lock()()
	if s.ended {
		return "", errEnded
	}

	switch command = strings.TrimSpace(command); command {
	case "help":
		return commandHelp, nil
	case "status":
		return s.status().String(), nil
	case "start-faults":
		s.restartFaults()
		return fmt.Sprintf("random faults start, with seed %d", s.trial.seed), nil
	case "end-transient-faults":
		s.shouldResume = false
		s.cluster.EndTransientFaults()
		return "", nil
	case "suspend-faults":
		s.shouldResume = s.shouldResume || s.cluster.IsInjecting()
		s.cluster.EndTransientFaults()
		return "", nil
	case "resume-faults":
		if s.shouldResume {
			s.restartFaults()
		}
		return "", nil
	case "quit", "exit":
		if len(s.command) > 0 {
			return "", s.rejectLocked(command, errors.New("the cluster ends when COMMAND exits"))
		}
		s.quitOnce.Do(func() { close(s.quit) })
		return "", nil
	}

	switch err := s.act(command); {
	case errors.Is(err, server.ErrStopped):
		return "", errEnded
	case err != nil:
		return "", s.rejectLocked(command, err)
	}
	return "", nil
}

// restartFaults begins another round of random faults.
func (s *session) restartFaults() {
	s.shouldResume = false
	s.rounds++
	s.cluster.StartFaults(s.rounds)
}

// stopFaults ends the random faults until the command start-faults.
func (s *session) stopFaults() {
	s.shouldResume = false
	s.cluster.StopFaults()
}

// act executes a command of simserver.Cluster.Exec.
func (s *session) act(command string) error {
	parsed, _ := s.cluster.ParseCommand(command) // Choose reports the error
	a := parsed.Action
	if x, ok := action.Innermost(a).(action.Invoke); ok && x.Client != scenario.ConsoleClient {
		return fmt.Errorf("%s is an external client: send the request as client %q", x.Client, scenario.ConsoleClient)
	}

	if endsFaults(a) {
		s.stopFaults()
	}
	return s.cluster.Choose(command)
}

// reject records that a command is invalid because of err, and returns err.
func (s *session) reject(command string, err error) error {
	defer s.lock()()
	return s.rejectLocked(command, err)
}

func (s *session) rejectLocked(command string, err error) error {
	if s.invalid == nil && !s.ended {
		s.invalid = fmt.Errorf("the command %.200q is invalid: %w", command, err)
	}
	return err
}

// end stops the simulation, and refuses further commands. The cluster can still be checked and saved.
func (s *session) end() {
	s.cluster.Close() // first, so that the run does not end with a recovery that the program never saw
	defer s.lock()()
	s.ended = true
	s.cluster.StopFaults()
}

// close ends the session, and releases its ports.
func (s *session) close() {
	s.end()
	if s.control != nil {
		s.control.close()
	}
	if s.ports != nil {
		_ = s.ports.Close() // a member without a port is visible in the status
	}
}

// commandHelp is the output of the command help.
const commandHelp = `  isolate leader, partition S1 | S2       partition the network; heal undoes it
  crash S1, kill S1, restart              a crash loses unsynced data, but a kill doesn't
  pause S1, resume                        stop a process for a while
  transfer S2                             transfer leadership
  members add S4 remove S1                replace a member
  disk S1 slow 100, disk S1 full 0B       also fail-sync, lose-sync, and repair
  pause client c1 5s, disconnect c1       c1 is the first connection
  partition client c1 S2                  c1 can't reach S2; partition client all cuts off every client
  blackhole c1                            c1's connection is dead but stays open
  when op-arrived of put drop response    the next put takes effect, but its response is lost
  compact                                 discard all old revisions
  expire-tokens, expire-tokens S2         make all members, or some, reject existing auth tokens
  start-faults                            start random faults
  end-transient-faults                    end the random faults, except for one that never heals
  suspend-faults, resume-faults           do the same, but then start them again if they were on
  end-faults                              end all faults and stop injecting random ones
  status, quit`
