package scenario

import (
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Defaults for a scenario without a `members` or `seed` statement.
const (
	defaultMembers = 3
	defaultSeed    = 1
)

// Scenario is a parsed scenario. It is immutable: the methods that edit it return a new one.
type Scenario struct {
	lines  []line
	config raftsim.Config
	// clients maps the name of each client to its index in config.Clients. activeClients counts those not manual.
	clients       map[string]int
	activeClients int
	// long is set by ParseLong.
	long   bool
	rules  string
	bug    string
	length unit.Time
	// checkerSteps is the step budget of the linearizability checker, or 0 for the default.
	checkerSteps int64
	lesson       lesson
	goals        []Goal

	expects []expectStatement
	// countPatterns are the event patterns of the `expect count` statements.
	countPatterns []action.Pattern
	pinned        map[random.Key]bool
	// scope is what offers may refer to. It is set only while they are parsed, and indexes the schedule once for all.
	scope action.Scope
	// joining lists the members added during the run. lastTime is the time of the last `at TIME` line parsed.
	joining  []action.Target
	lastTime unit.Time
	// anyClient and anyMember make the parser accept any name, even one that no line declares or adds.
	anyClient, anyMember bool
}

// String returns the scenario's source text byte for byte, including comments and spacing.
func (s *Scenario) String() string { return joinLines(s.lines) }

func joinLines(lines []line) string {
	var text strings.Builder
	for _, l := range lines {
		text.WriteString(l.text)
	}
	return text.String()
}

// Format returns the text in canonical form, with one blank between words and one spelling
// for times and commands. Comments, blank lines and the order of lines are kept.
func (s *Scenario) Format() string {
	var text strings.Builder
	for i, l := range s.lines {
		words := s.canonicalLine(i)
		if words != "" && l.comment != "" {
			words += " "
		}
		text.WriteString(words + strings.TrimRight(l.comment, " \t") + "\n")
	}
	return text.String()
}

// canonicalLine returns the statement of line i with normalized spelling and spacing, or "" if it has none.
func (s *Scenario) canonicalLine(i int) string { return s.statement(i).Text() }

// Config returns the simulator configuration that runs s. It shares no memory with s.
func (s *Scenario) Config() raftsim.Config {
	c := s.config
	c.Clients = slices.Clone(c.Clients)
	for i := range c.Clients {
		if w := c.Clients[i].Workload; w != nil {
			c.Clients[i].Workload = w.Clone()
		}
		if w := c.Clients[i].Watch; w != nil {
			c.Clients[i].Watch = new(*w)
		}
	}
	c.Choices = slices.Clone(c.Choices)
	c.Schedule = slices.Clone(c.Schedule)
	return c
}

// Length returns the virtual duration of the run.
func (s *Scenario) Length() unit.Time { return s.length }

// Rules returns the name of the scenario's preset of Raft options: "etcd" or "paper".
func (s *Scenario) Rules() string { return s.rules }

func (s *Scenario) hasClient(name string) bool {
	_, ok := s.clients[name]
	return ok
}

func (s *Scenario) addClient(c raftsim.Client) {
	s.clients[c.Name] = len(s.config.Clients)
	s.config.Clients = append(s.config.Clients, c)
}

// parseTime reads the time of an `at` or `run` statement.
func (s *Scenario) parseTime(text string) (unit.Time, error) {
	if s.long {
		return unit.ParseLongTime(text)
	}
	return unit.ParseTime(text)
}

func (s *Scenario) clientNames() []string {
	return lists.Map(s.config.Clients, func(x raftsim.Client) string { return x.Name })
}
