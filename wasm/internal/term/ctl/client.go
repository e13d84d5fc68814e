package ctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/watch"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/reconfig"
	"github.com/castaway-kv/castaway/wasm/internal/npm/nodewire"
	"github.com/castaway-kv/castaway/wasm/internal/term/shell"
)

// Backend is the node that commands run on. Its errors match those of package kv under errors.Is.
type Backend interface {
	// Do executes a request. If ctx ends first, a write may still take effect.
	Do(ctx context.Context, request kv.Request) (kv.Response, error)
	// Watch calls receive with each response of a watcher, of which the first has Created set. It returns nil when
	// receive returns false, kv.ErrCompacted if events are missing, and the context's error when that ends. If
	// [RequiresLeader] is true of the context, it returns kv.ErrNoLeader when the member has no leader.
	Watch(ctx context.Context, request watch.CreateRequest, receive func(watch.Response) (more bool)) error
	Status(ctx context.Context) (Status, error)
	Defragment(ctx context.Context) error
}

// Status describes a node.
type Status struct {
	nodewire.Status

	// Only the members of a Cluster set the remaining fields. Leader is 0 if the member knows none.
	Leader, Applied uint64
	IsLearner       bool
	Alarms          []kv.MemberAlarm
}

// Client runs etcdctl commands on a node, or else on a cluster.
type Client struct {
	Backend Backend
	Cluster Cluster
	// Endpoints is the first value of $ENDPOINTS. The default is the address of a single node.
	Endpoints string
	// OnTxn, if set, gets the result of each txn command that was sent. It returns a note on the response, or "".
	OnTxn func(context.Context, kv.TxnRequest, kv.TxnResponse, error) string
	// OnCall, if set, is told of each run of etcdctl whose arguments are valid, just before it first needs a member.
	// job is the shell's number for the command line.
	OnCall func(job int, c Call)
	// lastLease is the ID of the lease that `lease grant` has created last.
	lastLease atomic.Int64
}

// Call describes one run of etcdctl.
type Call struct {
	// Command is the subcommand, such as "put" or "member add".
	Command string
	// Action is the first request or watch, without a client or a member. It's nil if the command sends neither.
	Action   action.Action
	IsInLoop bool
}

// NewSession starts a shell in which etcdctl is c. emit is as in [shell.Config].
func (c *Client) NewSession(emit func(shell.Event)) *shell.Session {
	etcdctl := func(ctx context.Context, p *shell.Process) int {
		return (&call{Process: p, client: c, backend: c.Backend, announced: new(sync.Once)}).run(ctx)
	}
	return shell.NewSession(shell.Config{
		Etcdctl: etcdctl, Emit: emit, Sleep: c.sleep, Subcommands: append(root.childNames(), "compact"),
		HasBudgetPerInput: c.Cluster != nil,
		// etcd's tutorials use this variable, but set it on another page.
		Variables: map[string]string{"ENDPOINTS": cmp.Or(c.Endpoints, defaultEndpoint)},
	})
}

// Exit statuses of etcdctl.
const (
	exitFailure       = 1
	exitBadConnection = 2
	exitInvalidInput  = 3
	exitBadFeature    = 4
	exitWatchCanceled = 5
	exitBadArguments  = 128
)

// ErrUnlikeEtcd begins each of the terminal's own errors, which etcdctl itself would never print.
var ErrUnlikeEtcd = errors.New("castaway")

// ownErrors are the errors that etcd doesn't have: those of this terminal, and those about the limits of our store.
var ownErrors = []error{
	ErrUnlikeEtcd, kv.ErrResponseTooLarge, kv.ErrResponseLost, kv.ErrTooExpensive, kv.ErrTooManyAlarms,
	watch.ErrTooManyWatchers, reconfig.ErrTooManyMembers,
}

// exitError is an error with an exit status other than exitFailure, or with a note.
type exitError struct {
	status int
	err    error
	note   shell.Note
	// epilogue follows the error's line.
	epilogue string
	// refused is the unknown command, flag or format, if any. nearest is a valid flag with a similar name, or "".
	refused, nearest string
}

func (f *exitError) Error() string { return f.err.Error() }
func (f *exitError) Unwrap() error { return f.err }

func fail(status int, format string, args ...any) *exitError {
	return &exitError{status: status, err: fmt.Errorf(format, args...)}
}

// explain sets the text of the note.
func (f *exitError) explain(format string, args ...any) *exitError {
	f.note.Text = fmt.Sprintf(format, args...)
	return f
}

// silentExit ends a command with an exit status, but without a message.
type silentExit int

func (e silentExit) Error() string { return fmt.Sprint("exit status ", int(e)) }

// call is one run of etcdctl.
type call struct {
	*shell.Process
	commandLine
	client *Client
	// backend is the node, or the connection to the cluster that the flags ask for.
	backend Backend
	// node has the IDs for response headers. It is only read for the formats that show them.
	node Status
	// hints are notes that follow the output.
	hints []shell.Note
	// lease is the lease that the command names, if any.
	lease kv.LeaseID
	// announced makes sure that Client.OnCall hears of the call only once.
	announced *sync.Once
}

// announce tells Client.OnCall that the command is about to send its first request or watch, which may be nil.
func (c *call) announce(first action.Action) {
	if c.client.OnCall == nil {
		return
	}
	c.announced.Do(func() {
		c.client.OnCall(c.Job(), Call{strings.Join(c.command.path()[1:], " "), first, c.IsInLoop()})
	})
}

// run executes the command, prints its error and notes, and returns its exit status.
func (c *call) run(ctx context.Context) int {
	err := c.dispatch(ctx)
	f, isExitError := errors.AsType[*exitError](err)
	if !isExitError {
		f = &exitError{status: exitFailure}
	}
	silent, isSilent := errors.AsType[silentExit](err)

	switch {
	case err == nil:
		f.status = 0
	// After Ctrl-C there is no message. Only lock and elect report it, with exitFailure, as in etcdctl.
	case !isExitError && ctx.Err() != nil, errors.Is(err, context.Canceled) && f.status != exitFailure:
		return shell.Interrupted
	case !isExitError && isSilent:
		f.status = int(silent)
	default:
		// The note comes last: on a small screen, a long usage text would scroll it out of view.
		c.Errorf("Error: %v\n%s", err, f.epilogue)
		note := cmp.Or(c.suggestCorrection(f), c.suggestHexadecimal(), f.note, c.explainError(ctx, err))
		if note != (shell.Note{}) {
			c.Note(note)
		}
		if slices.ContainsFunc(ownErrors, func(own error) bool { return errors.Is(err, own) }) {
			c.Unsupported()
		}
	}

	for _, hint := range c.hints {
		c.Note(hint)
	}
	return f.status
}

func (c *call) dispatch(ctx context.Context) (err error) {
	if c.commandLine, err = parseCommandLine(root, c.Args); err != nil {
		return err
	}

	switch cmd := c.command; {
	// A command with neither run nor refusal is a group, such as lease.
	case c.isSet("help") || (cmd.run == nil && cmd.refusal == ""):
		c.Printf("%s", cmd.help())
		return nil
	case cmd.refusal != "":
		return fail(exitFailure, "%w: %s", ErrUnlikeEtcd, cmd.refusal)
	case cmd.isLocal:
		return cmd.run(c, ctx)
	case c.client.Cluster != nil:
		c.backend = c.connect(c.namedEndpoints()...)
	}
	if err := c.prepareOutput(ctx); err != nil {
		return err
	}

	if c.Getenv("ETCDCTL_API") == "2" {
		c.hint("etcdctl 3.7 ignores ETCDCTL_API and speaks only version 3")
	}
	return c.command.run(c, ctx)
}

func (c *call) hint(format string, args ...any) {
	c.hints = append(c.hints, shell.Note{Text: fmt.Sprintf(format, args...)})
}

// global returns the value of a global flag, which can also come from the environment, as in ETCDCTL_WRITE_OUT.
func (c *call) global(name string) string {
	return cmp.Or(c.value(name), c.Getenv("ETCDCTL_"+strings.ToUpper(strings.ReplaceAll(name, "-", "_"))))
}

// withTimeout limits a request to --command-timeout. The backends of a Cluster do that themselves, in simulated time.
func (c *call) withTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	if c.client.Cluster != nil {
		return ctx, func() {}
	}
	timeout, err := time.ParseDuration(c.global("command-timeout"))
	if err != nil {
		timeout = DefaultTimeout
	}
	return context.WithTimeout(ctx, timeout)
}

// DefaultTimeout is the default of --command-timeout.
const DefaultTimeout = 5 * time.Second

// do sends a request whose response has the type R.
func do[R kv.Response](ctx context.Context, c *call, request kv.Request) (R, error) {
	c.announce(action.Invoke{Request: request})
	ctx, cancel := c.withTimeout(ctx)
	defer cancel()
	response, err := c.backend.Do(ctx, request)
	typed, _ := response.(R)
	return typed, err
}

func (c *call) status(ctx context.Context) (Status, error) {
	ctx, cancel := c.withTimeout(ctx)
	defer cancel()
	return c.backend.Status(ctx)
}

// explainError returns the note for an error of the node, if there is more to say.
func (c *call) explainError(ctx context.Context, err error) (note shell.Note) {
	switch {
	case errors.Is(err, kv.ErrLeaseNotFound) && c.client.Cluster != nil: // a request for the note would join the run
		note.Text = "that lease has ended or never existed"
		note.Suggestion = "etcdctl lease list"
	case errors.Is(err, kv.ErrLeaseNotFound):
		return c.offerLease(ctx)
	case errors.Is(err, kv.ErrCompacted):
		if status, err := c.status(ctx); err == nil && status.Compacted > 0 {
			note.Text = fmt.Sprintf("the store is compacted at revision %d", status.Compacted)
		}
	case errors.Is(err, kv.ErrNoLeader) && c.command.name == "watch":
		note.Text = "a member without a leader may miss changes, so etcdctl asks it to end the watch"
	case errors.Is(err, kv.ErrFutureRevision):
		if status, err := c.status(ctx); err == nil {
			note.Text = fmt.Sprintf("the newest revision is %d", status.Revision)
		}
	case errors.Is(err, context.DeadlineExceeded) && c.client.Cluster == nil: // the lab's story says why
		note.Text = "the node didn't respond in time; a write may still take effect"
	}
	return note
}
