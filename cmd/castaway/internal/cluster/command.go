package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/castaway-kv/castaway/cmd/castaway/internal/cli"
	"github.com/castaway-kv/castaway/cmd/castaway/internal/play"
	"github.com/castaway-kv/castaway/etcdtest/faults"
	"github.com/castaway-kv/castaway/etcdtest/simserver"
	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/seedtest"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// options are the flags and arguments of castaway cluster. The help text describes the flags.
type options struct {
	members             int
	addr, advertiseAddr string
	port                uint16
	tls                 tlsOptions
	// origins and hosts are comma-separated lists.
	origins, hosts string
	// tokenTTL is in seconds, as in etcd.
	tokenTTL uint32

	// plan is the result of planFlags and the environment. Without a command, its budget is the time to serve.
	planFlags seedtest.Settings
	seed      string
	plan      seedtest.Plan
	// random is set if random faults start without the command start-faults.
	random    bool
	kinds     faults.Set
	only      seedtest.Selection
	faultsFor time.Duration

	timeout, shrinkFor time.Duration
	jobs               int
	verbose            bool
	out, save, record  string
	playground, noOpen bool

	// file is the scenario in FILE, or nil.
	file *scenario.Scenario
	// command is the program under test with its arguments, or empty.
	command []string
	// sharedArgs are FILE and the flags that a command line needs in order to repeat a run.
	sharedArgs []string
}

// faultKinds is the value of --without or --with.
type faultKinds []faults.Kind

func (k faultKinds) String() string { return k.join(",") }

func (k faultKinds) join(separator string) string {
	return strings.Join(lists.Map(k, func(kind faults.Kind) string { return string(kind) }), separator)
}

func (faultKinds) Type() string { return "kinds" }

// Set implements pflag.Value.
func (k *faultKinds) Set(text string) error {
	for name := range strings.SplitSeq(text, ",") {
		kind, err := faults.ParseKind(name)
		if err != nil {
			return err
		}
		*k = append(*k, kind)
	}
	return nil
}

const (
	defaultOut = "castaway-report"
	maxJobs    = 256
	maxMembers = action.MaxMembers
)

const help = `Test how your program handles etcd failures. This command serves a simulated
etcd cluster on real ports and injects faults such as crashes, partitions, and
lost responses. Any etcd client can connect, and no data is kept afterward.

COMMAND is your test, which finds the cluster's addresses in ETCD_ENDPOINTS.
With --seeds N, it runs N times, each time against a new cluster with different
random faults. A seed is the number that determines those faults, so without
one, there are no random faults.

If the test fails, Castaway shrinks the failure by rerunning the test with fewer
faults, then prints a command that reproduces the ones that matter. Since your
program runs in real time, its timing can still differ between runs.

Without COMMAND, the cluster runs until Ctrl-C, and you can type these commands:

  isolate leader      crash S2          restart           heal
  start-faults        end-faults        status            help

FILE is a scenario that sets up the cluster and schedules faults of your choice.
See "castaway help scenario".

With COMMAND, the variables CASTAWAY_SEEDS, CASTAWAY_FIRST_SEED, CASTAWAY_SHARD,
and CASTAWAY_FOR set defaults for the matching flags, unless you pass --seed.

Guide: docs/test/any-language.md (in Go, the package etcdtest is faster)`

// NewCommand returns castaway cluster.
func NewCommand() *cobra.Command {
	var o options
	cmd := &cobra.Command{
		Use:   "cluster [FILE] [flags] [-- COMMAND...]",
		Short: "Test a program in any language against a cluster with faults",
		Long:  help,
		Example: `  # Run your tests 20 times, with different faults each time.
  castaway cluster --seeds 20 -- pytest tests/

  # Run seeds 100 to 119, without crashes or pauses.
  castaway cluster --seeds 20 --first-seed 100 --without crash,pause -- pytest tests/

  # Rerun seed 3 with only the fault whose ID is 2 (IDs aren't consecutive).
  castaway cluster --seed 3 --faults 2 -- pytest tests/

  # Serve five members and inject faults by hand.
  castaway cluster --members 5`,
		Annotations: cli.FlagGroups(`Common flags: seeds seed jobs timeout out members verbose help

Faults: faults without with faults-for shrink-for

Long searches: for first-seed shard

Watching and saving a run: page no-open save record

Network: port addr advertise-addr cors host-whitelist

TLS and logins: auto-tls client-cert-auth cert-file key-file trusted-ca-file auth-token-ttl`),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := o.complete(cmd, args); err != nil {
				return err
			}
			cli.SetGracefulShutdown(true)
			return o.run(cmd)
		},
		DisableFlagsInUseLine: true,
	}
	o.addFlags(cmd.Flags())
	return cmd
}

func (o *options) addFlags(f *pflag.FlagSet) {
	f.SortFlags = false
	f.StringVar(&o.planFlags.Count, "seeds", "", "run COMMAND this `number` of times, each time with the next seed")
	f.StringVar(&o.seed, "seed", "", "run once, with the faults of this `seed`: a number, or \"random\"")
	f.StringVar(&o.planFlags.First, "first-seed", "",
		"start --seeds or --for at this `seed`: a number, or \"random\" (default 1, or the seed in FILE)")
	f.StringVar(&o.planFlags.Shard, "shard", "",
		"run only part `i/n` of the seeds, to share them among n machines (0/4 is the first of four)")
	f.StringVar(&o.planFlags.Budget, "for", "",
		"keep starting new runs for this `time`, such as 10m; without COMMAND, stop serving after it")
	f.Var(&o.only, "faults",
		"with --seed, inject only the faults with these `IDs` from a report, such as 2,5, or \"none\"")
	f.Var((*faultKinds)(&o.kinds.Without), "without",
		"never inject these fault `kinds`, separated by commas: "+faultKinds(faults.Kinds()).join(", ")+
			" (program-crash and long-outage occur only in etcdtest)")
	f.Var((*faultKinds)(&o.kinds.With), "with",
		"also inject these fault `kinds`, which are off by default: "+faultKinds(faults.OnRequest()).join(", "))
	f.DurationVar(&o.faultsFor, "faults-for", 0,
		"stop the random faults this `time` after they start or restart (default with COMMAND: half of --timeout)")
	f.DurationVar(&o.timeout, "timeout", 10*time.Minute, "fail a run if COMMAND takes longer than this `time`")
	f.DurationVar(&o.shrinkFor, "shrink-for", 5*time.Minute,
		"shrink a failure for at most this `time`; 0 turns shrinking off")
	f.IntVar(&o.jobs, "jobs", 1,
		"`number` of runs to perform in parallel; keep 1 if two copies of COMMAND would use the same port or file")
	f.StringVar(&o.out, "out", "",
		"write index.html, junit.xml, and failed runs to this `directory` (default with --seeds: "+defaultOut+")")
	f.BoolVarP(&o.verbose, "verbose", "v", false, "print COMMAND's output and the cluster's events as they happen")

	f.IntVar(&o.members, "members", 3, "`number` of members in the cluster")
	f.StringVar(&o.addr, "addr", "127.0.0.1", "serve etcd's API on this `address`; the control API stays on loopback")
	f.StringVar(&o.advertiseAddr, "advertise-addr", "",
		"`address` that clients use to reach this machine (default --addr, or 127.0.0.1 for 0.0.0.0)")
	f.Uint16Var(&o.port, "port", 0,
		"`port` of the first member, or 0 for free ports (default 2379, with COMMAND 0)")
	f.StringVar(&o.origins, "cors", "", "`origins` whose web pages may send requests; * means all (default none)")
	f.StringVar(&o.hosts, "host-whitelist", "",
		"host `names` to accept in HTTP without TLS, besides localhost and advertised ones; * means all")
	o.tls.addFlags(f)
	f.Uint32Var(&o.tokenTTL, "auth-token-ttl", 300, "`seconds` after which an unused login token expires")

	f.StringVar(&o.save, "save", "", "save the run to this `file`, as a scenario that replays it")
	f.StringVar(&o.record, "record", "", "write all requests and responses to this `file`, for castaway check")
	f.BoolVar(&o.playground, "page", false,
		"open the playground, where you can watch the cluster and inject faults")
	f.BoolVar(&o.noOpen, "no-open", false, "with --page, don't open a browser")
	f.Lookup("page").Hidden = !play.HasPlayground()
	f.Lookup("no-open").Hidden = !play.HasPlayground()
}

// complete reads the arguments, validates the flags, and sets the defaults that depend on other flags.
func (o *options) complete(cmd *cobra.Command, args []string) (err error) {
	if dash := cmd.ArgsLenAtDash(); dash >= 0 {
		if args, o.command = args[:dash], args[dash:]; len(o.command) == 0 {
			return errors.New("expected a command after --, such as: castaway cluster --seeds 20 -- pytest")
		}
	}
	if len(args) > 1 {
		return fmt.Errorf("expected at most one FILE, found %d arguments: put -- before a command", len(args))
	}

	isSet := cmd.Flags().Changed
	settings := o.seedSettings()
	if o.plan, err = settings.Parse(1, 1); err != nil {
		return err
	}
	isSearch := settings.Count != "" || (o.plan.Budget > 0 && len(o.command) > 0)
	o.random = isSearch || settings.First != ""

	if err := o.validate(isSet, len(args) > 0); err != nil {
		return err
	}
	if err := errors.Join(checkDirectory("--save", o.save), checkDirectory("--record", o.record)); err != nil {
		return err
	}
	if len(args) > 0 {
		if o.file, err = cli.ReadScenario(args[0], cmd.InOrStdin()); err != nil {
			return err
		}
		if settings.First == "" {
			o.plan.First = o.file.Config().Seed
		}
	}

	if len(o.command) == 0 {
		if !isSet("port") {
			o.port = 2379
		}
		return nil
	}

	if _, err := exec.LookPath(o.command[0]); err != nil {
		return fmt.Errorf("COMMAND can't be run: %w", err)
	}
	if isSearch && !isSet("out") {
		o.out = defaultOut
	}
	if !isSet("faults-for") {
		o.faultsFor = o.timeout / 2 // a program that only waits for the cluster must not time out
	}
	o.sharedArgs = slices.Concat(args, formatSharedFlags(cmd.Flags()))
	return nil
}

// seedSettings returns the flags that select seeds, completed from the environment. The variables apply neither to a
// cluster without a command, nor to --seed, which is how a failure is repeated.
func (o *options) seedSettings() seedtest.Settings {
	firstFlag := "seed"
	if o.planFlags.First != "" {
		firstFlag = "first-seed"
	}
	f := o.planFlags.FromFlags("--", firstFlag)
	f.First = cmp.Or(f.First, o.seed)
	if len(o.command) == 0 || o.seed != "" {
		return f
	}
	return f.OrEnvironment(os.Getenv)
}

// validate rejects values that are out of range, and flags that would have no effect.
func (o *options) validate(isSet func(flag string) bool, hasFile bool) error {
	hasCommand := len(o.command) > 0
	hasManySeeds := hasCommand && o.plan.Count != 1
	// Faults that start-faults injects have a dot in their number. The others exist only with a seed.
	selectsFirstRound := len(o.only) > 0 && !strings.Contains(o.only[0], ".")

	// A rule applies to each flag that it names, but only if that flag was given.
	for _, rule := range []struct {
		flags   string
		invalid bool
		problem string
	}{
		{"seeds shard timeout shrink-for jobs out verbose", !hasCommand, "needs a command, such as: -- pytest tests/"},
		{"first-seed", o.seed != "", "contradicts --seed"},
		{"seed", hasManySeeds, "selects one run: use --first-seed with --seeds or --for"},
		{"jobs", o.jobs < 1 || o.jobs > maxJobs, fmt.Sprint("must be from 1 to ", maxJobs)},
		{"members", o.members < 1 || o.members > maxMembers, fmt.Sprint("must be from 1 to ", maxMembers)},
		{"members", hasFile, "does not apply to FILE: write a line such as `members 5` there"},
		{"auth-token-ttl", o.tokenTTL == 0, "must be positive"},
		{"timeout", o.timeout <= 0, "must be positive"},
		{"faults-for", o.faultsFor <= 0, "must be positive"},
		{"shrink-for", o.shrinkFor < 0, "must not be negative"},
		{"without", o.kinds.IsEmpty(), "excludes every fault kind: for a run without faults, omit --seed and --seeds"},
		{"faults", hasManySeeds, "selects faults of one seed: use --seed instead of --seeds"},
		{"faults", selectsFirstRound && !o.random, "needs --seed"},
		{"save record page", hasManySeeds, "applies to one run: use --seed instead of --seeds"},
		{"port", o.port != 0 && o.jobs > 1, "can't be shared by several --jobs"},
		{"verbose", o.jobs > 1, "would mix the output of several --jobs"},
		{"addr", !isHost(o.addr), "must be an IP address or a host name, without a port"},
		{"advertise-addr", !isHost(o.advertiseAddr), "must be an IP address or a host name, without a port"},
	} {
		for flag := range strings.FieldsSeq(rule.flags) {
			if rule.invalid && isSet(flag) {
				return fmt.Errorf("--%s %s", flag, rule.problem)
			}
		}
	}
	if o.plan.Shards > 1 && !hasManySeeds {
		return errors.New("a shard needs several seeds: add --seeds or --for, or their variables")
	}
	return o.tls.validate()
}

// checkDirectory returns an error if a flag names a file in no directory. At the end of a run, it would be too late.
func checkDirectory(flag, name string) error {
	if info, err := os.Stat(filepath.Dir(name)); err != nil || !info.IsDir() {
		return fmt.Errorf("%s: there is no directory %s", flag, filepath.Dir(name))
	}
	return nil
}

func isHost(s string) bool {
	return net.ParseIP(s) != nil || (s != "" && !strings.ContainsAny(s, ":/[] "))
}

// formatSharedFlags returns the flags that were set, except for those that select runs or say where output goes.
func formatSharedFlags(f *pflag.FlagSet) (args []string) {
	omitted := strings.Fields("seed first-seed seeds shard for faults jobs shrink-for " +
		"out save record page no-open verbose")
	f.Visit(func(flag *pflag.Flag) {
		if !slices.Contains(omitted, flag.Name) {
			args = append(args, "--"+flag.Name+"="+flag.Value.String())
		}
	})
	return args
}

// run executes the command line. Its error selects the exit status.
func (o *options) run(cmd *cobra.Command) error {
	if err := o.tls.load(cmp.Or(o.advertiseAddr, o.addr), cmd.ErrOrStderr()); err != nil {
		return err
	}
	defer o.tls.removeFiles()
	if o.plan.IsRandom {
		printf(cmd.OutOrStdout(), "castaway: the random first seed is %d\n", o.plan.First)
	}

	var status cli.ExitStatus
	var err error
	if len(o.command) == 0 {
		status, err = o.serve(cmd.Context(), cmd.InOrStdin(), cmd.OutOrStdout())
	} else {
		status, err = newSuite(o, cmd.OutOrStdout(), cmd.ErrOrStderr()).run(cmd.Context())
	}
	if err != nil && status != cli.StatusBug {
		return cli.Failure(err)
	}
	return status
}

// config returns the simulator's configuration for a seed.
func (o *options) config(seed uint64) raftsim.Config {
	c := simserver.DefaultConfig(o.members)
	// Every parsed scenario has a client for interactively typed commands. Add that client here too, so that a run
	// saved as a scenario replays identically.
	c.Clients = []raftsim.Client{{Name: scenario.ConsoleClient, Manual: true, Timeout: unit.Second}}
	if o.file != nil {
		c = simserver.ScenarioConfig(o.file)
	}
	c.Seed = seed
	return c
}

// fileLines returns the statements of FILE that begin with one of the keywords.
func (o *options) fileLines(keywords ...string) (lines []string) {
	if o.file == nil {
		return nil
	}
	for statement := range o.file.Statements() {
		if slices.Contains(keywords, statement.Keyword) {
			lines = append(lines, statement.Text())
		}
	}
	return lines
}

// bug returns the name of the bug that FILE injects into the cluster, or "".
func (o *options) bug() string {
	if o.file == nil {
		return ""
	}
	return o.file.Bug()
}

func printf(w io.Writer, format string, args ...any) {
	fmt.Fprintf(w, format, args...) //nolint:errcheck // nowhere to report it
}
