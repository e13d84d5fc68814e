//go:build unix

package compat

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/raftsim/workload"
)

// The machine's loopback and disk stand in for a scenario's, which therefore must be about as fast.
const (
	maxLoopbackLatency = unit.Millisecond
	maxDiskTime        = 2 * unit.Millisecond
)

var playableStatements = []string{"castaway", "members", "seed", "timing", "network", "disk", "client", "at", "run"}

// readPlayableVariants returns the variants of a scenario file, and fails unless etcd can play them all.
func readPlayableVariants(t testing.TB, path string) []scenario.Variant {
	text, err := os.ReadFile(path)
	must(t, err)
	s, err := scenario.Parse(string(text))
	must(t, err)
	variants, err := s.Variants()
	must(t, err)

	for _, v := range variants {
		if err := checkPlayable(v.Scenario); err != nil {
			t.Fatalf("etcd can't play %s, variant %q: %v", path, v.Name, err)
		}
	}
	return variants
}

// checkPlayable returns an error if s has anything that playOnEtcd does not imitate. The checks list what is allowed,
// so they refuse a new statement, setting or action until somebody adds it.
func checkPlayable(s *scenario.Scenario) error {
	for statement := range s.Statements() {
		if statement.Keyword != "" && !slices.Contains(playableStatements, statement.Keyword) {
			return fmt.Errorf("%s: use only the statements %s", statement, strings.Join(playableStatements, ", "))
		}
	}

	c := s.Config()
	for _, client := range c.Clients {
		if err := checkClient(client); err != nil {
			return fmt.Errorf("client %s: %w", client.Name, err)
		}
	}
	return cmp.Or(checkSettings(&c), checkSchedule(&c))
}

// allowOnly returns an error if a struct has a nonzero field other than the named ones.
func allowOnly(settings any, names ...string) error {
	for field, value := range reflect.ValueOf(settings).Fields() {
		if !value.IsZero() && !slices.Contains(names, field.Name) {
			return fmt.Errorf("the setting %s of %T is not imitated: remove it", field.Name, settings)
		}
	}
	return nil
}

func checkClient(c raftsim.Client) error {
	register, isRegister := c.Workload.(*workload.Register)
	switch {
	case c.Manual:
		return nil // it stays idle, because the actions that use it are refused
	case !isRegister:
		return errors.New("use the register workload")
	}
	return cmp.Or(checkNamed(c.Endpoint),
		allowOnly(c, "Name", "Workload", "Endpoint", "Think", "Timeout"),
		allowOnly(*register, "Keys", "Prefix", "Writes", "Serializable", "Requests", "ValueSize"))
}

func checkNamed(members ...action.Target) error {
	if slices.Contains(members, action.Leader) {
		return errors.New("name a member instead of the leader")
	}
	return nil
}

func checkSettings(c *raftsim.Config) error {
	election, tick := c.Timing.Election, c.Timing.Heartbeat
	isInTicks := tick%unit.Millisecond == 0 && election.Min%tick == 0
	switch {
	case c.Members != 3:
		return errors.New("members: use 3")
	case !isInTicks || election.Min < 5*tick || election.Max != 2*election.Min:
		return errors.New("timing: etcd needs election T..2T, where T is 5 or more whole heartbeats of whole milliseconds")
	case c.Network.Latency.Max > maxLoopbackLatency:
		return fmt.Errorf("network: set a latency of at most %v, and use the action link for more", maxLoopbackLatency)
	case max(c.Disk.Write.Max, c.Disk.Sync.Max) > maxDiskTime:
		return fmt.Errorf("disk: set times of at most %v, and use the action disk slow for more", maxDiskTime)
	}
	return cmp.Or(allowOnly(c.Timing, "Election", "Heartbeat"), allowOnly(c.Disk, "Write", "Sync"),
		allowOnly(c.Network, "Latency", "PacketLoss"))
}

func checkSchedule(c *raftsim.Config) error {
	var first action.Timeout
	if len(c.Schedule) > 0 && c.Schedule[0].At == 0 {
		first, _ = c.Schedule[0].Action.(action.Timeout)
	}
	if first.Member < 1 {
		return errors.New("choose the first leader with an action such as: at 0s timeout S1")
	}

	isPartitioned := false
	for _, s := range c.Schedule[1:] {
		_, err := imitate(s.Action, c)
		switch s.Action.(type) {
		case action.Partition:
			if isPartitioned {
				err = errors.New("heal the previous partition first")
			}
			isPartitioned = true
		case action.Heal:
			isPartitioned = false
		}
		if err != nil {
			return fmt.Errorf("at %v %v: %w", s.At, s.Action, err)
		}
	}
	return nil
}

// imitate returns the function that performs an action of c on etcd, or an error if that would be a different fault.
func imitate(a action.Action, c *raftsim.Config) (perform func(*etcdRun), err error) {
	switch a := a.(type) {
	case action.Crash: // it differs from a kill only after a restart, which is refused
		return imitateSignal(a, kill, a.Member)
	case action.Kill:
		return imitateSignal(a, kill, a.Member)
	case action.Pause:
		return imitateSignal(a, pause, a.Member)
	case action.Resume:
		return imitateSignal(a, resume, a.Member)
	case action.Partition:
		if len(a.A) != 1 || allowOnly(a, "A") != nil {
			return nil, errors.New("use isolate with one member")
		}
		return func(r *etcdRun) { r.isolate(memberIndex(a.A[0])) }, checkNamed(a.A...)
	case action.Heal:
		if allowOnly(a) != nil {
			return nil, errors.New("use heal without members")
		}
		return func(r *etcdRun) { r.endFault(partitionFault) }, nil
	case action.SlowDisk:
		delay := unit.Time(a.Factor-1) * c.Disk.Sync.Min
		if c.Disk.Sync.Min != c.Disk.Sync.Max {
			return nil, errors.New("set disk sync to a single time")
		}
		if c.Disk.Write.Max > c.Disk.Sync.Min/10 { // the simulator slows writes down too, but the imitation does not
			return nil, errors.New("set disk write to at most a tenth of disk sync")
		}
		return func(r *etcdRun) { r.setSyncDelay(memberIndex(a.Member), delay) },
			cmp.Or(checkNamed(a.Member), allowOnly(a, "Member", "Factor"))
	case action.SetLink:
		return imitateLink(a, c)
	}
	return nil, errors.New("use only crash, kill, pause, resume, isolate, heal, link and disk slow")
}

func imitateSignal(a action.Action, f fault, member action.Target) (perform func(*etcdRun), err error) {
	if member < 1 {
		return nil, errors.New("name a member, such as S1")
	}
	return func(r *etcdRun) { r.cluster.inject(f, memberIndex(member)) }, allowOnly(a, "Member")
}

func imitateLink(a action.SetLink, c *raftsim.Config) (perform func(*etcdRun), err error) {
	link, members := *cmp.Or(a.Link, &c.Network), slices.Concat(a.A, a.B)
	var delay unit.Time
	if link.Latency != c.Network.Latency {
		delay = link.Latency.Max
	}

	switch {
	case delay > 0 && link.Latency.Min != link.Latency.Max:
		return nil, errors.New("set the latency to a single time")
	case hasPacketLoss(c) && (len(members) > 0 || delay > 0):
		// TCP ends at the relay, so it would retransmit as if there were no delay.
		return nil, errors.New("with packet-loss in a scenario, all links must be alike, and have no added latency")
	}

	perform = func(r *etcdRun) {
		r.setDelay(a, delay)
		r.setPacketLoss(link.PacketLoss)
	}
	return perform, cmp.Or(checkNamed(members...),
		allowOnly(a, "A", "B", "OneWay", "Link"), allowOnly(link, "Latency", "PacketLoss"))
}

func hasPacketLoss(c *raftsim.Config) bool {
	return c.Network.PacketLoss > 0 || slices.ContainsFunc(c.Schedule, func(s action.Scheduled) bool {
		a, _ := s.Action.(action.SetLink)
		return a.Link != nil && a.Link.PacketLoss > 0
	})
}

func TestAccuracyScenariosArePlayable(t *testing.T) {
	for _, name := range []string{
		"leader-crash", "leader-disk", "follower-disk", "distant-follower", "packet-loss", "short-partition",
	} {
		readPlayableVariants(t, "../../docs/reference/accuracy/"+name+".scenario")
	}
}

func TestUnplayableScenariosAreRefused(t *testing.T) {
	base, err := scenario.Parse(
		"castaway 1\ntiming election 1s..2s heartbeat 100ms\nnetwork latency 200us\nat 0s timeout S1\nrun 5s\n")
	must(t, err)
	must(t, checkPlayable(base))

	for _, c := range []struct{ changes, want string }{
		{"rules paper", "rules paper: use only the statements"},
		{"members 5", "members: use 3"},
		{"no timing", "timing: etcd needs"},
		{"no network", "latency of at most 1ms"},
		{"no network; network latency 1ms drop 1%", "setting Drop"},
		{"disk sync 10ms", "times of at most 2ms"},
		{"client A cas-counter c", "client A: use the register workload"},
		{"client A register r retries 1", "setting Retries"},
		{"client A register r endpoint leader", "name a member"},
		{"no at", "choose the first leader"},
		{"at 1s timeout S2", "at 1s timeout S2: use only"},
		{"at 1s client you put a 1", "use only"},
		{"at 1s when becomes-leader crash S1", "use only"},
		{"at 1s crash S1; at 2s restart S1", "restart S1: use only"},
		{"at 1s crash leader", "name a member"},
		{"at 1s crash S1 torn", "setting Torn"},
		{"at 1s partition S1 > S2", "use isolate"},
		{"at 1s isolate S1; at 2s isolate S2", "heal the previous"},
		{"at 1s heal S1", "heal without members"},
		{"at 1s disk S1 slow 10", "single time"},
		{"disk sync 1ms; at 1s disk S1 slow 10 snapshot", "setting SnapshotsOnly"},
		{"at 1s link S1 bandwidth 1MiB", "setting Bandwidth"},
		{"at 1s link S1 latency 10ms..20ms", "single time"},
		{"at 1s link S1 packet-loss 1%", "all links must be alike"},
		{"at 1s link latency 10ms packet-loss 1%", "no added latency"},
	} {
		s, err := base.WithChanges(strings.Split(c.changes, "; "))
		must(t, err)
		if err := checkPlayable(s); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: the error is %v, want %q", c.changes, err, c.want)
		}
	}
}
