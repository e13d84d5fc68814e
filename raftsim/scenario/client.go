package scenario

import (
	"fmt"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/scenario/etcdctl"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// ConsoleClient is the name of the console's client, which every scenario has. It sends the requests
// of the schedule and of the user.
const ConsoleClient = "you"

// Defaults for clients.
const (
	defaultTimeout = unit.Second
	defaultThink   = 20 * unit.Millisecond
)

// clientStatement is `client NAME… WORKLOAD …`.
type clientStatement struct {
	names    []string
	workload *clientKind
	args     []string
	watch    action.Watch
	settings []parsedSetting[raftsim.Client]
}

func parseClient(r *parser) (statement, error) {
	s := &clientStatement{}
	if err := s.parseNames(r); err != nil {
		return nil, err
	}
	for _, expected := range s.workload.args {
		text, err := r.NonEmpty(expected)
		if err != nil {
			return nil, err
		}
		s.args = append(s.args, text)
	}
	settings := s.workload.allSettings()
	if s.workload.watches {
		var err error
		if s.watch, err = etcdctl.ReadWatch(&r.Reader, s.workload.watchStops()); err != nil {
			return nil, err
		}
	}
	var err error
	s.settings, err = parseSettings(r, "setting of a client", settings)
	return s, err
}

// parseNames reads names up to the workload.
func (s *clientStatement) parseNames(r *parser) error {
	seen := map[string]bool{}
	for {
		text, err := r.Next("a workload: " + syntax.OneOf(workloadNames()))
		if err != nil {
			return s.suggestWorkload(err)
		}
		if s.workload = findClientKind(text); s.workload != nil {
			break
		}
		if err := checkClientName(text); err != nil {
			return err
		}
		if seen[text] {
			return fmt.Errorf("client %s is named twice", text)
		}
		if r.sc.hasClient(text) {
			return fmt.Errorf("client %s already exists", text)
		}
		seen[text] = true
		s.names = append(s.names, text)
	}
	if len(s.names) == 0 {
		return fmt.Errorf("expected a name before %s", s.workload.keyword)
	}
	return nil
}

// suggestWorkload replaces the error for a missing workload with a suggestion, if one of the client names looks like a
// misspelled workload.
func (s *clientStatement) suggestWorkload(err error) error {
	for _, name := range s.names {
		if near := syntax.Nearest(name, workloadNames()); near != "" {
			return fmt.Errorf("unknown workload %s: did you mean %q?", syntax.Quote(name), near)
		}
	}
	return err
}

// checkClientName returns an error if text can't be a client's name.
func checkClientName(name string) error {
	const maxLength = 32
	plain := strings.Trim(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_/") == ""
	if name == "" || len(name) > maxLength || !plain || name[0] == '-' {
		return fmt.Errorf("%s is not a client's name: expected 1 to %d letters, digits, -, _ and /", syntax.Quote(name), maxLength)
	}
	return nil
}

func (s *clientStatement) format() string {
	return "client " + strings.Join(s.names, " ") + " " + s.formatWorkload() + formatSettings(s.settings)
}

// formatWorkload returns the workload keyword with its arguments.
func (s *clientStatement) formatWorkload() string {
	var words strings.Builder
	words.WriteString(s.workload.keyword)
	for _, arg := range s.args {
		words.WriteString(" " + kv.Quote(arg))
	}
	if s.workload.watches {
		words.WriteString(" " + etcdctl.FormatWatch(s.watch, s.workload.watchStops()))
	}
	return words.String()
}

func (s *clientStatement) apply(sc *Scenario) error {
	limit := raftsim.MaxClients
	if !sc.hasClient(ConsoleClient) && !slices.Contains(s.names, ConsoleClient) {
		limit--
	}
	if len(sc.config.Clients)+len(s.names) > limit {
		return fmt.Errorf("too many clients: expected at most %d, including %q", raftsim.MaxClients, ConsoleClient)
	}
	for _, name := range s.names {
		client := s.client(name)
		if v, ok := client.Workload.(interface{ Validate() error }); ok {
			if err := v.Validate(); err != nil {
				return err
			}
		}
		sc.config.Clients = append(sc.config.Clients, client)
	}
	return nil
}

func (s *clientStatement) client(name string) raftsim.Client {
	client := newClient(name)
	switch {
	case s.workload.watches:
		watch := s.watch
		client.Watch, client.Manual, client.Think = &watch, false, unit.Range{}
	case s.workload.newWorkload != nil:
		client.Workload, client.Manual = s.workload.newWorkload(s.args), false
		client.Think = unit.Range{Min: defaultThink, Max: 4 * defaultThink}
	}
	for _, c := range s.settings {
		c.set(&client)
	}
	return client
}

func newClient(name string) raftsim.Client {
	return raftsim.Client{Name: name, Timeout: defaultTimeout, Manual: true}
}
