package session

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
)

// maxFrameBytes is the maximum size of a frame without an exported text.
const maxFrameBytes = 3 << 20

var commandKinds = strings.Fields(`open openLink example return follow extend detach continue continue play seek finish move move
	move move move undo redo edit setRule setBug setSeed setView complete inspect scenario share grade export egg`)

var hostileTexts = append([]string{
	"castaway 1\nmembers 1\nnetwork latency 1us\nclient A register k think 0ms\nrun 60m\n",
	"castaway 1\nmembers 9\nclient A B C mixed k/ keys 5 think 0ms..1ms\nclient W watch --prefix k/\nrun 60m\n",
	"castaway 1\nclient Ann register k\n# at 0s type Ann \"lock a\"\n# at 0s connect Bob \"S77\"\n# at 1ms wait \"x\"\nat 1s say a # move\nat 2s heal # etcdctl\nrun 2s\n",
	"", "ring", "flap 1ms S1", "members add S6 remove S1", "Ann type put " + strings.Repeat("k", 2000) + " " + strings.Repeat("v", 60000),
	"client you watch --prefix ''", "disk S2 full 10B", "disk S2 wipe", "clock S1 jump 10s", "quorum-miscounted", "Quorum", "lost-lock", "9", "77",
	"#s=2.AAAA", "\xff\x00", strings.Repeat("(", 10_000), "settle 60s", "force-new-cluster S2", "say hello", "\tsay x", "heal # x", "Ann egg", "wait 60m",
}, randomMoves...)

// FuzzDo checks that any commands yield valid frames of bounded size, also if they interrupt each other.
func FuzzDo(f *testing.F) {
	for seed := range byte(40) {
		b := make([]byte, 120)
		_, _ = rand.NewChaCha8([32]byte{seed}).Read(b)
		f.Add(b)
	}

	f.Fuzz(func(t *testing.T, b []byte) {
		withLab(t, func(l *lab) {
			var encoder protocol.DeltaEncoder
			for b := b[:min(len(b), 120)]; len(b) >= 4; b = b[4:] {
				text := strings.NewReplacer("Who", "Ann", "S?", "S2").Replace(hostileTexts[int(b[1])%len(hostileTexts)])
				c := protocol.Command{
					Kind: protocol.CommandKind(commandKinds[int(b[0])%len(commandKinds)]), Text: text, Move: commandOf(text).Move,
					Time: int64(int8(b[2])) << (b[3] % 32), ID: int64(int8(b[3])), Finishes: b[3] > 127,
					View: &protocol.ViewOptions{Store: int(int8(b[2])), SpaceTime: true, Details: true, Scenario: true},
				}
				frame := l.Do(c)
				if out := encoder.Encode(&frame); !json.Valid(out) || len(out)-len(frame.Result.Text) > maxFrameBytes {
					l.Fatalf("%+v yields an invalid or oversized frame of %d bytes", c, len(out))
				}
			}
		})
	})
}
