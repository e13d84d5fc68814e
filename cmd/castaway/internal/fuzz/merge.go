package fuzz

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/fuzz/campaign"
)

func newFuzzMergeCommand() *cobra.Command {
	var asJSON bool
	var into string
	cmd := &cobra.Command{
		Use:     "merge DIR…",
		Short:   "Combine the results of a sharded campaign",
		Example: "  castaway fuzz merge shard-0 shard-1 --into all",
		Args:    cli.ArgCount(1, -1),
		RunE: func(cmd *cobra.Command, args []string) error {
			total, err := merge(args, into)
			if err != nil {
				return err
			}
			if asJSON {
				err = json.NewEncoder(cmd.OutOrStdout()).Encode(total)
			} else {
				_, err = fmt.Fprint(cmd.OutOrStdout(), formatTotal(total))
			}
			if err != nil {
				return cli.Failure(err)
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the result as JSON")
	cmd.Flags().StringVar(&into, "into", "", "also copy all corpora and findings to this `directory`")
	return cmd
}

// merge returns the combined statistics of all campaign shards saved in dirs. If into is not "", it also copies their
// corpora and failing cases to that directory.
func merge(dirs []string, into string) (*campaign.Total, error) {
	var total campaign.Total
	seen := map[string]string{}
	for _, dir := range dirs {
		shards, err := filepath.Glob(filepath.Join(dir, "shard-*.json"))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", dir, err)
		}
		if len(shards) == 0 {
			return nil, fmt.Errorf("%s: there is no saved campaign in this directory: "+
				"use one that castaway fuzz --out has written", dir)
		}
		for _, name := range shards {
			if err := mergeShard(&total, name, seen); err != nil {
				return nil, err
			}
		}
		if err := copyCampaignFiles(dir, into); err != nil {
			return nil, cli.Failure(err)
		}
	}
	return &total, nil
}

// mergeShard adds the shard state in the file name to total. seen maps the shards added so far to their files, so that
// duplicates are rejected.
func mergeShard(total *campaign.Total, name string, seen map[string]string) error {
	saved, err := readState(name)
	if errors.Is(err, errDamaged) {
		return fmt.Errorf("%w: move it away to add up the others", err)
	}
	if err != nil {
		return cli.Failure(err)
	}
	part := fmt.Sprintf("%s %s %d %d/%d", saved.Profile, saved.Bug, saved.Seed, saved.Shard, saved.Shards)
	if other, ok := seen[part]; ok {
		return fmt.Errorf("%s: it is the same shard of the same campaign as %s: omit one of them", name, other)
	}
	seen[part] = name
	return total.Add(saved)
}

// copyCampaignFiles copies the corpus and the failing cases from the campaign directory dir to the directory into. It
// does nothing if into is "".
func copyCampaignFiles(dir, into string) error {
	if into == "" {
		return nil
	}
	if _, err := openDirectory(into, io.Discard); err != nil {
		return err
	}
	for _, files := range []string{corpusDir + "/*.scenario", foundDir + "/*.scenario", foundDir + "/*.html"} {
		sub := filepath.Dir(files)
		files, err := filepath.Glob(filepath.Join(dir, files))
		if err != nil {
			return err
		}
		for _, name := range files {
			data, err := os.ReadFile(name)
			if err == nil {
				err = cli.WriteFileAtomic(filepath.Join(into, sub, filepath.Base(name)), data)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}
