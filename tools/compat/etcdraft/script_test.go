package etcdraft

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
	"github.com/castaway-kv/castaway/replica"
)

// scenes are the building blocks of a script. Each starts and ends with all members in agreement. $L is the leader, and
// $F and $G are followers. "put M" proposes at a member, and "wait" outlasts leader stickiness. The rest are actions.
var scenes = []string{
	"put $L",
	"crash $F; put $L; restart $F",
	"isolate $F; put $L; heal",
	"isolate $L; put $L; wait; timeout $F; put $F; put $F; heal",
	"crash $L; wait; timeout $F; restart $L",
	"transfer $F",
	"crash all; restart; wait; timeout $F",
	laggingFollowerScene,
	"isolate $L $G; put $L; wait; timeout $F; put $F; put $F; heal", // needs five members
}

// With enough puts, the leader compacts the entries that the follower lacks.
const laggingFollowerScene = "isolate $F; put $L; put $L; put $L; put $L; heal"

// The same script must give the same terms, roles, commit indexes and logs with either core, and in mixed clusters.
func TestScripts(t *testing.T) {
	for _, kinds := range [][]string{{"eee", "ccc", "cec", "ece"}, {"eeeee", "ccccc", "cecec"}} {
		t.Run(kinds[0], rapid.MakeCheck(func(t *rapid.T) {
			var clusters []*scriptedCluster
			for _, k := range kinds {
				clusters = append(clusters, newScriptedCluster(t, k))
			}

			members, possible := len(kinds[0]), scenes
			if members < 5 {
				possible = scenes[:len(scenes)-1]
			}

			for _, scene := range rapid.SliceOfN(rapid.SampledFrom(possible), 1, 12).Draw(t, "script") {
				follower, puts := rapid.IntRange(1, members-1).Draw(t, "follower"), rapid.IntRange(1, 5).Draw(t, "puts")
				for i, c := range clusters {
					c.perform(scene, follower, puts)
					if got, want := c.state(), clusters[0].state(); got != want {
						t.Fatalf("after %q, %s has\n%s\nbut %s has\n%s", scene, kinds[i], got, kinds[0], want)
					}
				}
			}
		}))
	}
}

func TestScriptsDetectDifferences(t *testing.T) {
	for name, diverge := range map[string]func(a, b *scriptedCluster){
		"commands": func(a, b *scriptedCluster) { a.puts = 5; a.perform("put $L", 1, 1); b.perform("put $L", 1, 1) },
		"leaders":  func(a, b *scriptedCluster) { a.perform("transfer $F", 1, 0); b.perform("transfer $F", 2, 0) },
	} {
		a, b := newScriptedCluster(t, "eee"), newScriptedCluster(t, "ccc")
		diverge(a, b)
		if a.state() == b.state() {
			t.Errorf("different %s give the same state", name)
		}
	}
}

func TestSnapshotsCrossCores(t *testing.T) {
	for _, kinds := range []string{"ccc", "eee", "cec", "ece"} {
		c := newScriptedCluster(t, kinds)
		c.perform(laggingFollowerScene, 1, 5)
		if c.installs != 1 {
			t.Errorf("%s: S2 did not install the leader's snapshot:\n%s", kinds, c.state())
		}
	}
}

// scriptedCluster is a simulated cluster in which only the script starts elections.
type scriptedCluster struct {
	t     rapid.TB
	world *raftsim.World
	cores []replica.Core
	puts  int
	// log holds the committed entries. The simulator checks that all members apply the same ones.
	log []string
	// installs counts the snapshots that members have received.
	installs int
}

// recordingCore records a core's output in its cluster. The cores batch differently, and so compact their logs at
// different indexes.
type recordingCore struct {
	replica.Core
	cluster *scriptedCluster
}

func (r recordingCore) Step(now time.Duration, in raft.Input) *raft.Output {
	out, c := r.Core.Step(now, in), r.cluster
	for _, e := range out.Committed {
		if int(e.Index) > len(c.log) {
			c.log = append(c.log, fmt.Sprintf("%v%q", e.Position(), e.Data))
		}
	}
	if out.Installed != nil {
		c.installs++
	}
	return out
}

const scriptElectionTimeout = 300 * time.Millisecond

// newScriptedCluster returns a cluster led by S1. kinds has a letter for each member: c for our core, e for etcd's.
func newScriptedCluster(t rapid.TB, kinds string) *scriptedCluster {
	var o Options
	for i, kind := range kinds {
		if kind == 'c' {
			o.Castaway = append(o.Castaway, raft.ID(i+1))
		}
	}

	s, err := scenario.Parse(fmt.Sprintf("castaway 1\nmembers %d\nbenign\ntiming election %v heartbeat 20ms\n"+
		"snapshots every 16 keep 0\nclient c0 c1 c2 c3 c4 manual timeout 20ms\nrun 10m\n", len(kinds),
		scriptElectionTimeout))
	if err != nil {
		t.Fatal(err)
	}

	c := &scriptedCluster{t: t, cores: make([]replica.Core, len(kinds))}
	config := s.Config()
	config.Core = func(config raft.Config, base raft.Base, tail []raft.Record,
		i raft.Incarnation,
	) (replica.Core, error) {
		// Every scene ends before this timeout, the longest that etcd's Raft can have.
		config.ElectionTimeout = func(raft.ID, raft.Term, int) time.Duration { return 2*scriptElectionTimeout - tick }
		core, err := o.Restore(config, base, tail, i)
		c.cores[config.ID-1] = core
		return recordingCore{core, c}, err
	}
	if c.world, err = raftsim.New(config); err != nil {
		t.Fatal(err)
	}
	c.perform("wait; timeout S1", 1, 0)
	return c
}

// perform runs a scene. $F is that many members after the leader, and each put stands for that many concurrent ones.
func (c *scriptedCluster) perform(scene string, follower, puts int) {
	n, leader := len(c.cores), int(c.world.Leader())
	name := func(offset int) string { return fmt.Sprint("S", (leader-1+offset)%n+1) }
	scene = strings.NewReplacer("$L", name(0), "$F", name(follower), "$G", name(follower%(n-1)+1)).Replace(scene)
	for step := range strings.SplitSeq(scene, "; ") {
		switch member, isPut := strings.CutPrefix(step, "put "); {
		case isPut:
			for client := range puts {
				c.puts++
				c.do(fmt.Sprintf("client c%d@%s put k %d", client, member, c.puts))
			}
		case step == "wait":
			c.world.Run(unit.Time(scriptElectionTimeout))
		case step == "crash all":
			for i := range n {
				c.do("crash " + name(i))
			}
		default:
			c.do(step)
		}
		c.world.Run(25 * unit.Millisecond)
	}

	c.world.Run(100 * unit.Millisecond)
	if c.world.Violation() != nil || c.world.Leader() == 0 {
		c.t.Fatalf("after %q: violation %v, leader %d", scene, c.world.Violation(), c.world.Leader())
	}

	for _, core := range c.cores {
		if core.Commit() != c.cores[c.world.Leader()-1].Last().Index {
			c.t.Fatalf("after %q, the members have not converged:\n%s", scene, c.state())
		}
	}
}

func (c *scriptedCluster) do(text string) {
	a, err := scenario.ParseAction(text, len(c.cores))
	if err == nil {
		err = c.world.Do(a)
	}
	if err != nil {
		c.t.Fatalf("%s: %v", text, err)
	}
}

// state formats everything that must be equal in all clusters.
func (c *scriptedCluster) state() string {
	var b strings.Builder
	for i, core := range c.cores {
		fmt.Fprintf(&b, "S%d: %v in term %d, commit %d, last %v, state %x\n", i+1, core.Role(), core.Term(),
			core.Commit(), core.Last(), c.world.Replica(raft.ID(i+1)).Machine().Hash())
	}
	return b.String() + strings.Join(c.log, " ")
}
