//go:build !js

package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/castaway-kv/castaway/examples"
	"github.com/castaway-kv/castaway/internal/goruntime"
	"github.com/castaway-kv/castaway/internal/testutil/depth"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/wasm/internal/lab/protocol"
	"github.com/castaway-kv/castaway/wasm/internal/lab/session"
)

// engine executes commands sequentially.
type engine interface {
	do(t *testing.T, c protocol.Command) protocol.Frame
}

// nativeEngine is the engine in this process.
type nativeEngine struct{ *session.Session }

func (n nativeEngine) do(_ *testing.T, c protocol.Command) protocol.Frame { return n.Do(c) }

// nodeEngine is the engine in wasm, under Node, as the playground's worker runs it.
type nodeEngine struct {
	in  io.Writer
	out *bufio.Scanner
	// frame accumulates the responses, which have only what has changed.
	frame *protocol.Frame
}

// call sends a line of JSON, and returns the response.
func (n nodeEngine) call(t *testing.T, line string) string {
	t.Helper()
	if _, err := fmt.Fprintf(n.in, "%s\n", line); err != nil {
		t.Fatalf("the engine under Node has exited: %v", err)
	}
	if !n.out.Scan() {
		t.Fatalf("the engine under Node gave no response: %v", n.out.Err())
	}
	return n.out.Text()
}

func (n nodeEngine) do(t *testing.T, c protocol.Command) protocol.Frame {
	t.Helper()
	line, err := json.Marshal(c)
	if err != nil {
		t.Fatal(err)
	}
	response := n.call(t, string(line))

	n.frame.Result = protocol.Result{}
	if err := json.Unmarshal([]byte(response), n.frame); err != nil {
		t.Fatalf("%v in %s", err, response)
	}
	return *n.frame
}

// buildEngine returns the path of a new, slimmed engine.
func buildEngine(t *testing.T) string {
	t.Helper()

	wasm := filepath.Join(t.TempDir(), "castaway.wasm")
	build := exec.Command("../tools/scripts/for-wasm", "go", "build", "-o", wasm, ".")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build: %v\n%s", err, out)
	}

	warning, err := exec.Command("go", "run", "../tools/slim", wasm, wasm).CombinedOutput()
	if err != nil || (len(warning) > 0 && goruntime.IsKnown()) {
		t.Fatalf("the engine is not slimmed: %v\n%s", err, warning)
	}
	return wasm
}

// startNode starts a service of the engine in the file wasm.
func startNode(t *testing.T, wasm, service string) nodeEngine {
	t.Helper()
	path, err := exec.LookPath("node")
	if err != nil {
		t.Fatalf("the wasm build is tested under Node: install it (apt-get install nodejs): %v", err)
	}

	root, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		t.Fatal(err)
	}

	glue := filepath.Join(strings.TrimSpace(string(root)), "lib", "wasm", "wasm_exec.js")
	process := exec.Command(path, "testdata/driver.js", glue, wasm, service)
	process.Stderr = os.Stderr
	in, err := process.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}

	out, err := process.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := process.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := in.Close(); err != nil {
			t.Error(err)
		}
		if err := process.Wait(); err != nil {
			t.Errorf("the engine under Node ends with %v", err)
		}
	})

	frames := bufio.NewScanner(out)
	frames.Buffer(nil, 64<<20)
	return nodeEngine{in, frames, new(protocol.Frame)}
}

// thoroughExamples are played twice in every playback mode. With COMPLETE, all others are played once, with a single
// seek.
var thoroughExamples = []string{"calm", "cas-counter", "split-minority"}

// The subtests share one build.
func TestEngine(t *testing.T) {
	wasm := buildEngine(t)
	t.Run("same hash everywhere", func(t *testing.T) { testSameHashEverywhere(t, wasm) })
	t.Run("same shell everywhere", func(t *testing.T) { testSameShellEverywhere(t, wasm) })
	t.Run("malformed commands", func(t *testing.T) { testMalformedCommands(t, wasm) })
}

// A scenario has the same hash in scenario.Run, in a native session and in wasm, whatever path the playhead takes.
func testSameHashEverywhere(t *testing.T, wasm string) {
	engines := map[string]engine{runtime.GOARCH: nativeEngine{session.New(nil)}, "wasm": startNode(t, wasm, "lab")}
	for name, text := range examples.All() {
		t.Run(name, func(t *testing.T) {
			if name != "split-minority" {
				depth.SkipIfShort(t, "one example is enough")
			}
			isThorough := slices.Contains(thoroughExamples, name)
			if !isThorough && !depth.Complete() {
				t.Skip("make soak PART=cases runs it")
			}

			parsed, err := scenario.Parse(text)
			if err != nil {
				t.Fatal(err)
			}

			result, err := scenario.Run(parsed, scenario.Options{})
			if err != nil {
				t.Fatal(err)
			}

			end := int64(result.World.Now()) // a violation ends the run early
			for arch, e := range engines {
				for mode, play := range playbackModes {
					times := 2
					if !isThorough {
						times = 1
						if mode != atOnce {
							continue
						}
					}

					for range times {
						open := e.do(t, protocol.Command{Kind: protocol.CmdOpen, Text: text, Time: 1})
						if open.Result.Problem != nil {
							t.Fatalf("%s: %+v", arch, open.Result.Problem)
						}
						f := play(t, e, end)
						if f.Time != end || f.Hash != result.Hash() {
							t.Errorf("%s, %s: hash %s at %d; run natively it is %s at %d",
								arch, mode, f.Hash, f.Time, result.Hash(), end)
						}
					}
				}
			}
		})
	}
}

const atOnce = "at once"

// playbackModes are different ways of moving the playhead to the end of a run.
var playbackModes = map[string]func(t *testing.T, e engine, end int64) protocol.Frame{
	atOnce: seekTo,
	"in small steps": func(t *testing.T, e engine, end int64) protocol.Frame {
		f := e.do(t, protocol.Command{Kind: protocol.CmdSetView, View: &protocol.ViewOptions{}})
		for f.Time < end {
			f = complete(t, e, protocol.Command{Kind: protocol.CmdPlay, Time: min(f.Time+130e6, end)})
		}
		return f
	},
	"back and forth": func(t *testing.T, e engine, end int64) protocol.Frame {
		for _, to := range []int64{end / 2, end / 10, end, 0} {
			seekTo(t, e, to)
		}
		return seekTo(t, e, end)
	},
}

func seekTo(t *testing.T, e engine, to int64) protocol.Frame {
	return complete(t, e, protocol.Command{Kind: protocol.CmdSeek, Time: to})
}

// complete continues a command until it has ended, because each call does a bounded amount of work.
func complete(t *testing.T, e engine, c protocol.Command) protocol.Frame {
	f := e.do(t, c)
	for f.Result.IsPending {
		f = e.do(t, protocol.Command{Kind: protocol.CmdContinue})
	}
	return f
}

// In wasm, the engine has another way to tell that its shells are idle. They must send the same requests.
func testSameShellEverywhere(t *testing.T, wasm string) {
	play := func(t *testing.T, e engine) (scenarios string) {
		for _, name := range []string{"lost-lock", "watch", "snapshot"} {
			complete(t, e, protocol.Command{Kind: protocol.CmdOpen, Text: examples.Questions()[name]})
			seekTo(t, e, 20e9)
			move := protocol.Move{Kind: protocol.MoveType, Client: "Bob", Text: "put a $(endpoint health | wc -l) | get b"}
			complete(t, e, protocol.Command{Kind: protocol.CmdMove, Move: &move, Time: 3e9})
			scenarios += seekTo(t, e, 20e9).Hash + complete(t, e, protocol.Command{Kind: protocol.CmdScenario}).Result.Text
		}
		return scenarios
	}

	inWasm := play(t, startNode(t, wasm, "lab"))
	synctest.Test(t, func(t *testing.T) {
		s := session.New(synctest.Wait)
		defer s.Close()
		if native := play(t, nativeEngine{s}); native != inWasm || !strings.Contains(native, "put a 5 # etcdctl") {
			t.Errorf("in wasm:\n%s\nnatively:\n%s", inWasm, native)
		}
	})
}

// Malformed commands yield a problem, and leave each service usable.
func testMalformedCommands(t *testing.T, wasm string) {
	const open = `{"kind":"open","text":"castaway 1\nrun 1s\n"}`
	for _, test := range []struct{ service, valid, want string }{
		{"lab", open, `"members":[{`},
		{"search", `{"bug":"local-leader-read","runs":1}`, `"runs":1`},
		{"many-runs", open, `"outline":{`},
	} {
		n := startNode(t, wasm, test.service)
		for _, line := range []string{"", "{", "[]", `"open"`, `{"kind":7}`, `{"kind":"open","text":"\ud800"}`} {
			if got := n.call(t, line); !strings.Contains(got, `"problem":`) {
				t.Errorf("%s: %q yields %s, want a problem", test.service, line, got)
			}
		}
		if got := n.call(t, test.valid); !strings.Contains(got, test.want) || strings.Contains(got, `"problem":`) {
			t.Errorf("%s: a valid command then yields %s, want %s", test.service, got, test.want)
		}
	}
}
