package fuzz

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/terminal"
	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/campaign"
	"github.com/castaway-kv/castaway/fuzz/generate"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/replica"
)

// A finding is never lost when the disk or the output is full: it is in a file, in the output,
// or in the error.
func TestNothingFoundIsLost(t *testing.T) {
	for room := range 6 {
		for _, canPrint := range []bool{true, false} {
			t.Run(fmt.Sprint(room, canPrint), func(t *testing.T) { searchOnFullDisk(t, room, canPrint) })
		}
	}
}

func searchOnFullDisk(t *testing.T, room int, canPrint bool) {
	var stdout, stderr bytes.Buffer
	flags := &fuzzFlags{profile: "everything", bug: "quorum-miscounted", out: t.TempDir(), jobs: 1, plan: seedtest.Plan{Count: 50, Shards: 1}, maxShrinkRuns: 100, saveEvery: time.Hour}
	campaigns, dir, err := openCampaigns(&stderr, flags)
	if err != nil {
		t.Fatal(err)
	}

	dir.write = func(name string, data []byte) error {
		if room--; room < 0 {
			return fmt.Errorf("can't write %s: %w", name, syscall.ENOSPC)
		}
		return cli.WriteFileAtomic(name, data)
	}

	s := &search{flags: flags, dir: dir, out: terminal.New(&stdout), stderr: &stderr, progress: &cli.Progress{}, interrupted: func() bool { return false }}
	if !canPrint {
		s.out = terminal.New(fullOutput{})
	}

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	err = s.run(ctx, cancel, campaigns)
	if room < 0 && (err == nil || !strings.Contains(err.Error(), "free some space")) {
		t.Errorf("the disk was full, and the error is %v", err)
	}

	text := stdout.String() + stderr.String()
	files, _ := filepath.Glob(filepath.Join(flags.out, foundDir, "*.scenario"))
	for _, name := range files {
		data, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		text += string(data)
	}

	i := strings.Index(text, "castaway 1\n")
	if i < 0 {
		t.Fatalf("the finding is lost: %v\n%s", err, text)
	}

	text, _, _ = strings.Cut(text[i:], "\n\n")
	x, err := fuzz.Parse(text)
	if err != nil {
		t.Fatalf("%v in\n%s", err, text)
	}
	if o, err := fuzz.Run(&x); err != nil || o.Property == "" || !fuzz.PassesWithoutBug(&x) {
		t.Errorf("the saved case violates %q, %v:\n%s", o.Property, err, text)
	}
}

// fullOutput is a writer on a full disk.
type fullOutput struct{}

func (fullOutput) Write([]byte) (int, error) { return 0, syscall.ENOSPC }

// Several invocations give each job as many runs as one invocation.
func TestSplitRuns(t *testing.T) {
	const jobs = 3
	var parts, whole []*campaign.Campaign
	for range jobs {
		parts, whole = append(parts, &campaign.Campaign{}), append(whole, &campaign.Campaign{})
	}

	for _, runs := range []int{7, 1, 50, 2} {
		for i, share := range splitRuns(runs, parts) {
			parts[i].Runs += share
		}
	}

	for i, share := range splitRuns(60, whole) {
		if parts[i].Runs != share {
			t.Errorf("job %d: %d runs in parts, %d in one", i, parts[i].Runs, share)
		}
	}
	if shares := splitRuns(0, whole); shares[0] >= 0 {
		t.Errorf("without a limit: %v", shares)
	}
}

// A panic is saved, shrunk and reported, and the campaign continues.
func TestPanicIsAFinding(t *testing.T) {
	var out bytes.Buffer
	flags := &fuzzFlags{profile: "disks", out: t.TempDir(), jobs: 1, plan: seedtest.Plan{Count: 20, Shards: 1}, maxShrinkRuns: 300, saveEvery: time.Hour}
	campaigns, dir, err := openCampaigns(&out, flags)
	if err != nil {
		t.Fatal(err)
	}

	campaigns[0].Core = &generate.Core{
		Restore: func(c raft.Config, base raft.Base, tail []raft.Record, n raft.Incarnation) (replica.Core, error) {
			if n > 1 {
				panic("injected\nat a restart")
			}
			return raft.Restore(c, base, tail, n)
		},
		Restrict:  func(*raftsim.Config) {},
		Tolerates: func(action.Action) bool { return true },
	}

	s := &search{flags: flags, dir: dir, out: terminal.New(&out), stderr: &out, progress: &cli.Progress{}, interrupted: func() bool { return false }}
	if err := s.run(t.Context(), func() {}, campaigns); err != nil || s.runs != flags.plan.Count || len(s.reported) == 0 {
		t.Fatalf("%d runs, %d findings: %v", s.runs, len(s.reported), err)
	}
	if err := s.finish(t.Context(), campaigns, &out, nil); err == nil || !strings.Contains(out.String(), "\nFAIL  NoPanic is violated") {
		t.Errorf("%v after\n%s", err, &out)
	}

	// A signal doesn't hide the failure.
	const signal = cli.ExitStatus(130)
	err = s.finish(t.Context(), campaigns, &out, signal)
	if !errors.Is(err, cli.ErrCheckFailed) || !strings.Contains(out.String(), "\nFAIL  interrupted; so far, NoPanic is violated") {
		t.Errorf("%v after\n%s", err, &out)
	}

	found := s.reported[0]
	saved, err := cli.ReadScenario(found.File, nil)
	if err != nil || found.Lines > 5 || !strings.Contains(saved.String(), "panic: injected at a restart") {
		t.Errorf("%v: %+v", err, found)
	}
}
