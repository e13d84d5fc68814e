package bugpage

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/raft"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// figureSpec is the figure that a narrative selects.
type figureSpec struct {
	kind Kind
	// focus is set for KindLogs, and from and until for KindLanes.
	focus       raft.Index
	from, until unit.Time
}

func parseFigure(line string) (figureSpec, error) {
	name, arguments, _ := strings.Cut(line, " ")
	spec := figureSpec{kind: Kind(name)}
	ok := false
	switch spec.kind {
	case KindLogs:
		n, err := strconv.ParseUint(arguments, 10, 64)
		spec.focus = raft.Index(n)
		ok = err == nil
	case KindLanes:
		from, until, _ := strings.Cut(arguments, " ")
		spec.from, ok = parseTime(from)
		spec.until, _ = parseTime(until)
		ok = ok && spec.from < spec.until
	case KindVotes, KindStore, KindRevisions:
		ok = arguments == ""
	}

	if !ok {
		return spec, fmt.Errorf("the figure is %q: expected %s", line,
			"logs INDEX, votes, store, lanes FROM UNTIL or revisions")
	}
	return spec, nil
}

func parseTime(text string) (unit.Time, bool) {
	d, err := time.ParseDuration(text)
	return unit.Time(d), err == nil
}

// script ties a step to a run. The package comment describes its syntax.
type script struct {
	moment string
	claims []string
	marks  []mark
}

// mark is a remark that a script adds to the figure.
type mark struct {
	bad    bool
	target string
	// number is a log index or a revision, or 0.
	number uint64
	text   string
}

var markPattern = regexp.MustCompile(`^(bad|note) (\S+)(?: (\d+)\b)? ?(.*)$`)

func parseScript(line string) (script, error) {
	fields := strings.Split(line, "; ")
	s := script{moment: fields[0]}
	for _, field := range fields[1:] {
		if m := markPattern.FindStringSubmatch(field); m != nil {
			number, _ := strconv.ParseUint(m[3], 10, 64) // 0 if there is none
			s.marks = append(s.marks, mark{m[1] == "bad", m[2], number, m[4]})
		} else {
			s.claims = append(s.claims, field)
		}
	}

	if len(s.claims) == 0 {
		return s, errors.New("the script claims nothing: add the facts that the text relies on")
	}
	return s, nil
}
