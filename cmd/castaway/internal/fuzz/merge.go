package fuzz

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/terminal"
	"github.com/castaway-kv/castaway/fuzz/campaign"
)

// newFuzzMergeCommand returns castaway fuzz merge, which combines the results in several fuzzing output directories.
func newFuzzMergeCommand() *cobra.Command {
	var asJSON bool
	var outDir string
	cmd := &cobra.Command{
		Use:   "merge DIR…",
		Short: "Combine the results of a search on several machines",
		Long: `Combine the results of a search that was split with castaway fuzz --shard. Each
DIR is the --out directory of one shard.

Unless a property was violated, there is no verdict if a shard is missing,
unfinished, or from another version of Castaway.`,
		Example: `  castaway fuzz --seeds 20 --shard 0/2 --out shard-0
  castaway fuzz --seeds 20 --shard 1/2 --out shard-1
  castaway fuzz merge shard-0 shard-1 --out all`,
		Args: cli.ArgCount(1, -1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return runMerge(cmd, args, outDir, asJSON)
		},
	}

	cmd.Flags().BoolVar(&asJSON, "json", false, "print the result as JSON")
	cmd.Flags().StringVar(&outDir, "out", "", "write a report and every shard's saved runs to this `directory`")
	return cmd
}

// runMerge implements castaway fuzz merge.
func runMerge(cmd *cobra.Command, dirs []string, outDir string, asJSON bool) error {
	total, err := merge(dirs, outDir)
	if err != nil {
		return err
	}

	if total.HasRealViolation() {
		cli.MarkFailed(cmd.Context())
	}

	var next []terminal.Step
	if outDir != "" {
		report := filepath.Join(outDir, reportFile)
		if err := (&campaignReport{total: total}).save(report, outDir); err != nil {
			return err
		}
		next = append(next, reportStep(report))
	}

	out := terminal.ForResult(cmd, asJSON)
	if !asJSON {
		printChecks(out, total)
	} else if err := json.NewEncoder(cmd.OutOrStdout()).Encode(total); err != nil {
		return cli.Failure(err)
	}

	var status error
	text := formatFindings(total)
	switch {
	case total.HasRealViolation():
		status = cli.ErrCheckFailed
		if outDir == "" {
			args := slices.Concat([]string{"fuzz", "merge"}, dirs, []string{"--out", "merged"})
			next = append(next, terminal.Castaway("To collect the findings, with a report", args...))
		}
	case len(total.Incomplete) > 0:
		status = cli.ErrUndecided
		text = "the search is incomplete: run the missing shards and merge again"
	}
	return out.Conclude(status, text, next...)
}

// merge returns the combined statistics of all campaign shards saved in dirs. If destDir is not "", it also copies
// their corpora and failing cases there.
func merge(dirs []string, destDir string) (*campaign.Total, error) {
	var total campaign.Total
	seen := map[string]string{}
	for _, dir := range dirs {
		shards := cli.Glob(dir, "shard-*.json")
		if len(shards) == 0 {
			return nil, fmt.Errorf("%s: there is no saved campaign in this directory: "+
				"use one that castaway fuzz --out wrote", dir)
		}
		for _, name := range shards {
			if err := mergeShard(&total, name, seen); err != nil {
				return nil, err
			}
		}
		if err := copyCampaignFiles(dir, destDir); err != nil {
			return nil, cli.Failure(err)
		}
	}
	total.Incomplete = append(total.Incomplete, describeMissing(total.Shards)...)
	return &total, nil
}

// describeMissing returns a sentence for each campaign among states that lacks shards. It numbers them as --shard does:
// a shard is there if all jobs of one process have finished. Machines may differ in their number of jobs.
func describeMissing(states []*campaign.State) (sentences []string) {
	missing := map[string][]int{}
	finishedJobs := map[string]int{}
	for _, s := range states {
		jobs := max(s.Jobs, 1)
		shard, shards := s.Shard/jobs, s.Shards/jobs
		name := fmt.Sprintf("%d shards with profile %s, bug %q, and seed %d", shards, s.Profile, s.Bug, s.Seed)
		if missing[name] == nil {
			for i := range shards {
				missing[name] = append(missing[name], i)
			}
		}

		process := fmt.Sprintln(name, shard, jobs)
		if s.Spent == 0 {
			finishedJobs[process]++
		}
		if finishedJobs[process] == jobs {
			missing[name] = slices.DeleteFunc(missing[name], func(i int) bool { return i == shard })
		}
	}

	for _, name := range slices.Sorted(maps.Keys(missing)) {
		if list := missing[name]; len(list) > 0 {
			sentences = append(sentences, fmt.Sprintf("of the %s, these are missing or unfinished: %v", name, list))
		}
	}
	return sentences
}

// mergeShard adds the statistics in a shard's stateFile to total. fileByShard records the shards added so far, so that
// duplicates are rejected.
func mergeShard(total *campaign.Total, stateFile string, fileByShard map[string]string) error {
	saved, err := readState(stateFile)
	if errors.Is(err, errOtherVersion) {
		total.Incomplete = append(total.Incomplete, err.Error())
		return nil
	}
	if errors.Is(err, errDamaged) {
		return fmt.Errorf("%w: move it away to merge the others", err)
	}
	if err != nil {
		return cli.Failure(err)
	}

	part := fmt.Sprintf("%s %s %d %d/%d", saved.Profile, saved.Bug, saved.Seed, saved.Shard, saved.Shards)
	if other, ok := fileByShard[part]; ok {
		return fmt.Errorf("%s: it is the same shard of the same campaign as %s: omit one of them", stateFile, other)
	}
	fileByShard[part] = stateFile
	total.Add(saved)
	return nil
}

// copyCampaignFiles copies a fuzzing campaign's corpus and failing cases from srcDir to destDir. It does nothing if
// destDir is "".
func copyCampaignFiles(srcDir, destDir string) error {
	if destDir == "" {
		return nil
	}
	if _, err := openDirectory(destDir, io.Discard); err != nil {
		return err
	}

	for _, files := range []string{corpusDir + "/*.scenario", foundDir + "/*.scenario", foundDir + "/*.html"} {
		sub := filepath.Dir(files)
		for _, name := range cli.Glob(srcDir, files) {
			data, err := os.ReadFile(name)
			if err == nil {
				err = cli.WriteFileAtomic(filepath.Join(destDir, sub, filepath.Base(name)), data)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}
