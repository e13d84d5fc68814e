package session

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/wasm/internal/protocol"
)

// maxFrameBytes is the maximum size of a frame without an exported history.
const maxFrameBytes = 3 << 20

var commandKinds = []protocol.CommandKind{
	protocol.CmdOpen, protocol.CmdOpenLink, protocol.CmdEdit, protocol.CmdInjectBug, protocol.CmdAdvance, protocol.CmdSeek, protocol.CmdStep, protocol.CmdFind, protocol.CmdAct, protocol.CmdUndo, protocol.CmdRedo, protocol.CmdSwitchBranch, protocol.CmdDropBranch, protocol.CmdCompare, protocol.CmdShowViolation, protocol.CmdSetView,
	protocol.CmdComplete, protocol.CmdShare, protocol.CmdExport, protocol.CmdRestore, "", "egg",
}

var hostileTexts = []string{
	"", busyScenario, "castaway 1\nmembers 9\nclient A B C mixed k/ keys 5 think 0ms..1ms\nclient W watch --prefix k/\nrun 60m\n",
	"castaway 1\nmembers 1\nnetwork latency 1us\nclient A register k think 0ms\nrun 60m\n", "crash S1", "crash leader", "partition S1 | S2", "heal", "ring", "flap 1ms S1",
	"members add S4 remove S1", "client you put " + strings.Repeat("k", 2000) + " " + strings.Repeat("v", 60000), "client you watch --prefix ''",
	"client you txn --then 'put a 1' --else 'put b 2'", "client you lease grant 60", "disk S2 full 10B", "pause S1", "clock S1 jump 10s",
	"partial-partition", "quorum-miscounted", "#s=2.AAAA", "#s=2." + strings.Repeat("A", 5000), "txn --", "get ", "\xff\x00", strings.Repeat("(", 10_000),
	"client you put x " + strings.Repeat("'", 999), "settle 60s", "restart", "transfer S2", savedBusy(), "link S1 latency 1s", "timeout S2",
}

// savedBusy returns a saved run with two branches.
func savedBusy() string {
	s := New()
	for _, c := range []protocol.Command{{Kind: protocol.CmdOpen, Text: busyScenario}, {Kind: protocol.CmdSeek, Time: second}, {Kind: protocol.CmdSeek, Time: second / 2}, {Kind: protocol.CmdAct, Text: "crash S1"}} {
		s.Do(c)
	}
	return s.save()
}

// decodeCommand decodes a command from bytes.
func decodeCommand(b []byte) (c protocol.Command, rest []byte) {
	var x [12]byte
	n := copy(x[:], b)
	c = protocol.Command{
		Kind: commandKinds[int(x[0])%len(commandKinds)], Text: hostileTexts[int(x[1])%len(hostileTexts)],
		Time: int64(binary.LittleEndian.Uint64(x[2:10])) >> (x[10] % 64), Events: int(int8(x[11])), Mark: []protocol.MarkKind{protocol.MarkElection, protocol.MarkCommit, protocol.MarkResponse, protocol.MarkFault, protocol.MarkCaption, "x"}[x[2]%6],
		Branch: int(int8(x[3])) % 5,
	}
	if x[4]&1 == 1 {
		c.View = &protocol.ViewOptions{Member: int(int8(x[5])) % 12, Revision: int64(int8(x[6])), Inspect: int(x[7]) % 11, Window: int64(x[8]) << 25}
	}
	return c, b[n:]
}

// FuzzDo checks that every command yields a valid frame of bounded size.
func FuzzDo(f *testing.F) {
	for seed := range 40 {
		b := make([]byte, 0, 600)
		for i := range 50 {
			b = fmt.Appendf(b, "%c%c%d.%d.%d", seed*7+i, seed*3+i*5, seed*i, i*1711, seed)
		}
		f.Add(b[:min(len(b), 360)])
	}

	f.Fuzz(func(t *testing.T, b []byte) {
		s := New()
		s.Do(protocol.Command{Kind: protocol.CmdOpen, Text: busyScenario})
		for range 30 {
			if len(b) == 0 {
				return
			}
			var c protocol.Command
			c, b = decodeCommand(b)
			frame := s.Do(c)
			out := protocol.Marshal(&frame)
			if !json.Valid(out) || len(out)-len(frame.History) > maxFrameBytes {
				t.Fatalf("%+v yields an invalid or oversized frame of %d bytes", c, len(out))
			}
			if frame.Problem != nil && (frame.Problem.Text == "" || strings.Contains(frame.Problem.Text, "\n")) {
				t.Fatalf("%+v: problem %q", c, frame.Problem.Text)
			}
		}
	})
}
