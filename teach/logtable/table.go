package logtable

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
)

// The limits of a table. The package's comment explains MaxMembers.
const (
	MinMembers = 3
	MaxMembers = 7
	MaxTerm    = 99
	// MaxEntries is what a slide has room for.
	MaxEntries = 20
)

// Nobody stands for no member. Members are numbered from 0, so 0 is S1.
const Nobody = -1

// Name returns "S1" for the member 0.
func Name(member int) string { return fmt.Sprint("S", member+1) }

// Table has the logs of all members at one moment.
type Table struct {
	Logs []Log
	// Hidden lists the members whose logs are not shown, and may be anything. They are empty in Logs.
	Hidden []int
	// Leader has won Term, and no later term has had a leader. If that is not known, they are Nobody and 0.
	Leader, Term int
}

// Cell is the place of an entry in a table. Both numbers count from 0.
type Cell struct {
	Member int `json:"member"`
	Column int `json:"column"`
}

// Majority returns the number of votes that a leader needs.
func (t *Table) Majority() int { return majorityOf(len(t.Logs)) }

// entryAt returns the entry in a cell, or "" if there is none.
func (t *Table) entryAt(c Cell) Log {
	if c.Member < 0 || c.Member >= len(t.Logs) || c.Column < 0 || c.Column >= len(t.Logs[c.Member]) {
		return ""
	}
	return t.Logs[c.Member][:c.Column+1]
}

// cellsOf returns the cells of all copies of the given entry.
func (t *Table) cellsOf(entry Log) []Cell { return cellsIn(holdersOf(t.Logs, entry), entry) }

// cellsIn returns the cells in which the given members have an entry.
func cellsIn(members []int, entry Log) []Cell {
	return lists.Map(members, func(m int) Cell { return Cell{m, len(entry) - 1} })
}

// membersAt returns the member of each cell.
func membersAt(cells []Cell) []int {
	return lists.Map(cells, func(c Cell) int { return c.Member })
}

// isMarked reports whether the table marks the leader of term.
func (t *Table) isMarked(term int) bool { return t.Leader != Nobody && term == t.Term }

// The words of a row other than terms.
const (
	emptyMark  = "-"
	hiddenMark = "*"
	leaderMark = "@"
)

// MaxTextBytes is far more than the largest table needs.
const MaxTextBytes = 4 << 10

// Parse reads a table such as "1 1 4 @4 | 1 2 | - | *". Each row is a member's log, with the term of each entry. "@4"
// marks the leader of term 4, which must be the latest. "-" is an empty log, and "*" one that is not shown.
//
// If the text has several lines, each line is a row, and it can have cells as in CSV or Markdown. A row can begin with
// a label such as "S1:", and brackets are ignored. The first row may be a header, such as "index: 10 11 12". Each log
// then gets entries of term 1 before the first index.
//
// The error says which row is malformed or ambiguous, or which limit the table exceeds. An impossible table is no
// error.
func Parse(text string) (Table, error) {
	if len(text) > MaxTextBytes {
		return Table{}, fmt.Errorf("the text is too long for %d logs with %d entries", MaxMembers, MaxEntries)
	}

	rows, err := splitRows(text)
	if err != nil {
		return Table{}, err
	}
	omitted, rows, err := cutHeader(rows)
	if err != nil {
		return Table{}, err
	}

	t := Table{Leader: Nobody}
	for m, row := range rows {
		if err := t.addRow(row, omitted); err != nil {
			return Table{}, fmt.Errorf("%s: %w", Name(m), err)
		}
	}

	if len(rows) < MinMembers {
		return Table{}, fmt.Errorf(`a table has at least %d logs, as in "1 2 | 1 2 | 1 3": `+
			"add %s for each log that is not shown", MinMembers, hiddenMark)
	}
	if len(rows) > MaxMembers {
		return Table{}, fmt.Errorf("a table has at most %d logs, but this one has %d", MaxMembers, len(rows))
	}
	if last := lastTermOf(t.Logs); t.Leader != Nobody && last > t.Term {
		return Table{}, fmt.Errorf("%s: only the latest leader can be marked, but the table has entries of term %d",
			Name(t.Leader), last)
	}
	return t, nil
}

// addRow parses a row, and adds its log to t as that of the next member. The log begins with the omitted entries. If
// the row is hidden or has the leader's mark, addRow records that too.
func (t *Table) addRow(r row, omitted Log) error {
	member := len(t.Logs)
	if match := memberLabel.FindStringSubmatch(r.label); match != nil && match[1] != strconv.Itoa(member+1) {
		return fmt.Errorf("the row is labeled %.20q: put the rows in order from S1, or remove the labels", match[0])
	}
	if r.hasGap() {
		return errors.New("a log can’t have a gap, because a member stores an entry only after the one before it")
	}

	words := r.words()
	switch {
	case len(words) == 0: // probably a separator too many, which would change the majority
		return errors.New("the row has no terms: write " + emptyMark + " for an empty log")
	case slices.Equal(words, []string{hiddenMark}):
		t.Hidden = append(t.Hidden, member)
		t.Logs = append(t.Logs, "")
		return nil
	case slices.Contains(words, hiddenMark):
		return errors.New(hiddenMark + " hides a whole log, so nothing else can be in its row")
	}

	if text, isMarked := strings.CutPrefix(words[len(words)-1], leaderMark); isMarked {
		if err := t.markLeader(member, text); err != nil {
			return err
		}
		words = words[:len(words)-1]
	}

	log, err := parseLog(omitted, words)
	t.Logs = append(t.Logs, log)
	return err
}

// markLeader makes a member the marked leader. termText is what follows the leader's mark.
func (t *Table) markLeader(member int, termText string) error {
	if t.Leader != Nobody {
		return fmt.Errorf("only the latest leader can be marked, and %s is marked already", Name(t.Leader))
	}
	term, err := parseTerm(termText)
	if err != nil {
		return fmt.Errorf("after %s: %w", leaderMark, err)
	}
	t.Leader = member
	t.Term = term
	return nil
}

// parseLog appends an entry for each word to log. The single word emptyMark appends none.
func parseLog(log Log, words []string) (Log, error) {
	if slices.Equal(words, []string{emptyMark}) {
		return log, nil
	}
	if length := len(log) + len(words); length > MaxEntries {
		return "", fmt.Errorf("a log has at most %d entries, but this one has %d: "+
			"leave out the first entries if all logs have them", MaxEntries, length)
	}

	for _, word := range words {
		term, err := parseTerm(word)
		if err != nil {
			return "", fmt.Errorf("entry %d: %w", len(log)+1, err)
		}
		log = log.With(term)
	}
	return log, nil
}

func parseTerm(word string) (int, error) {
	term, err := strconv.ParseUint(word, 10, 8)
	if err != nil || term < 1 || term > MaxTerm {
		return 0, fmt.Errorf("expected a term from 1 to %d, found %.20q", MaxTerm, word)
	}
	return int(term), nil
}

// String returns t on one line, as [Parse] reads it.
func (t Table) String() string {
	var rows []string
	for m, l := range t.Logs {
		row := l.String()
		if slices.Contains(t.Hidden, m) {
			row = hiddenMark
		}
		if m == t.Leader {
			row += fmt.Sprint(" ", leaderMark, t.Term)
		}
		rows = append(rows, row)
	}
	return strings.Join(rows, " | ")
}

// firstEntryOf returns the cell of a term's first entry, in the first log that has one, or false if no log has. For the
// marked leader's term, it returns the cell in that leader's log, which is empty if the leader has not written yet.
func (t *Table) firstEntryOf(term int) (Cell, bool) {
	hasTerm := func(l Log) bool { return l.before(term+1).lastTerm() == term }
	member := slices.IndexFunc(t.Logs, hasTerm) // -1 is Nobody
	if t.isMarked(term) {
		member = t.Leader
	}
	if member == Nobody {
		return Cell{}, false
	}
	return Cell{member, len(t.Logs[member].before(term))}, true
}
