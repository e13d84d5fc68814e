package action

import (
	"cmp"
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/raftsim/internal/validate"
)

// StartWatch makes Client open Watch at Member, replacing the client's previous watch. The client must be manual,
// that is, driven only by scheduled actions.
type StartWatch struct {
	Client string
	Member Target
	Watch  Watch
	// Caller is the authenticated identity of the client. It matters only while authentication is enabled.
	Caller auth.Caller
}

func (a StartWatch) String() string {
	return fmt.Sprintf("client %s@%v %swatch %v", a.Client, a.Member, FormatCaller(a.Caller), &a.Watch)
}

func (a StartWatch) validate(s Scope) error {
	return cmp.Or(validateManualClient(s, a.Client), a.Watch.Validate(), validateCaller(a.Caller), a.Member.Validate(s))
}

func (a StartWatch) retarget(r renamer) Action {
	a.Member = r.one(a.Member)
	return a
}

// StopWatch cancels the watch that StartWatch opened for Client.
type StopWatch struct{ Client string }

func (a StopWatch) String() string { return "client " + a.Client + " unwatch" }

func (a StopWatch) validate(s Scope) error { return validateManualClient(s, a.Client) }

func (a StopWatch) retarget(renamer) Action { return a }

// RequestProgress makes a watching client request a progress notification. The member sends none while it still has
// events to deliver.
type RequestProgress struct{ Client string }

func (a RequestProgress) String() string { return "client " + a.Client + " progress" }

func (a RequestProgress) validate(s Scope) error { return validateManualClient(s, a.Client) }

func (a RequestProgress) retarget(renamer) Action { return a }

// validateManualClient returns an error unless the named client exists and is driven only by scheduled actions, with
// no configured workload or watch.
func validateManualClient(s Scope, name string) error {
	if s.HasClient(name) && !s.IsManual(name) {
		return fmt.Errorf("client %s has a workload or a watch: only a manual client can start or end a watch", name)
	}
	return validateClient(s, name)
}

// Watch configures what a client watches. If a stream breaks, the client resumes at another member, starting after the
// last revision it received completely. If the next revision has been compacted, the client rereads the keys and
// resumes after the revision of that read.
type Watch struct {
	kv.Span
	// Start is the first revision to watch. 0 means the revision after the one at which the watch is first created.
	Start kv.Revision
	// PrevKV adds the previous key-value pair to each event.
	PrevKV bool
	// RequireLeader makes a member that has been without a leader for some time cancel or refuse the watch, like
	// clientv3.WithRequireLeader.
	RequireLeader bool
	// Once keeps the simulated client from reopening the watch after its stream breaks. Set it when a real client
	// library drives the watch, because the library reconnects by itself.
	Once bool
	// Window is the flow-control limit: how many watch responses a member may send before the client has processed
	// them. 0 means DefaultWindow.
	Window int
	// Progress makes the client request a progress notification once half of its Timeout has passed without a response.
	// If the member doesn't reply within the other half, the client moves to the next member. Without Progress, a
	// silent stream stays open until the member stops.
	Progress bool
}

// DefaultWindow is the maximum number of watch responses in flight to a client if Watch.Window is 0.
const DefaultWindow = 16

// maxWindow is the largest valid Watch.Window, the number of watch responses in flight to a client.
const maxWindow = 1 << 20

// Validate returns an error that names the first invalid field.
func (x *Watch) Validate() error {
	// As in etcd, this End means all keys from Key on, and an empty End means only Key.
	const noEnd = "\x00"
	hasKeys := x.Key != "" && (x.End == "" || x.End == noEnd || x.End > x.Key)

	return cmp.Or(
		validate.That(hasKeys, "watch: the range contains no key"),
		validate.That(x.Start >= 0, "watch: start: revision %d is negative", x.Start),
		validate.Between("watch: window", x.Window, 0, maxWindow),
	)
}

// String formats the watch as arguments of `etcdctl watch`, such as "k --rev=5 --prev-kv".
func (x *Watch) String() string {
	text := x.Span.String()
	if x.Start != 0 {
		text += fmt.Sprintf(" --rev=%d", x.Start)
	}
	if x.PrevKV {
		text += " --prev-kv"
	}
	if x.RequireLeader {
		text += " --require-leader"
	}
	if x.Once {
		text += " --once"
	}
	return text
}
