//go:build unix

package guidetest

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/internal/testutil/depth"
)

var fencedBlock = regexp.MustCompile("(?s)```(\\w+)\n(.*?)```")

// TestQuickstart follows the page block by block. web/e2e/docs.spec.mjs does what it asks for in the browser, and checks
// that the lab then saves the scenario on the page.
func TestQuickstart(t *testing.T) {
	bin := t.TempDir()
	shell{dir: root}.succeed(t, "go mod download && go mod tidy -diff") // so that the page's tidy works offline
	shell{dir: root}.succeed(t, "go build -buildvcs=false -o '"+bin+"' ./cmd/castaway")
	user := shell{t.TempDir(), []string{"GOPROXY=off", "GOSUMDB=off", "PATH=" + bin + ":" + os.Getenv("PATH")}}
	if !depth.Complete() {
		user.env = append(user.env, "CASTAWAY_SEEDS=5")
	}

	goFile := filepath.Join(user.dir, "color_test.go")
	sessions := 0
	for _, match := range fencedBlock.FindAllStringSubmatch(read(t, "docs/quickstart.md"), -1) {
		switch language, block := match[1], match[2]; {
		case block == "castaway play\n": // see docs.spec.mjs
		case strings.HasPrefix(block, "go mod init"): // the page then links to the install page
			user.succeed(t, block+useClone(t))
		case language == "sh":
			user.succeed(t, block)
		case language == "console":
			user.checkSession(t, block)
			sessions++
		case language == "scenario":
			write(t, filepath.Join(user.dir, "run.scenario"), block)
		case language == "go":
			write(t, goFile, block)
		case language == "diff":
			applyDiff(t, goFile, block)
		default:
			t.Errorf("nothing tests this block:\n%s", block)
		}
	}
	if sessions == 0 {
		t.Error("the page shows no output")
	}
}

// applyDiff replaces one line of a file. diff has the old line after a minus sign, and then the new one after a plus.
func applyDiff(t *testing.T, path, diff string) {
	t.Helper()
	code, err := os.ReadFile(path)
	must(t, err)

	before, after, _ := strings.Cut(strings.TrimPrefix(diff, "-"), "\n+")
	if !strings.Contains(string(code), before+"\n") {
		t.Fatalf("%s has no line %q", path, before)
	}
	write(t, path, strings.Replace(string(code), before+"\n", after, 1))
}

// playgroundAdvice matches the line that this test's binary prints, unlike an installed one, for lack of the playground.
var playgroundAdvice = regexp.MustCompile(`(?m)^Or, as this binary has no playground: .*\n`)

// checkSession runs the lines of a block that begin with "$ ". The others are their output, in which a line with "…"
// stands for any lines. The commands must fail exactly if that output reports a failure.
func (s shell) checkSession(t *testing.T, block string) {
	t.Helper()
	var script, pattern string
	for line := range strings.Lines(block) {
		if command, ok := strings.CutPrefix(line, "$ "); ok {
			script += command
		} else if line == "…\n" {
			pattern += `(.*\n)*`
		} else {
			pattern += regexp.QuoteMeta(line)
		}
	}

	out, err := s.run(t, script)
	out = playgroundAdvice.ReplaceAllString(out, "")
	wantsFailure := strings.Contains(block, "fails:") || strings.Contains(block, "\nFAIL ")
	if !regexp.MustCompile("^"+pattern+"$").MatchString(out) || (err != nil) != wantsFailure {
		t.Errorf("the page shows:\n%s\nbut the error is %v, and the output:\n%s", block, err, out)
	}
}
