package scenario

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// clusterSettings returns the settings of c that the statement with the given keyword changes. A statement with a
// single value, such as `members 5`, has one setting, whose name is the keyword.
func clusterSettings(keyword string, c *raftsim.Config) []setting {
	count := func(meaning string, limit int64, field *int) []setting {
		return []setting{wordSetting(keyword, meaning, intParser[int](1, limit), strconv.Itoa, field)}
	}

	switch keyword {
	case "members":
		return count("how many members", action.MaxMembers, &c.Members)
	case "batch":
		return count("how many entries", raftsim.MaxBatch, &c.Batch)
	case "step-budget":
		return count("how many keys", 1<<30, &c.StepBudget)
	case "max-steps":
		return count("how many steps", 1<<30, &c.MaxSteps)
	case "seed":
		return []setting{wordSetting(keyword, "a number", parseUint64, formatNumber, &c.Seed)}
	case "quota-backend-bytes":
		return []setting{wordSetting(keyword, "a size such as 64KiB", parseQuota, unit.FormatSize, &c.Quota)}
	case "corrupt-check-time":
		return []setting{
			wordSetting(keyword, "a time such as 1s", unit.ParsePositiveTime, unit.Time.String, &c.CorruptCheckTime),
		}
	case "beyond-model":
		return []setting{flagSetting(keyword, &c.BeyondModel)}
	case "continue-after-violation":
		return []setting{flagSetting(keyword, &c.ContinueAfterViolation)}
	case "benign":
		return []setting{flagSetting(keyword, &c.Benign)}
	case "timing":
		return []setting{
			rangeSetting("election", &c.Timing.Election),
			durationSetting("heartbeat", &c.Timing.Heartbeat),
			ttlSetting("min-ttl", &c.Timing.MinTTL),
		}
	case "clocks":
		return []setting{
			durationSetting("offset", &c.Clocks.Offset),
			wordSetting("drift", "parts per million such as 100ppm", unit.ParsePPM, unit.FormatPPM, &c.Clocks.Drift),
		}
	case "network":
		return linkSettings(&c.Network)
	case "disk":
		return []setting{rangeSetting("write", &c.Disk.Write), rangeSetting("sync", &c.Disk.Sync)}
	case "snapshots":
		return []setting{
			intSetting("every", 0, maxNumber, &c.Snapshots.Every),
			intSetting("keep", 0, maxNumber, &c.Snapshots.Keep),
			sizeSetting("chunk", &c.Snapshots.Chunk),
		}
	case "raft-limits":
		return []setting{
			sizeSetting("message", &c.RaftLimits.MaxMessageBytes),
			countSetting("inflight", &c.RaftLimits.MaxInflight),
			sizeSetting("inflight-bytes", &c.RaftLimits.MaxInflightBytes),
			sizeSetting("uncommitted", &c.RaftLimits.MaxUncommittedBytes),
			countSetting("max-keep", &c.RaftLimits.MaxKeepEntries),
		}
	}
	panic("scenario: no settings for " + keyword)
}

// parseClusterStatement reads the rest of a statement that clusterSettings describes, such as `disk sync 1ms..2ms`.
func parseClusterStatement(r *parser) string {
	keyword := r.line.kind.keyword
	settings := clusterSettings(keyword, &r.sc.config)

	// The statement has a single value, which directly follows its keyword.
	if settings[0].name == keyword {
		return settings[0].parse(r)
	}

	if r.Done() {
		r.word(english.Alternatives(syntax.Names(settings))) // fails, and says what is missing
	}
	text := parseSettings(r, settings)

	// Settings that constrain each other always share a statement, so this line is to blame for any contradiction.
	if err := r.sc.config.Validate(); err != nil {
		// The caller adds the keyword as a prefix, so remove it here.
		r.failf("%s", strings.TrimPrefix(strings.TrimPrefix(err.Error(), keyword+": "), keyword+" "))
	}
	return text
}

func parseQuota(text string) (int64, error) {
	n, err := unit.ParseSize(text)
	if err == nil && n == 0 {
		err = errors.New("expected a size of at least 1B")
	}
	return n, err
}

// The presets of the `rules` statement: etcd's Raft options, or those of the Raft paper.
const (
	rulesEtcd  = "etcd"
	rulesPaper = "paper"
)

// ruleOption is an option of the `rules` statement. The prefix `no-` disables it.
type ruleOption struct {
	name  string
	field *bool
}

func ruleOptions(o *raft.Options) []ruleOption {
	return []ruleOption{
		{"pre-vote", &o.PreVote},
		{"check-quorum", &o.CheckQuorum},
		{"stickiness", &o.Stickiness},
		{"fast-backtrack", &o.FastBacktrack},
		{"forward", &o.Forward},
		{"lease-read", &o.LeaseRead},
		{"empty-heartbeat", &o.EmptyHeartbeat},
		{"stop-and-wait", &o.StopAndWait},
		{"noop", &o.NoOp},
		{"blocking-sync", &o.BlockingSync},
	}
}

const disableOptionPrefix = "no-"

// parseRulesStatement reads the rest of a `rules` line: a preset of Raft options (etcd or paper), and overrides.
func parseRulesStatement(r *parser) string {
	r.sc.rules = r.choice("rules", rulesEtcd, rulesPaper)
	options := &r.sc.config.Options
	if r.sc.rules == rulesPaper {
		*options = raft.PaperOptions()
	}

	var valid []string
	fields := map[string]*bool{}
	for _, o := range ruleOptions(options) {
		valid = append(valid, o.name, disableOptionPrefix+o.name)
		fields[o.name] = o.field
	}

	var given []namedText
	for !r.Done() {
		word := r.choice("option", valid...)
		name, off := strings.CutPrefix(word, disableOptionPrefix)
		r.checkNotGiven(name, given)
		*fields[name] = !off
		given = append(given, namedText{name, word})
	}
	if options.LeaseRead && (!options.CheckQuorum || !options.Stickiness) {
		r.failf("lease-read needs check-quorum and stickiness")
	}

	r.line.parts = parts{head: r.sc.rules, settings: given}
	return r.line.parts.String()
}

// sizeSetting returns a setting that stores a size such as 64KiB in field, in bytes.
func sizeSetting(name string, field *int) setting { return boundedSizeSetting(name, 1<<30, field) }

func boundedSizeSetting(name string, limit int64, field *int) setting {
	return wordSetting(name, "a size such as 64KiB", func(text string) (int, error) {
		n, err := unit.ParseSize(text)
		if err == nil && (n < 1 || n > limit) {
			err = fmt.Errorf("%s is not a size from 1B to %s", syntax.Quote(text), unit.FormatSize(limit))
		}
		return int(n), err
	}, func(n int) string { return unit.FormatSize(int64(n)) }, field)
}

// parseCheckerStatement reads the rest of `checker steps N`, the step budget of the linearizability checker.
func parseCheckerStatement(r *parser) string {
	r.choice("setting", "steps")
	r.sc.checkerSteps = r.number("a number of steps", 1, maxNumber)
	return "steps " + formatNumber(r.sc.checkerSteps)
}

// linkSettings returns the settings of l, which the `network` statement and the `link` action accept.
func linkSettings(l *action.Link) []setting {
	return []setting{
		newSetting("latency", parseLatency, action.Latency.String, &l.Latency),
		probabilitySetting("drop", &l.Drop),
		probabilitySetting("duplicate", &l.Duplicate),
		probabilitySetting("reorder", &l.Reorder),
		probabilitySetting("packet-loss", &l.PacketLoss),
		wordSetting("bandwidth", "bytes per second such as 1MiB, or "+action.Unlimited,
			action.ParseBandwidth, action.FormatBandwidth, &l.Bandwidth),
	}
}

// latencyShapes lists the latency distributions. The first one is the default.
var latencyShapes = []random.Shape{random.Uniform, random.Normal, random.HeavyTail}

// parseLatency reads a range such as 1ms..5ms, and an optional distribution.
func parseLatency(r *parser) (l action.Latency) {
	l.Range = r.parseWord("a time such as 5ms, or 1ms..5ms", unit.ParseRange)

	// A word that resembles no shape is the next setting.
	if syntax.Nearest(r.Peek(), syntax.Names(latencyShapes)) != "" {
		l.Shape = r.parseEnum("shape", latencyShapes)
	}
	if l.Min < action.MinLatency {
		r.failf("expected a latency of at least %v", action.MinLatency)
	}
	return l
}
