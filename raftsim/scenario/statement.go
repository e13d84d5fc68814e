package scenario

import (
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim"
	"github.com/castaway-kv/castaway/raftsim/action"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// Statement is one parsed line of a scenario. Treat every field but Comment as read-only: to change a statement, make
// a new one. Like [Draft], it is not a supported API.
type Statement struct {
	// Keyword is the line's first word, such as "members" or "at". It's empty for a blank line, a comment, or an Input.
	Keyword string
	// At is the line's time, if it contains an Action, a Caption, a Mark, or an Input (never more than one of them).
	At      unit.Time
	Action  action.Action
	Caption string
	Mark    string
	Input   Input
	// Comment is the text after the #, unless that text is an Input.
	Comment string

	// args is what follows the keyword and the time, in canonical form.
	args string
	// parts is what the parser has read from args.
	parts parts
	// above holds the comments and blank lines that a Draft keeps with this statement.
	above []Statement
}

// parts holds the values of the statements that a Draft can edit in part: `client`, `rules`, and `timing`.
type parts struct {
	// head is the text before the settings: the names and the workload of clients, or the preset of `rules`.
	head     string
	settings []namedText
	clients  []string
	timing   *raftsim.Timing
}

// namedText is a setting in canonical form, such as "rounds 3" or "no-pre-vote", with its name.
type namedText struct{ name, text string }

// Comments that have a special meaning in the lab. The simulator ignores them like any other comment.
const (
	// AnswerComment marks the caption that answers the question in the scenario's opening comment.
	AnswerComment = "answer"
	// ProofComment marks the caption whose moment proves that answer. The question's page shows it above the figure.
	ProofComment = "proof"
	// MoveComment marks an action by the lab's visitor, and TrafficComment one that pauses or resumes the workloads.
	MoveComment    = "move"
	TrafficComment = "traffic"
	// ShellComment marks a request that a typed command has sent, or a client that was declared for it.
	ShellComment = "etcdctl"
)

// Input is something that a lab user did outside the simulator, such as typing a command. It's saved as a comment: `#
// at 2s type Ann "etcdctl get lunch"`.
type Input struct {
	// Kind is "type", "input", "stop", "connect", or "wait". A wait has no Client.
	Kind, Client, Text string
}

// MaxInputBytes limits the text of an Input. A longer one is an ordinary comment.
const MaxInputBytes = 64 << 10

// inputComment matches an Input, and captures its time, its kind, its client if there is one, and its quoted text.
var inputComment = regexp.MustCompile(`^at (\S+) (type|input|stop|connect|wait) (?:(\S+) )?(".*")$`)

// parseComment returns the statement for a line that contains only a comment, which is given without its #.
func parseComment(comment string) Statement {
	match := inputComment.FindStringSubmatch(comment)
	if match == nil {
		return Statement{Comment: comment}
	}

	at, badTime := unit.ParseTime(match[1])
	text, badText := strconv.Unquote(match[4])
	if badTime != nil || badText != nil || len(text) > MaxInputBytes {
		return Statement{Comment: comment}
	}
	return Statement{At: at, Input: Input{Kind: match[2], Client: match[3], Text: text}}
}

// Statements yields every line of s, including the version line, comments, and blank lines.
func (s *Scenario) Statements() iter.Seq[Statement] {
	return func(yield func(Statement) bool) {
		for i := range s.lines {
			if !yield(s.statement(i)) {
				return
			}
		}
	}
}

func (s *Scenario) statement(i int) Statement {
	l := &s.lines[i]
	comment := strings.TrimSpace(strings.TrimLeft(l.comment, "#"))

	var st Statement
	switch {
	case i == 0:
		st = NewStatement(versionLine)
	case l.kind == nil:
		return parseComment(comment)
	case l.scheduled.action != nil:
		st = l.scheduled.statementAt(l.at)
	case l.is("at") && l.args[1].Text == "say":
		st = CaptionAt(l.at, l.args[2].Text)
	case l.is("at"):
		name := l.args[2].Text
		st = Statement{Keyword: "at", At: l.at, Mark: name, args: "mark " + kv.Quote(name)}
	default:
		st = Statement{Keyword: l.kind.keyword, args: l.canonicalArgs, parts: l.parts}
		if l.is("timing") {
			st.parts.timing = new(s.config.Timing)
		}
	}
	st.Comment = comment
	return st
}

// Has reports whether s contains a statement with the given keyword.
func (s *Scenario) Has(keyword string) bool { return s.findLine(keyword) >= 0 }

// NewStatement returns a statement that has no time, such as "seed 7" or "hint 'Crash S1.'". An error in it isn't
// reported until [Draft.Parse].
func NewStatement(text string) Statement {
	keyword, args, _ := strings.Cut(text, " ")
	if keyword == "client" || keyword == "rules" || keyword == "timing" {
		// A client may name any member, since the scenario that it will join isn't known yet.
		alone := fmt.Sprintf("%s\nmembers %d\n%s\nrun 1s", versionLine, action.MaxMembers, text)
		if s, err := Parse(alone); err == nil {
			return s.statement(2)
		}
	}
	return Statement{Keyword: keyword, args: args}
}

// CaptionAt returns the statement that shows a caption at the given time.
func CaptionAt(at unit.Time, caption string) Statement {
	return Statement{Keyword: "at", At: at, Caption: caption, args: "say " + kv.Quote(caption)}
}

// InputAt returns the statement that records an input at the given time. It returns false if the input can't be saved,
// for example because its kind is unknown.
func InputAt(at unit.Time, input Input) (Statement, bool) {
	st := Statement{At: at, Input: input}
	return st, st.IsInput() && parseComment(st.FullComment()).Input == input
}

// ActionAt returns the statement that schedules an action in s.
func (s *Scenario) ActionAt(at unit.Time, a action.Action) Statement {
	return parsedAction{a, formatAction(&s.config.Network, a)}.statementAt(at)
}

// ParseActionAt is like ActionAt for the text of an action, such as "crash S2". The action may name members and clients
// that s lacks, since a Draft might add them. The error is an *Error whose Column refers to text.
func (s *Scenario) ParseActionAt(at unit.Time, text string) (Statement, error) {
	lenient := *s
	lenient.anyClient = true
	lenient.anyMember = true
	parsed, err := lenient.parseAction(text)
	if err != nil {
		return Statement{}, err
	}
	return parsed.statementAt(at), nil
}

func (d parsedAction) statementAt(at unit.Time) Statement {
	return Statement{Keyword: "at", At: at, Action: d.action, args: d.canonicalText()}
}

// Args returns what follows the statement's keyword and time, in canonical form: "crash S2" for `at 1s crash S2`.
func (st Statement) Args() string { return st.args }

// Text returns the statement in canonical form, without its comment.
func (st Statement) Text() string {
	if st.Keyword == "at" {
		return joinWords("at", st.At.String(), st.args)
	}
	return joinWords(st.Keyword, st.args)
}

// FullComment returns the line's comment without the #, even if that comment is an Input.
func (st Statement) FullComment() string {
	if !st.IsInput() {
		return st.Comment
	}
	return fmt.Sprintf("at %v %s %q", st.At, joinWords(st.Input.Kind, st.Input.Client), st.Input.Text)
}

// String returns the whole line in canonical form, without a line break.
func (st Statement) String() string {
	if comment := st.FullComment(); comment != "" {
		return strings.TrimPrefix(st.Text()+" # "+comment, " ")
	}
	return st.Text()
}

// WithComment returns st with another comment.
func (st Statement) WithComment(comment string) Statement {
	st.Comment = comment
	return st
}

// Equal reports whether two statements have the same canonical form and the same comment.
func (st Statement) Equal(other Statement) bool {
	return st.Keyword == other.Keyword && st.At == other.At && st.args == other.args &&
		st.Input == other.Input && st.Comment == other.Comment
}

// IsInput reports whether the line records an Input.
func (st Statement) IsInput() bool { return st.Input.Kind != "" }

// IsTimed reports whether the line has a time.
func (st Statement) IsTimed() bool { return st.Keyword == "at" || st.IsInput() }

// IsMove reports whether the lab's visitor added the line, either as an action or as an Input.
func (st Statement) IsMove() bool {
	return st.IsInput() || st.TogglesTraffic() || (st.Action != nil && st.Comment == MoveComment)
}

// TogglesTraffic reports whether the lab's visitor added the line to pause or resume a workload.
func (st Statement) TogglesTraffic() bool {
	_, pauses := st.Action.(action.PauseClient)
	_, resumes := st.Action.(action.ResumeClient)
	return (pauses || resumes) && st.Comment == TrafficComment
}

// IsFromShell reports whether a typed command added the line.
func (st Statement) IsFromShell() bool {
	return st.Comment == ShellComment && (st.Keyword == "at" || st.Keyword == "client")
}

// IsAnswer reports whether the line is the caption that answers the scenario's question.
func (st Statement) IsAnswer() bool { return st.Caption != "" && st.Comment == AnswerComment }

// IsProof reports whether the line is the caption that describes the proof of the scenario's answer.
func (st Statement) IsProof() bool { return st.Caption != "" && st.Comment == ProofComment }

// IsExpectation reports whether the line is an `expect` statement.
func (st Statement) IsExpectation() bool { return st.Keyword == "expect" }

// ExpectsVerdict reports whether the line is an `expect verdict` or `expect violated` statement.
func (st Statement) ExpectsVerdict() bool { return st.IsExpectation() && isAboutVerdict(st.subject()) }

// Declares reports whether the line declares the named client.
func (st Statement) Declares(client string) bool { return slices.Contains(st.parts.clients, client) }

// WithoutLimit returns a `client` statement without the setting that stops its workload, if it has one.
func (st Statement) WithoutLimit() Statement {
	return st.replaceSettings([]string{"requests", "rounds"})
}

// replaceSettings returns a `client` or `rules` statement with the added settings in place of the named ones. Any
// other statement stays as it is, and so does an invalid one, which [Draft.Parse] will report.
func (st Statement) replaceSettings(names []string, added ...namedText) Statement {
	if st.parts.head == "" {
		return st
	}

	isNamed := func(s namedText) bool { return slices.Contains(names, s.name) }
	st.parts.settings = append(lists.Without(st.parts.settings, isNamed), added...)
	st.args = st.parts.String()
	return st
}

func (p parts) String() string {
	return joinWords(p.head, joinWords(lists.Map(p.settings, func(s namedText) string { return s.text })...))
}

// Shortenings yields the settings that result from deleting up to three consecutive words after the keyword, most of
// which won't be valid. It yields nothing for a rule, since deleting words would produce a different rule. The
// results are only text: parse their Draft before asking about their clients or settings.
func (st Statement) Shortenings() iter.Seq[Statement] {
	const maxDeleted = 3
	words := strings.Fields(st.args)
	return func(yield func(Statement) bool) {
		for from := 0; from < len(words) && st.Keyword != "rule"; from++ {
			for until := from + 1; until <= min(from+maxDeleted, len(words)); until++ {
				fewer := slices.Concat(words[:from], words[until:])
				if !yield(Statement{Keyword: st.Keyword, args: joinWords(fewer...)}) {
					return
				}
			}
		}
	}
}

// subject returns the word after the keyword, such as the name of a rule.
func (st Statement) subject() string {
	word, _ := cutField(st.args)
	return word
}
