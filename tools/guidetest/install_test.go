//go:build unix

// Package guidetest follows the guides as a new user does: in an empty directory, with the commands and the code that
// they show.
package guidetest

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
)

const (
	module = "github.com/castaway-kv/castaway"
	root   = "../.."
)

// guide describes the first steps of a page.
type guide struct {
	page string
	// hasRaft is set if the reader starts with a module that contains a Raft, instead of an empty one.
	hasRaft bool
	// file is where the reader pastes the page's first Go file, or the one that contains marker if that is set.
	file, marker string
	// command runs that code. Its output must contain want.
	command, want string
	needsGRPC     bool
}

var etcdClientsGuide = guide{
	page: "test/etcd-clients.md", file: "seats_test.go", marker: "func TestBook", needsGRPC: true,
	command: "go test -run TestBook", want: "is taken, and nobody else books seats",
}

var installGuide = guide{page: "install.md", file: "main.go", command: "go run .", want: "linearizable (1 operation"}

var guides = []guide{
	etcdClientsGuide,
	{
		page: etcdClientsGuide.page, file: "double_test.go", needsGRPC: true,
		command: "go test -run TestSeat", want: "PASS\nok",
	},
	{
		page: "teach/your-raft.md", file: "castaway_test.go", hasRaft: true,
		command: "go test -v -run Castaway .", want: "holds that mutex, which it locked here",
	},
	{page: "test/simulated-cluster.md", file: "counter_test.go", command: "go test", want: "PASS\nok"},
	installGuide,
}

// useClone returns the install page's command that adds Castaway to a module from a clone.
func useClone(t *testing.T) string {
	return codeBlock(t, installGuide.page, "sh", "go mod edit -replace")
}

func TestFromClone(t *testing.T) {
	shell{dir: root}.succeed(t, "go mod download && go mod tidy -diff") // tidy also downloads what libraries' tests import
	offline := []string{"GOPROXY=off", "GOSUMDB=off"}
	if !depth.Complete() {
		offline = append(offline, "CASTAWAY_SEEDS=5")
	}
	for _, g := range guides {
		t.Run(g.page, func(t *testing.T) {
			script := useClone(t)
			if g.hasRaft { // a workspace leaves the go.mod of a course unchanged
				script = codeBlock(t, g.page, "sh", "go work init")
			}
			g.run(t, g.setUp(t, offline, script))
		})
	}

	t.Run("teach/grading.md", func(t *testing.T) { grade(t, offline) })

	t.Run("separate module", func(t *testing.T) {
		project := shell{t.TempDir(), offline}
		project.succeed(t, "go mod init example.com/seats && mkdir faulttest")
		write(t, filepath.Join(project.dir, "internal/hall/hall.go"), "package hall\n")

		user := shell{filepath.Join(project.dir, "faulttest"), offline}
		user.succeed(t, codeBlock(t, "reference/etcdtest.md", "sh", "~/castaway"))
		user.succeed(t, "go list -deps example.com/seats/internal/hall "+module+"/etcdtest")
	})
}

// With a new module cache, all dependencies must be compiled again. So without COMPLETE, this only downloads and
// resolves them. TestFromClone runs the same code.
func TestPublished(t *testing.T) {
	shell{dir: root}.succeed(t, "go mod download && go mod tidy -diff")
	env := publish(t)
	user := installGuide.setUp(t, env, codeBlock(t, installGuide.page, "sh", "go get "))
	if !depth.Complete() {
		return
	}

	installGuide.run(t, user)
	user.succeed(t, "export GOBIN=$PWD\n"+codeBlock(t, installGuide.page, "sh", "go install "))
	if got := user.succeed(t, "./castaway version"); !strings.HasPrefix(got, "castaway v0.1.0 ") {
		t.Errorf("castaway version prints %q", got)
	}
}

// setUp adds Castaway to a new module with script, pastes the guide's code, and checks what the code then depends on.
func (g guide) setUp(t *testing.T, env []string, script string) shell {
	user := shell{t.TempDir(), env}
	if g.hasRaft {
		writeRaft(t, user.dir)
	} else {
		user.succeed(t, "go mod init example.com/seats")
	}

	user.succeed(t, script)
	write(t, filepath.Join(user.dir, g.file), codeBlock(t, g.page, "go", cmp.Or(g.marker, "package ")))
	if !g.hasRaft { // go mod tidy ignores a workspace
		user.succeed(t, "go mod tidy")
	}

	packages := user.succeed(t, "go list -deps -test .")
	if got := strings.Contains(packages, "google.golang.org/grpc"); got != g.needsGRPC {
		t.Errorf("depends on gRPC: %v, want %v\n%s", got, g.needsGRPC, packages)
	}
	return user
}

func (g guide) run(t *testing.T, user shell) {
	if page := read(t, "docs/"+g.page); !strings.Contains(page, g.command) || !strings.Contains(page, g.file) {
		t.Fatalf("the page must mention %q and %q", g.command, g.file)
	}
	if got, err := user.run(t, g.command); !strings.Contains(got, g.want) { // some guides show a failing test
		t.Errorf("%s: %v, want %q in the output:\n%s", g.command, err, g.want, got)
	}
}

// grade runs the commands of the grading guide on one submission.
func grade(t *testing.T, env []string) {
	user := shell{t.TempDir(), env}
	writeRaft(t, filepath.Join(user.dir, "submissions", "ann"))
	if got := user.succeed(t, codeBlock(t, "teach/grading.md", "sh", "~/castaway")); !strings.Contains(got, verdict) {
		t.Errorf("want %q in the output:\n%s", verdict, got)
	}
}

// verdict is the grade of the Raft of writeRaft, which holds its lock during an RPC. The first run finds that.
const verdict = "ann: failed: Liveness"

// writeRaft writes a student's module to dir.
func writeRaft(t *testing.T, dir string) {
	const rafts = "rafttest/internal/rafts"
	write(t, filepath.Join(dir, "go.mod"), "module student\n\ngo 1.22\n")
	rewrite := strings.NewReplacer(
		module+"/"+rafts, "student/rafts", "package mutex", "package raft", "rafts.None", "rafts.LockHeldOverRPC")
	for from, to := range map[string]string{rafts: "rafts", rafts + "/labrpc": "rafts/labrpc", rafts + "/mutex": "."} {
		entries, err := os.ReadDir(filepath.Join(root, from))
		must(t, err)
		for _, entry := range entries {
			if name := entry.Name(); strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go") {
				write(t, filepath.Join(dir, to, name), rewrite.Replace(read(t, from+"/"+name)))
			}
		}
	}
}

// codeBlock returns the first block of a page in docs that has the language and contains marker.
func codeBlock(t *testing.T, page, language, marker string) string {
	t.Helper()
	for _, block := range strings.Split(read(t, "docs/"+page), "```"+language+"\n")[1:] {
		if block, _, _ = strings.Cut(block, "```"); strings.Contains(block, marker) {
			return block
		}
	}
	t.Fatalf("%s has no %s block with %q", page, language, marker)
	return ""
}

// shell runs scripts in dir. In them, ~/castaway and $HOME/castaway are the checkout, and any other ~ is dir.
type shell struct {
	dir string
	env []string
}

func (s shell) run(t *testing.T, script string) (string, error) {
	checkout, err := filepath.Abs(root)
	must(t, err)
	script = strings.NewReplacer("~/castaway", `"$1"`, "$HOME/castaway", "$1", "~/", `"$2"/`).Replace(script)
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", script, "sh", checkout, s.dir)
	cmd.Dir = s.dir
	cmd.Env = append(cmd.Environ(), s.env...)
	if s.dir != root {
		cmd.Env = append(cmd.Env, "GOWORK=", "TMPDIR="+t.TempDir()) // the Makefile turns workspaces off
	}
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (s shell) succeed(t *testing.T, script string) string {
	t.Helper()
	out, err := s.run(t, script)
	if err != nil {
		t.Fatalf("%s\n%v\n%s", script, err, out)
	}
	return out
}

// read returns a file of the checkout.
func read(t *testing.T, name string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(root, name))
	must(t, err)
	return string(content)
}

func write(t *testing.T, name, content string) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(name), 0o700))
	must(t, os.WriteFile(name, []byte(content), 0o600))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
