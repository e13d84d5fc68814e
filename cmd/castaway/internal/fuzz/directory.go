package fuzz

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/gofrs/flock"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/fuzz"
	"github.com/castaway-kv/castaway/fuzz/campaign"
	"github.com/castaway-kv/castaway/internal/text"
	"github.com/castaway-kv/castaway/internal/text/escape"
	"github.com/castaway-kv/castaway/raftsim/scenario"
)

// campaignDir is where a campaign is saved:
//
//	shard-I-of-N.json   state of each shard
//	campaign.html       the report of all shards
//	corpus/             runs that reached new coverage
//	found/              runs that violated a property: whole, shrunk, and as a report
//
// Files are written under a temporary name and then renamed, so that an interrupt never leaves
// a partial file. Files that can't be read are renamed to end in .broken.
type campaignDir struct {
	path     string
	stderr   io.Writer
	fileLock *flock.Flock
	// write writes a file atomically. It is a field so that tests can inject errors.
	write func(name string, data []byte) error
}

const (
	corpusDir = "corpus"
	foundDir  = "found"
	// In foundDir, the name of a run before shrinking has wholeSuffix after the property. The name of an undecided
	// run has undecidedLabel instead of a property.
	wholeSuffix    = "-whole"
	undecidedLabel = "undecided"
)

// openDirectory opens the campaign directory at path, creating it if necessary. Warnings are written to stderr.
func openDirectory(path string, stderr io.Writer) (*campaignDir, error) {
	for _, sub := range []string{corpusDir, foundDir} {
		if err := os.MkdirAll(filepath.Join(path, sub), 0o755); err != nil {
			return nil, cli.Failure(fmt.Errorf("%w: name another directory, or make this one writable", err))
		}
	}
	return &campaignDir{path: path, stderr: stderr, write: cli.WriteFileAtomic}, nil
}

// shardFile returns the name of the file in which shard s saves its state.
func shardFile(s campaign.Shard) string { return fmt.Sprintf("shard-%d-of-%d.json", s.I, s.N) }

// lock keeps other processes from using the directory until unlock is called or the process ends. Where directories
// can't be locked, as on Windows and some network file systems, the campaign runs without a lock.
func (d *campaignDir) lock() error {
	d.fileLock = flock.New(d.path, flock.SetFlag(os.O_RDONLY))
	if locked, err := d.fileLock.TryLock(); err == nil && !locked {
		return cli.Failure(fmt.Errorf("%s: another castaway fuzz is using this directory: "+
			"wait until it ends, or use another --out", d.path))
	}
	return nil
}

// unlock releases the directory's file lock, so that another fuzzer process can use the directory.
func (d *campaignDir) unlock() { _ = d.fileLock.Unlock() } // exiting releases the lock in any case

// resume restores each shard in list from its saved state. A shard without saved state starts from the directory's
// shared corpus.
func (d *campaignDir) resume(list []*campaign.Campaign) error {
	for _, name := range cli.Glob(d.path, "shard-*.json") {
		s, err := readState(name) // a shard that is in use reports the error when it is loaded
		// All shards in list have the same profile, bug and seed.
		if c := list[0]; err == nil && (s.Profile != c.Profile.Name || s.Bug != c.Bug || s.Seed != c.Seed) {
			return otherCampaignError(name, s)
		}
	}

	for _, c := range list {
		saved, err := d.loadState(c)
		if err != nil {
			return err
		}
		if saved == nil {
			err = d.loadCorpus(c)
		} else {
			err = d.restore(c, saved)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// loadState reads the saved state of shard c. It returns nil if the file is missing or corrupt, and renames a corrupt
// file to *.broken.
func (d *campaignDir) loadState(c *campaign.Campaign) (*campaign.State, error) {
	name := filepath.Join(d.path, shardFile(c.Shard))
	saved, err := readState(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case errors.Is(err, errDamaged), errors.Is(err, errOtherVersion):
		return nil, d.quarantine(name, err, "the shard starts again with the corpus; findings are kept")
	case err != nil:
		return nil, cli.Failure(err)
	case !saved.Matches(c):
		return nil, otherCampaignError(name, saved)
	}
	return saved, nil
}

// otherCampaignError returns the error for a state file that another campaign has saved.
func otherCampaignError(fileName string, saved *campaign.State) error {
	return fmt.Errorf("%s: it belongs to another campaign (profile %s, bug %q, seed %d): use another --out",
		fileName, saved.Profile, saved.Bug, saved.Seed)
}

// restore loads savedState, and the corpus files that it refers to, into the fuzzing shard c.
func (d *campaignDir) restore(c *campaign.Campaign, savedState *campaign.State) error {
	err := c.Restore(savedState, func(digest string) (*fuzz.Case, error) {
		return d.readCase(filepath.Join(d.path, corpusDir, digest+".scenario"))
	})
	if err != nil && !cli.IsFailure(err) {
		err = fmt.Errorf("%s: %w", filepath.Join(d.path, shardFile(c.Shard)), err)
	}
	return err
}

// loadCorpus seeds the new shard c by running every scenario in the corpus directory.
func (d *campaignDir) loadCorpus(c *campaign.Campaign) error {
	for _, name := range cli.Glob(d.path, corpusDir+"/*.scenario") {
		x, err := d.readCase(name)
		if err != nil {
			return err
		}
		if x == nil {
			continue
		}
		if err := c.Load(*x); err != nil {
			if err := d.quarantine(name, err, "the campaign continues without it"); err != nil {
				return err
			}
		}
	}
	return nil
}

// readCase parses the corpus scenario in fileName. It returns nil if the file is missing or corrupt, and renames a
// corrupt file to *.broken.
func (d *campaignDir) readCase(fileName string) (*fuzz.Case, error) {
	source, err := cli.ReadText(fileName, nil, scenario.MaxBytes)
	if errors.Is(err, fs.ErrNotExist) {
		d.warn("%s is missing: the campaign continues without it, so its runs will be different", fileName)
		return nil, nil
	}
	if text.IsRefusal(err) {
		return nil, d.quarantine(fileName, err, "the campaign continues without it")
	}
	if err != nil {
		return nil, cli.Failure(err)
	}

	x, err := fuzz.Parse(source)
	if err != nil {
		return nil, d.quarantine(fileName, cli.FileError(fileName, err), "the campaign continues without it")
	}
	return &x, nil
}

// quarantine adds the suffix .broken to a corrupt file and prints a warning. The warning says why fileName is unusable
// (cause) and how that affects the fuzzing campaign (consequence).
func (d *campaignDir) quarantine(fileName string, cause error, consequence string) error {
	aside := fileName + ".broken"
	if err := os.Rename(fileName, aside); err != nil {
		return cli.Failure(fmt.Errorf("%w; it can't be renamed: %w: move it away", cause, err))
	}
	d.warn("%v: %s; it was renamed to %s: delete it if you don't need it", cause, consequence, aside)
	return nil
}

// warn prints a formatted line to d.stderr.
func (d *campaignDir) warn(format string, args ...any) {
	fmt.Fprintln(d.stderr, escape.Terminal(fmt.Sprintf(format, args...))) //nolint:errcheck // nowhere to report it
}

// errDamaged is returned when a fuzzing shard's state file can't be parsed or fails validation.
var errDamaged = errors.New("the file is damaged")

// errOtherVersion is returned for a state whose runs say nothing about this version of the code.
var errOtherVersion = errors.New("it is from another version")

// readState reads a fuzzing shard's saved state from fileName. If the contents are invalid, the error wraps
// errDamaged.
func readState(fileName string) (*campaign.State, error) {
	const maxStateBytes = 256 << 20
	data, err := cli.ReadText(fileName, nil, maxStateBytes)
	if text.IsRefusal(err) {
		return nil, fmt.Errorf("%w: %w", errDamaged, err)
	}
	if err != nil {
		return nil, err
	}

	var saved campaign.State
	err = json.Unmarshal([]byte(data), &saved)
	if err == nil {
		err = saved.Validate()
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %w", fileName, errDamaged, err)
	}
	if saved.Version != cli.Version() {
		return nil, fmt.Errorf("%s: %w, %q instead of %q", fileName, errOtherVersion, saved.Version, cli.Version())
	}
	return &saved, nil
}

// save persists shard c. The corpus is written first, so that the state file never refers to a missing scenario.
func (d *campaignDir) save(c *campaign.Campaign) error {
	if err := d.saveCorpus(c); err != nil {
		return err
	}
	data, err := json.MarshalIndent(c.Save(), "", "  ")
	if err != nil {
		return err
	}
	return d.write(filepath.Join(d.path, shardFile(c.Shard)), append(data, '\n'))
}

// saveCorpus writes a scenario file for each corpus entry of c that does not have one yet.
func (d *campaignDir) saveCorpus(c *campaign.Campaign) error {
	for i := range c.Corpus {
		kept := &c.Corpus[i]
		name := filepath.Join(d.path, corpusDir, kept.Saved.Digest+".scenario")
		if _, err := os.Stat(name); err == nil {
			continue
		}

		text, err := kept.Case.Text()
		if err != nil {
			return err
		}
		if err := d.write(name, []byte(text)); err != nil {
			return err
		}
	}
	return nil
}

// addOtherShards adds the fuzzing shards that are saved in d but absent from list to total. For example, an earlier
// process with a different --jobs leaves such shards behind.
func (d *campaignDir) addOtherShards(total *campaign.Total, list []*campaign.Campaign) {
	for _, name := range cli.Glob(d.path, "shard-*.json") {
		saved, err := readState(name)
		switch {
		case err != nil:
			d.warn("%v: it is not included in the sum", err)
		case !slices.ContainsFunc(list, saved.Matches):
			total.Add(saved)
		}
	}
}

// saveFinding writes the fuzz case x as a commented scenario to found/LABEL-DIGEST.scenario, and returns that path
// without the extension.
func (d *campaignDir) saveFinding(x *fuzz.Case, label string) (name string, err error) {
	name = filepath.Join(d.path, foundDir, label+"-"+x.Digest()[:8])
	text, _ := formatFinding(x)
	return name, d.write(name+".scenario", []byte(text))
}
