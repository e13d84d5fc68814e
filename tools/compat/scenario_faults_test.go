//go:build unix

package compat

import (
	"bufio"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// setUpLoopback prepares a private network namespace, so that the benchmark never changes the machine's firewall.
func setUpLoopback(b *testing.B) {
	interfaces, err := net.Interfaces()
	must(b, err)
	if slices.ContainsFunc(interfaces, func(i net.Interface) bool { return i.Flags&net.FlagUp != 0 }) {
		b.Fatal("the benchmark needs a new network namespace of Linux: pass -exec 'unshare -Urn' to go test")
	}

	// Packets get the size of Ethernet's, and are lost one by one.
	runTool(b, "ip", "link", "set", "lo", "up", "mtu", "1500", "gso_max_segs", "1")
}

func runTool(b *testing.B, name string, args ...string) string {
	out, err := exec.CommandContext(b.Context(), name, args...).CombinedOutput()
	if err != nil {
		b.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
	}
	return string(out)
}

// endFault ends the named fault, if it is in progress.
func (r *etcdRun) endFault(name string) {
	if end := r.faults[name]; end != nil {
		delete(r.faults, name)
		end()
	}
}

// setPacketLoss makes the kernel drop a share of all TCP packets. Only the members use TCP.
func (r *etcdRun) setPacketLoss(loss unit.PerMillion) {
	const name = "packet loss"
	r.endFault(name)
	if loss == 0 {
		return
	}

	// The hook is input, because the sender would learn of a drop on output.
	runTool(r.b, "nft", fmt.Sprintf("add table ip loss; add chain ip loss in { type filter hook input priority 0; }; "+
		"add rule ip loss in ip protocol tcp numgen random mod %d < %d counter drop", unit.Always, loss))
	r.faults[name] = func() {
		rules := runTool(r.b, "nft", "list table ip loss")
		runTool(r.b, "nft", "delete table ip loss")
		if !strings.Contains(rules, "counter packets") || strings.Contains(rules, "counter packets 0 ") {
			r.b.Fatalf("no packet was lost: make the fault last longer\n%s", rules)
		}
	}
}

// setSyncDelay makes strace prolong each fsync of a member, both of its log and of its database.
func (r *etcdRun) setSyncDelay(member int, delay unit.Time) {
	name := "slow disk of " + memberName(member)
	r.endFault(name)
	if delay == 0 {
		return
	}

	logFile := r.cluster.path("strace", member)
	strace := exec.CommandContext(r.cluster.ctx, "strace", "-f", "-p", fmt.Sprint(r.cluster.processes[member].Process.Pid),
		"-o", logFile, "-e", "trace=fsync,fdatasync",
		"-e", fmt.Sprintf("inject=fsync,fdatasync:delay_enter=%d", delay/unit.Microsecond))
	stderr, err := strace.StderrPipe()
	must(r.b, err)
	must(r.b, strace.Start())
	if line, _ := bufio.NewReader(stderr).ReadString('\n'); !strings.Contains(line, " attached") {
		r.b.Fatalf("%s: strace did not attach: %s", name, line)
	}

	r.faults[name] = func() {
		_ = strace.Process.Signal(syscall.SIGTERM) // it has ended already if the member has
		_ = strace.Wait()                          // it reports the signal
		calls, err := os.ReadFile(logFile)
		must(r.b, err)
		if !strings.Contains(string(calls), "(DELAYED)") {
			r.b.Fatalf("%s: no delayed fsync has ended: add writes, or make the fault last longer", name)
		}
	}
}

// setDelay makes the relay delay the links that a selects.
func (r *etcdRun) setDelay(a action.SetLink, delay unit.Time) {
	links, c := r.selectLinks(a), r.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, link := range links {
		c.delays[link] = time.Duration(delay)
	}
	if delay == 0 {
		return
	}

	before := maps.Clone(c.delayedChunks)
	r.faults[a.String()] = func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if !slices.ContainsFunc(links, func(l peerLink) bool { return c.delayedChunks[l] > before[l] }) {
			r.b.Fatalf("%q has delayed no message: make the fault last longer", a)
		}
	}
}

func (r *etcdRun) selectLinks(a action.SetLink) (links []peerLink) {
	selects := func(from, to int) bool {
		source, destination := action.Target(from+1), action.Target(to+1)
		isInA := len(a.A) == 0 || slices.Contains(a.A, source)
		isInB := slices.Contains(a.B, destination) || (len(a.B) == 0 && !slices.Contains(a.A, destination))
		return from != to && isInA && isInB
	}

	for from, fromURL := range r.cluster.peerURLs {
		for to, toURL := range r.cluster.peerURLs {
			if selects(from, to) || (!a.OneWay && selects(to, from)) {
				links = append(links, peerLink{fromURL, toURL})
			}
		}
	}
	return links
}

const partitionFault = "partition"

// isolate makes the relay hold back all data to and from a member.
func (r *etcdRun) isolate(member int) {
	c := r.cluster
	c.inject(isolate, member)
	r.faults[partitionFault] = func() {
		c.inject(heal, member)
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.heldChunks == 0 {
			r.b.Fatalf("the isolation of %s has held up no message: make it last longer", memberName(member))
		}
		c.heldChunks = 0
	}
}
