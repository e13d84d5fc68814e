package cluster

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/play"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/terminal"
	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/internal/text"
	"github.com/castaway-kv/castaway/internal/text/escape"
)

// serve runs one session until ctx is canceled, the user quits or --for expires, and then prints its verdict.
func (o *options) serve(ctx context.Context, console io.Reader, out io.Writer) (cli.ExitStatus, error) {
	ignoreTerminalStops()
	log := newEventLog()
	s, err := newSession(ctx, o, trial{o.plan.First, o.only}, log)
	if err != nil {
		return 0, err
	}
	defer s.close()
	if err := s.listen(ctx); err != nil {
		return 0, err
	}

	s.printEnvironment(out)
	if o.playground {
		s.openPlayground(out)
	}

	flush := log.start(out)
	var expired <-chan time.Time
	if o.plan.Budget > 0 {
		expired = time.After(o.plan.Budget)
	}
	go s.runConsole(console)
	select {
	case <-ctx.Done():
	case <-s.quit:
	case <-expired:
	}
	s.end()
	flush()

	r := s.check("")
	c := seedtest.ConcludeAlone(r)
	if c.Verdict == seedtest.Failed {
		cli.MarkFailed(ctx)
	}
	printf(out, "%v\n", r.Summary)
	if err := s.saveFiles(); err != nil {
		printf(out, "%s\n", escape.Terminal(r.text(r.Reason)))
		return 0, err
	}

	p := terminal.New(out)
	for _, finding := range r.otherFindings() {
		p.Check(finding.Result, finding.Text)
	}
	var next []terminal.Step
	if s.save != "" {
		next = play.Steps("To watch it", []string{s.save})
	}
	text := cmp.Or(c.Reason, r.Reason, "the session, with "+english.Count(r.Summary.Requests, "request"))
	_ = p.Conclude(exitStatus[c.Verdict], text, next...) // as with printf, there is nowhere to report an error
	return exitStatus[c.Verdict], nil
}

// printEnvironment prints the session's variables as shell commands, in one write.
func (s *session) printEnvironment(out io.Writer) {
	var text strings.Builder
	printf(&text, "castaway: %d members serve etcd's API. For etcdctl and other clients:\n", len(s.ports.URLs()))
	for _, variable := range s.environment() {
		name, value, _ := strings.Cut(variable, "=")
		printf(&text, "  export %s=%s\n", name, syntax.ShellQuote(value))
	}
	printf(out, "%s", text.String())
}

// runConsole executes commands until the input or the session ends.
func (s *session) runConsole(console io.Reader) {
	lines := bufio.NewReaderSize(text.NewReader(foregroundReader{console}), maxCommandBytes)
	for {
		data, err := lines.ReadSlice('\n')
		if errors.Is(err, bufio.ErrBufferFull) {
			err = errors.New("the line is longer than 1 MiB")
		} else if err != nil && !errors.As(err, new(*text.EncodingError)) { // the input has ended
			s.executeLine(string(data))
			return
		}

		if err != nil {
			s.log.print(s.reject("…", fmt.Errorf("%w; the console ignores all further input", err)).Error())
			return
		}
		if hasEnded := s.executeLine(string(data)); hasEnded {
			return
		}
	}
}

// executeLine executes a line of the console and prints the result.
func (s *session) executeLine(line string) (hasEnded bool) {
	line = strings.TrimSpace(line)
	if line == "" || line[0] == '#' {
		return false
	}

	switch output, err := s.execute(line); {
	case errors.Is(err, errEnded):
		return true
	case err != nil:
		s.log.print(err.Error())
	case output != "":
		s.log.print(output)
	}
	return false
}

// foregroundReader reads a terminal that this process may not own at the moment. While the process is a background
// job, Read waits.
type foregroundReader struct{ io.Reader }

func (r foregroundReader) Read(b []byte) (int, error) {
	for {
		if n, err := r.Reader.Read(b); n > 0 || !isBackgroundRead(err) {
			return n, err
		}
		time.Sleep(200 * time.Millisecond) // no signal says that a running job has come to the foreground
	}
}

// eventLog prints lines without blocking its callers, so that the cluster keeps serving if nobody reads its output.
type eventLog struct {
	lines   chan string
	dropped atomic.Int64
}

func newEventLog() *eventLog {
	const maxQueuedLines = 10_000
	return &eventLog{lines: make(chan string, maxQueuedLines)}
}

// print queues a line, or drops it if the queue is full.
func (l *eventLog) print(line string) {
	select {
	case l.lines <- line:
	default:
		l.dropped.Add(1)
	}
}

// start writes the queued and future lines to out. The returned function writes the remaining ones, and stops.
func (l *eventLog) start(out io.Writer) (flush func()) {
	done := inBackground(func() {
		// An empty line is the signal to stop, which flush sends.
		for line := <-l.lines; line != ""; line = <-l.lines {
			printf(out, "%s\n", escape.Terminal(line))
			if len(l.lines) == 0 {
				l.reportDropped(out)
			}
		}
		l.reportDropped(out)
	})
	return func() {
		l.lines <- ""
		<-done
	}
}

func (l *eventLog) reportDropped(out io.Writer) {
	if n := l.dropped.Swap(0); n > 0 {
		printf(out, "… %d lines omitted because the output wasn't read in time\n", n)
	}
}
