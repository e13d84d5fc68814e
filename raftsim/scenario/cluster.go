package scenario

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// countSetting is a setting of the cluster that consists of a keyword and a number from 1 to limit.
type countSetting struct {
	keyword, meaning string
	limit            int64
	field            func(*raftsim.Config) *int
}

var (
	membersSetting = &countSetting{
		"members", "how many members", action.MaxMembers, func(c *raftsim.Config) *int { return &c.Members },
	}
	batchSetting = &countSetting{
		"batch", "how many entries", raftsim.MaxBatch, func(c *raftsim.Config) *int { return &c.Batch },
	}
	stepBudgetSetting = &countSetting{
		"step-budget", "how many keys", 1 << 30, func(c *raftsim.Config) *int { return &c.StepBudget },
	}
	maxStepsSetting = &countSetting{
		"max-steps", "how many steps", 1 << 30, func(c *raftsim.Config) *int { return &c.MaxSteps },
	}
)

func (s *countSetting) parse(r *parser) (statement, error) {
	n, err := r.Int(s.meaning, 1, s.limit)
	return countStatement{s, int(n)}, err
}

// countStatement is the line that gives a countSetting the value n, such as `members 5`.
type countStatement struct {
	*countSetting
	n int
}

func (s countStatement) canonicalText() string { return s.keyword + " " + strconv.Itoa(s.n) }

func (s countStatement) applyTo(sc *Scenario) error {
	*s.field(&sc.config) = s.n
	return nil
}

// quotaStatement is the line `quota-backend-bytes SIZE`, which limits the store's size like etcd's flag.
type quotaStatement int64

func parseQuotaStatement(r *parser) (statement, error) {
	n, err := parseWord(r, "a size such as 64KiB", unit.ParseSize)
	if err == nil && n == 0 {
		err = errors.New("expected a size of at least 1B")
	}
	return quotaStatement(n), err
}

func (s quotaStatement) canonicalText() string {
	return "quota-backend-bytes " + unit.FormatSize(int64(s))
}

func (s quotaStatement) applyTo(sc *Scenario) error {
	sc.config.Quota = int64(s)
	return nil
}

// corruptCheckStatement is the line `corrupt-check-time TIME`: the interval of etcd's periodic corruption check.
type corruptCheckStatement unit.Time

func parseCorruptCheck(r *parser) (statement, error) {
	t, err := parseWord(r, "a time such as 1s", unit.ParsePositiveTime)
	return corruptCheckStatement(t), err
}

func (s corruptCheckStatement) canonicalText() string {
	return "corrupt-check-time " + unit.Time(s).String()
}

func (s corruptCheckStatement) applyTo(sc *Scenario) error {
	sc.config.CorruptCheckTime = unit.Time(s)
	return nil
}

// seedStatement is the line `seed N`, which seeds all random choices of the run.
type seedStatement uint64

func parseSeedStatement(r *parser) (statement, error) {
	n, err := parseWord(r, "a number", parseUint64)
	return seedStatement(n), err
}

func (s seedStatement) canonicalText() string { return "seed " + strconv.FormatUint(uint64(s), 10) }

func (s seedStatement) applyTo(sc *Scenario) error {
	sc.config.Seed = uint64(s)
	return nil
}

// rulesStatement is the line `rules etcd|paper OPTION…`: a preset of raft.Options, and overrides of it.
type rulesStatement struct {
	preset  string
	options []string
}

// The presets of the `rules` statement: etcd's Raft options, or those of the Raft paper.
const (
	rulesEtcd  = "etcd"
	rulesPaper = "paper"
)

// ruleOptions maps the options of the `rules` statement to fields of raft.Options. The prefix `no-` disables one.
var ruleOptions = []struct {
	name  string
	field func(*raft.Options) *bool
}{
	{"pre-vote", func(o *raft.Options) *bool { return &o.PreVote }},
	{"check-quorum", func(o *raft.Options) *bool { return &o.CheckQuorum }},
	{"stickiness", func(o *raft.Options) *bool { return &o.Stickiness }},
	{"fast-backtrack", func(o *raft.Options) *bool { return &o.FastBacktrack }},
	{"forward", func(o *raft.Options) *bool { return &o.Forward }},
	{"lease-read", func(o *raft.Options) *bool { return &o.LeaseRead }},
	{"empty-heartbeat", func(o *raft.Options) *bool { return &o.EmptyHeartbeat }},
	{"noop", func(o *raft.Options) *bool { return &o.NoOp }},
	{"blocking-sync", func(o *raft.Options) *bool { return &o.BlockingSync }},
}

const disableOptionPrefix = "no-"

// parseRulesStatement reads the rest of a `rules` line: a preset of Raft options (etcd or paper), and overrides.
func parseRulesStatement(r *parser) (statement, error) {
	set, err := r.Choice("rules", rulesEtcd, rulesPaper)
	s := rulesStatement{preset: set}
	var valid []string
	for _, o := range ruleOptions {
		valid = append(valid, o.name, disableOptionPrefix+o.name)
	}
	for err == nil && !r.Done() {
		var name string
		name, err = r.Choice("option", valid...)
		bare := strings.TrimPrefix(name, disableOptionPrefix)
		if slices.Contains(s.options, bare) || slices.Contains(s.options, disableOptionPrefix+bare) {
			err = fmt.Errorf("%s is given twice", bare)
		}
		s.options = append(s.options, name)
	}
	return s, err
}

func (s rulesStatement) canonicalText() string {
	return strings.Join(append([]string{"rules", s.preset}, s.options...), " ")
}

// applyTo sets sc's Raft options to the statement's preset, with its overrides.
func (s rulesStatement) applyTo(sc *Scenario) error {
	sc.rules = s.preset
	options := raft.EtcdOptions()
	if s.preset == rulesPaper {
		options = raft.PaperOptions()
	}
	for _, name := range s.options {
		bare, off := strings.CutPrefix(name, disableOptionPrefix)
		for _, o := range ruleOptions {
			if o.name == bare {
				*o.field(&options) = !off
			}
		}
	}
	if options.LeaseRead && (!options.CheckQuorum || !options.Stickiness) {
		return errors.New("lease-read needs check-quorum and stickiness")
	}
	sc.config.Options = options
	return nil
}

// clusterStatement is a keyword followed by cluster settings, such as `disk sync 1ms..2ms`.
type clusterStatement struct {
	keyword  string
	settings []parsedSetting[raftsim.Config]
}

var timingSettings = []setting[raftsim.Config]{
	rangeSetting("election", func(c *raftsim.Config) *unit.Range { return &c.Timing.Election }),
	durationSetting("heartbeat", func(c *raftsim.Config) *unit.Time { return &c.Timing.Heartbeat }),
	ttlSetting("min-ttl", func(c *raftsim.Config) *kv.TTL { return &c.Timing.MinTTL }),
}

var clocksSettings = []setting[raftsim.Config]{
	durationSetting("offset", func(c *raftsim.Config) *unit.Time { return &c.Clocks.Offset }),
	newSetting("drift", "millionths such as 100ppm", unit.ParsePPM, unit.FormatPPM,
		func(c *raftsim.Config) *int64 { return &c.Clocks.Drift }),
}

var diskSettings = []setting[raftsim.Config]{
	rangeSetting("write", func(c *raftsim.Config) *unit.Range { return &c.Disk.Write }),
	rangeSetting("sync", func(c *raftsim.Config) *unit.Range { return &c.Disk.Sync }),
}

var snapshotsSettings = []setting[raftsim.Config]{
	intSetting("every", 0, maxNumber, func(c *raftsim.Config) *int { return &c.Snapshots.Every }),
	intSetting("keep", 0, maxNumber, func(c *raftsim.Config) *int { return &c.Snapshots.Keep }),
	sizeSetting("chunk", func(c *raftsim.Config) *int { return &c.Snapshots.Chunk }),
}

var raftLimitsSettings = []setting[raftsim.Config]{
	sizeSetting("message", func(c *raftsim.Config) *int { return &c.RaftLimits.MaxMessageBytes }),
	intSetting("inflight", 1, maxNumber, func(c *raftsim.Config) *int { return &c.RaftLimits.MaxInflight }),
	sizeSetting("inflight-bytes", func(c *raftsim.Config) *int { return &c.RaftLimits.MaxInflightBytes }),
	sizeSetting("uncommitted", func(c *raftsim.Config) *int { return &c.RaftLimits.MaxUncommittedBytes }),
	intSetting("max-keep", 1, maxNumber, func(c *raftsim.Config) *int { return &c.RaftLimits.MaxKeepEntries }),
	intSetting("priorities", 1, maxNumber, func(c *raftsim.Config) *int { return &c.RaftLimits.Priorities }),
}

// sizeSetting returns a setting that stores a size such as 64KiB in field, in bytes.
func sizeSetting(name string, field func(*raftsim.Config) *int) setting[raftsim.Config] {
	return newSetting(name, "a size such as 64KiB", func(text string) (int, error) {
		n, err := unit.ParseSize(text)
		if err == nil && (n < 1 || n > 1<<30) {
			err = fmt.Errorf("%s is not a size from 1B to 1GiB", syntax.Quote(text))
		}
		return int(n), err
	}, func(n int) string { return unit.FormatSize(int64(n)) }, field)
}

// clusterSettingsParser returns the parser of a statement that consists of a keyword and cluster settings.
func clusterSettingsParser(word string, settings []setting[raftsim.Config]) func(*parser) (statement, error) {
	return func(r *parser) (statement, error) {
		if r.Done() {
			return nil, fmt.Errorf("the line ends too early: expected %s", syntax.OneOf(settingNames(settings)))
		}
		list, err := parseSettings(r, "setting", settings)
		return &clusterStatement{word, list}, err
	}
}

func (s *clusterStatement) canonicalText() string { return s.keyword + formatSettings(s.settings) }

// applyTo stores the settings in sc.config, and returns an error if they contradict each other. It validates them in
// isolation, because settings that constrain each other always share a statement.
func (s *clusterStatement) applyTo(sc *Scenario) error {
	alone := raftsim.DefaultConfig(1)
	for _, c := range s.settings {
		c.set(&alone)
		c.set(&sc.config)
	}
	if err := alone.Validate(); err != nil {
		return errors.New(strings.TrimPrefix(strings.TrimPrefix(err.Error(), s.keyword+": "), s.keyword+" "))
	}
	return nil
}

// beyondModelStatement is the line `beyond-model`, which permits faults that even a correct Raft can't survive.
type beyondModelStatement struct{}

// parseBeyondModel parses the line `beyond-model`, which permits faults that Raft is not designed to survive.
func parseBeyondModel(*parser) (statement, error) { return beyondModelStatement{}, nil }

func (beyondModelStatement) canonicalText() string { return "beyond-model" }

// applyTo permits faults in sc that Raft is not designed to survive.
func (beyondModelStatement) applyTo(sc *Scenario) error {
	sc.config.BeyondModel = true
	return nil
}

// checkerStatement is the line `checker steps N`, which sets the step budget of the linearizability checker.
type checkerStatement int

func parseCheckerStatement(r *parser) (statement, error) {
	if _, err := r.Choice("setting", "steps"); err != nil {
		return nil, err
	}
	n, err := r.Int("a number of steps", 1, maxNumber)
	return checkerStatement(n), err
}

func (s checkerStatement) canonicalText() string { return "checker steps " + strconv.Itoa(int(s)) }

func (s checkerStatement) applyTo(sc *Scenario) error {
	sc.checkerSteps = int(s)
	return nil
}

// linkSettings lists the network quality settings that the `network` statement and the `link` action accept.
var linkSettings = []setting[action.Link]{
	{
		"latency", parseLatency,
		fieldDiff(action.Latency.String, func(l *action.Link) *action.Latency { return &l.Latency }),
	},
	probabilitySetting("drop", func(l *action.Link) *unit.PerMillion { return &l.Drop }),
	probabilitySetting("duplicate", func(l *action.Link) *unit.PerMillion { return &l.Duplicate }),
	probabilitySetting("reorder", func(l *action.Link) *unit.PerMillion { return &l.Reorder }),
	newSetting("bandwidth", "bytes per second such as 1MiB, or "+action.Unlimited,
		action.ParseBandwidth, action.FormatBandwidth, func(l *action.Link) *int64 { return &l.Bandwidth }),
}

// latencyShapes lists the latency distributions. The first one is the default.
var latencyShapes = []random.Shape{random.Uniform, random.Normal, random.HeavyTail}

// parseLatency implements setting.parse for `latency`: a range such as 1ms..5ms, and an optional distribution.
func parseLatency(r *parser) (string, func(*action.Link), error) {
	spread, err := parseWord(r, "a time such as 5ms, or 1ms..5ms", unit.ParseRange)
	if err != nil {
		return "", nil, err
	}
	latency := action.Latency{Range: spread}
	if names := syntax.Names(latencyShapes); slices.Contains(names, r.Peek()) {
		name, _ := r.Next("")
		latency.Shape = latencyShapes[slices.Index(names, name)]
	} else if near := syntax.Nearest(r.Peek(), names); near != "" {
		name, _ := r.Next("")
		return "", nil, syntax.UnknownWord("shape", name, names)
	}
	if spread.Min < action.MinLatency {
		return "", nil, fmt.Errorf("expected a latency of at least %v", action.MinLatency)
	}
	return latency.String(), func(l *action.Link) { l.Latency = latency }, nil
}

// networkStatement is the line `network SETTINGS`, which sets the default latency, loss and bandwidth of links.
type networkStatement []parsedSetting[action.Link]

func parseNetworkStatement(r *parser) (statement, error) {
	if r.Done() {
		return nil, fmt.Errorf("the line ends too early: expected %s", syntax.OneOf(settingNames(linkSettings)))
	}
	list, err := parseSettings(r, "setting", linkSettings)
	return networkStatement(list), err
}

func (s networkStatement) canonicalText() string { return "network" + formatSettings(s) }

func (s networkStatement) applyTo(sc *Scenario) error {
	for _, c := range s {
		c.set(&sc.config.Network)
	}
	return nil
}
