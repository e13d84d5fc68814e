package scenario

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/random"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Limits of a scenario's text.
const (
	MaxBytes = 16 << 20
	MaxLines = 200_000
)

// versionLine is the first line of every scenario.
const versionLine = "castaway 1"

// Error is an error in a scenario's text. Its fields Line and Column count from 1, and Text is the message.
type Error = syntax.Error

// joinWords joins words with blanks. The last one may be empty.
func joinWords(words ...string) string { return strings.TrimSuffix(strings.Join(words, " "), " ") }

// quoteWords joins words with blanks, and quotes those that need it.
func quoteWords(words ...string) string { return joinWords(lists.Map(words, kv.Quote)...) }

// statementKind describes the statements that begin with one keyword.
type statementKind struct {
	keyword string
	// parse reads the words after the keyword, applies them to the scenario, and returns them in canonical form. It
	// can rely on statements from earlier parsing passes. After an error, the scenario is unusable.
	parse func(*parser) string
	// repeatable is set if the statement can appear more than once.
	repeatable bool
	// phase is the parsing pass that handles this kind. Several passes let a line refer to a later line.
	phase int
}

// The parsing passes, in order. A statement can use whatever earlier passes have defined.
const (
	phaseMembers = iota
	phaseCluster
	phaseClients
	phaseSchedule
	phaseExpectations
	numPhases
)

// statementKinds lists every keyword that can begin a scenario line, with the parser for such lines.
var statementKinds = []statementKind{
	{keyword: "members", parse: parseClusterStatement, phase: phaseMembers},
	clusterStatement("seed"),
	{keyword: "rules", parse: parseRulesStatement, phase: phaseCluster},
	clusterStatement("batch"),
	clusterStatement("timing"),
	clusterStatement("raft-limits"),
	clusterStatement("clocks"),
	clusterStatement("network"),
	clusterStatement("disk"),
	clusterStatement("snapshots"),
	clusterStatement("quota-backend-bytes"),
	clusterStatement("step-budget"),
	clusterStatement("corrupt-check-time"),
	clusterStatement("beyond-model"),
	clusterStatement("continue-after-violation"),
	clusterStatement("benign"),
	{keyword: "pin", parse: parsePinStatement, repeatable: true, phase: phaseCluster},
	clusterStatement("max-steps"),
	{keyword: "checker", parse: parseCheckerStatement, phase: phaseCluster},
	{keyword: "run", parse: parseRunStatement, phase: phaseCluster},
	{keyword: "bug", parse: parseBugStatement, phase: phaseClients},
	{keyword: "rule", parse: parseRuleStatement, repeatable: true, phase: phaseClients},
	{keyword: "client", parse: parseClientStatement, repeatable: true, phase: phaseClients},
	{keyword: "at", parse: parseAtStatement, repeatable: true, phase: phaseSchedule},
	{keyword: "goal", parse: parseGoal, repeatable: true, phase: phaseExpectations},
	{keyword: "hint", parse: parseHintStatement, repeatable: true, phase: phaseExpectations},
	{keyword: "offer", parse: parseOfferStatement, repeatable: true, phase: phaseExpectations},
	{keyword: "expect", parse: parseExpectStatement, repeatable: true, phase: phaseExpectations},
	{keyword: "variant", parse: parseVariantStatement, repeatable: true, phase: phaseExpectations},
	{keyword: "with", parse: parseWithStatement, repeatable: true, phase: phaseExpectations},
}

// clusterStatement returns the kind of a statement whose settings are in clusterSettings.
func clusterStatement(keyword string) statementKind {
	return statementKind{keyword: keyword, parse: parseClusterStatement, phase: phaseCluster}
}

// line is one line of a scenario.
type line struct {
	// text is the line's source text, including its line break.
	text string
	// kind is nil for a blank or comment line. args are the words after the keyword.
	kind          *statementKind
	args          []syntax.Word
	canonicalArgs string
	parts         parts
	comment       string
	// at is the time of an `at` line, and scheduled its action, if it has one. A saved run can have very many
	// actions, so they are formatted on demand instead of into canonicalArgs.
	at        unit.Time
	scheduled parsedAction
}

// is reports whether the line is a statement with this keyword.
func (l *line) is(keyword string) bool { return l.kind != nil && l.kind.keyword == keyword }

// Read parses a scenario from r, up to MaxBytes. The error is an *Error, or an error of r.
func Read(r io.Reader) (*Scenario, error) {
	// The extra byte lets Parse detect a text that is too long.
	text, err := io.ReadAll(io.LimitReader(r, MaxBytes+1))
	if err != nil {
		return nil, err
	}
	return Parse(string(text))
}

// Parse reads a scenario and checks everything that can be known before it runs. The error is an *Error.
func Parse(text string) (*Scenario, error) { return parse(text, false) }

// ParseLong is like [Parse], but limits neither the size of the text, nor its statements, nor the length of the run.
// Use it for saved runs of real clients, which can exceed those limits.
func ParseLong(text string) (*Scenario, error) { return parse(text, true) }

// parse implements Parse and ParseLong.
func parse(text string, long bool) (*Scenario, error) {
	if len(text) > MaxBytes && !long {
		return nil, &Error{
			Line: strings.Count(text[:MaxBytes], "\n") + 1, Column: 1,
			Text: fmt.Sprintf("the text is longer than %d bytes", MaxBytes),
		}
	}
	if text == "" {
		return nil, &Error{Line: 1, Column: 1, Text: fmt.Sprintf("the file is empty: expected %q", versionLine)}
	}

	s := &Scenario{
		rules: rulesEtcd, config: raftsim.DefaultConfig(defaultMembers), long: long,
		clients: map[string]int{}, pinned: map[random.Key]bool{},
		lesson: lesson{markTimes: map[string]unit.Time{}},
	}
	s.config.Seed = defaultSeed

	// A saved run is long because of its actions. Blank lines and comments still count, since they take far more
	// memory than text.
	countedLines := 0
	for text := range strings.Lines(text) {
		l, err := splitLine(text, len(s.lines) == 0)
		s.lines = append(s.lines, l)
		if !long || l.kind == nil {
			countedLines++
		}
		if countedLines > MaxLines {
			return nil, &Error{
				Line: len(s.lines), Column: 1, Text: fmt.Sprintf("the text is longer than %d lines", MaxLines),
			}
		}
		if err != nil {
			return nil, s.errorInLine(len(s.lines)-1, 0, err)
		}
	}
	return s, s.build()
}

// errorInLine returns err as an *Error in s.lines[i]. It uses byteOffset if err has no position of its own.
func (s *Scenario) errorInLine(i, byteOffset int, err error) error {
	byteOffset = syntax.OffsetOf(err, byteOffset)
	return &Error{Line: i + 1, Column: syntax.Column(s.lines[i].text, byteOffset), Text: err.Error()}
}

// splitLine splits text into words and looks up its keyword. If first is set, text must be the version line.
func splitLine(text string, first bool) (line, error) {
	l := line{text: text}
	text = strings.TrimSuffix(strings.TrimSuffix(text, "\n"), "\r")
	if err := syntax.CheckText(text); err != nil {
		return l, err
	}
	words, comment, err := syntax.Split(text)
	if err != nil {
		return l, err
	}

	l.comment = comment
	if first {
		return l, checkLanguageVersion(words)
	}
	if len(words) == 0 {
		return l, nil
	}

	l.args = words[1:]
	if l.kind = findStatementKind(words[0].Text); l.kind == nil {
		return l, syntax.ErrorAt(words[0].Offset, explainTypography(unknownKeyword(words[0].Text), text, words))
	}
	return l, nil
}

func checkLanguageVersion(words []syntax.Word) error {
	found := strings.Join(syntax.Texts(words), " ")
	if found == versionLine {
		return nil
	}
	if len(words) > 1 && words[0].Text == "castaway" {
		return syntax.ErrorAt(words[1].Offset, fmt.Errorf("version %s of the language is unknown: expected %q",
			syntax.Quote(words[1].Text), versionLine))
	}
	if found == "" {
		return fmt.Errorf("the first line must be %q, found an empty line or a comment", versionLine)
	}
	return fmt.Errorf("the first line must be %q, found %s", versionLine, syntax.Quote(found))
}

// findStatementKind returns the kind of statement that begins with a keyword, or nil if there is none.
func findStatementKind(keyword string) *statementKind {
	for i := range statementKinds {
		if statementKinds[i].keyword == keyword {
			return &statementKinds[i]
		}
	}
	return nil
}

func unknownKeyword(word string) error { return syntax.UnknownWord("word", word, statementKeywords()) }

func statementKeywords() []string {
	return lists.Map(statementKinds, func(x statementKind) string { return x.keyword })
}

// build parses s.lines into s and validates the result. It makes several passes, to allow forward references.
func (s *Scenario) build() error {
	if err := s.checkStatementCounts(); err != nil {
		return err
	}

	for phase := range numPhases {
		for i := range s.lines {
			if l := &s.lines[i]; l.kind != nil && l.kind.phase == phase {
				if err := s.parseStatement(i); err != nil {
					return err
				}
			}
		}
		s.endPhase(phase)
	}

	if err := s.config.Validate(); err != nil {
		return s.locateConfigError(err)
	}
	if err := s.checkValueSizes(); err != nil {
		return s.errorInLine(s.findLine("run"), 0, err)
	}
	return nil
}

// locateConfigError converts err from Config.Validate to an *Error, at the line of the invalid action if known.
func (s *Scenario) locateConfigError(err error) error {
	invalid, ok := errors.AsType[*raftsim.ScheduleError](err)
	if !ok {
		return &Error{Line: 1, Column: 1, Text: err.Error()}
	}

	actions := 0
	for i, l := range s.lines {
		if l.scheduled.action == nil {
			continue
		}
		if actions == invalid.Index {
			// args[0] is the time, and args[1] the action's keyword.
			return s.errorInLine(i, l.args[1].Offset, fmt.Errorf("at: %w", invalid.Err))
		}
		actions++
	}
	return err
}

// parseStatement parses the statement in s.lines[i] and applies it to s.
func (s *Scenario) parseStatement(i int) error {
	l := &s.lines[i]
	end := len(strings.TrimRight(strings.TrimSuffix(l.text, l.comment), "\r\n\t "))
	r := &parser{Reader: syntax.NewReader(l.args, end), sc: s, line: l}

	l.canonicalArgs = l.kind.parse(r)
	r.check(r.ExpectEnd())
	if r.err != nil {
		return s.errorInLine(i, r.Offset(), inKeyword(l.kind.keyword, explainTypography(r.err, l.text, l.args)))
	}
	return nil
}

// endPhase runs after each parsing pass, and derives what later passes need, such as the members that join.
func (s *Scenario) endPhase(phase int) {
	switch phase {
	case phaseClients:
		if !s.hasClient(ConsoleClient) {
			s.addClient(consoleClient)
		}
		s.injectBug()
		s.findJoining()
	case phaseSchedule:
		s.joining = action.NewMembers(s.config.Schedule)
		s.scope = s.config.Scope()
	case phaseExpectations:
		s.scope = nil
	}
}

// findJoining pre-scans the schedule for added members and stores them in s.joining, so that any line can name them.
// It ignores syntax errors, which the full parse reports later.
func (s *Scenario) findJoining() {
	for i := range s.lines {
		l := &s.lines[i]
		words := syntax.Texts(l.args)
		from := slices.Index(words, "members")
		if !l.is("at") || from < 0 {
			continue
		}

		// adds is set while the most recent keyword is one that adds members.
		adds := false
		for _, w := range words[from:] {
			t, named := memberByName(w)
			switch {
			case !named:
				adds = slices.Contains([]string{"add", "add-voter", "add-learner"}, w)
			case adds && int(t) > s.config.Members && !slices.Contains(s.joining, t):
				s.joining = append(s.joining, t)
			}
		}
	}
	slices.Sort(s.joining)
}

// checkStatementCounts rejects duplicates of statements that can appear only once, and a missing `run`.
func (s *Scenario) checkStatementCounts() error {
	// seen maps each keyword to its line number, counting from 1.
	seen := map[string]int{}
	for i, l := range s.lines {
		if l.kind == nil || l.kind.repeatable {
			continue
		}
		if before := seen[l.kind.keyword]; before > 0 {
			return s.errorInLine(i, 0, fmt.Errorf("%s is already on line %d", l.kind.keyword, before))
		}
		seen[l.kind.keyword] = i + 1
	}

	if seen["run"] == 0 {
		return s.errorInLine(len(s.lines)-1, 0, errors.New(
			`the length of the run is missing: add a line such as "run 20s"`))
	}
	return nil
}

// findLine returns the index of the first line whose keyword is word, or -1 if there is none.
func (s *Scenario) findLine(word string) int {
	return slices.IndexFunc(s.lines, func(l line) bool { return l.is(word) })
}
