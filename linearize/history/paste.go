package history

import (
	"regexp"
	"strings"
)

// patterns recognizes what terminals and logs add to a history. They are not package variables, which would link
// package regexp into the playground's engine, although that only writes histories.
type patterns struct {
	// escape matches the sequences with which a terminal sets colors and titles, such as "\x1b[1;31m" (ECMA-48).
	escape, leadingEscape *regexp.Regexp
	// pastePrefix matches the quoting of an email, Docker Compose's name of a container, and the timestamp of a CI log.
	pastePrefix *regexp.Regexp
	// logLevel matches the first line of a message in a log.
	logLevel *regexp.Regexp
	// loggedMessage matches what follows the name of a logger of operations in a sentence, or in a stack trace.
	loggedMessage *regexp.Regexp
	// operationFragment matches text that may be part of an operation: keywords, braces, the end of a list, or numbers.
	keyword, operationFragment *regexp.Regexp
	// clientColumn matches a client's number, if a keyword is in one of the next two columns.
	clientColumn *regexp.Regexp
	// typeColumn matches the columns of an operation's type and function.
	typeColumn *regexp.Regexp
	// ednStart matches a line that is read as EDN: after any brackets and tag, it has a map, a comment, a
	// discarded value or nothing.
	ednStart *regexp.Regexp
	// jsonOperation matches the type of a JSON line that contains a call.
	jsonOperation *regexp.Regexp
}

func newPatterns() *patterns {
	const (
		escape  = `\x1b(\[[0-9;?]*[A-Za-z]|\(B|\][^\a\n]*\a)`
		keyword = `(^|[\s,\[({]):[a-z]`

		brace          = `[{}]`
		listEnd        = `^[^\[]*\]`
		leadingNumbers = `^[-\d\s]+(:|$)`

		brackets = `[\s,\[\]()]*`
		discard  = `#_` // EDN ignores the value that follows
		tag      = `#[^\s{]+\s*`
	)
	return &patterns{
		escape:            regexp.MustCompile(escape),
		leadingEscape:     regexp.MustCompile(`^` + escape),
		pastePrefix:       regexp.MustCompile(`^[>\s]*([\w.-]+\s+\|\s)?\s*(\d{4}-\d\d-\d\dT[\d:.]+Z\s)?`),
		logLevel:          regexp.MustCompile(`\b(TRACE|DEBUG|INFO|WARN|ERROR)\b`),
		loggedMessage:     regexp.MustCompile(`^[A-Z$.]`),
		keyword:           regexp.MustCompile(keyword),
		operationFragment: regexp.MustCompile(keyword + `|` + brace + `|` + listEnd + `|` + leadingNumbers),
		clientColumn:      regexp.MustCompile(`^\d+\s+(\w+\s+)?:[a-z]`),
		typeColumn:        regexp.MustCompile(`(^|[\s\d]):(invoke|ok|fail|info)\s*:`),
		ednStart:          regexp.MustCompile(`^` + brackets + `(` + discard + `|(` + tag + `)?([{;]|$))`),
		jsonOperation:     regexp.MustCompile(`["'“‘]type["'”’]\s*:\s*["'“‘]:?(invoke|operation)`),
	}
}

// removeEscapes returns text without a terminal's escape sequences.
func (p *patterns) removeEscapes(text string) string {
	if !strings.Contains(text, "\x1b") {
		return text
	}
	return p.escape.ReplaceAllString(text, "")
}

// cutPrefix returns the part of a line in which an operation would be. isLogged is set if it follows the name of a
// logger that Jepsen uses for operations.
func (p *patterns) cutPrefix(line string) (body string, isLogged bool) {
	for _, logger := range []string{"jepsen.util", "jepsen.print"} {
		// After a keyword, the name is part of an operation, such as its error.
		if prefix, rest, ok := strings.Cut(line, logger); ok && !p.hasKeyword(prefix) {
			return strings.TrimPrefix(strings.TrimPrefix(rest, ":"), " - "), true
		}
	}
	return line[len(p.pastePrefix.FindString(line)):], false
}

// hasKeyword reports whether text contains a keyword. It spares most prefixes the slow pattern, since their only colons
// are in a time of day.
func (p *patterns) hasKeyword(text string) bool {
	for i := 1; i < len(text); i++ {
		if text[i-1] == ':' && text[i] >= 'a' {
			return p.keyword.MatchString(text)
		}
	}
	return false
}

// findTime returns the first time in prefix, with its date and zone if it has them, as in "2031-02-03 04:05:06,789". It
// returns "" if there is none.
func findTime(prefix string) string {
	const clock, digits = len("15:04:05"), "0123456789"
	for start := 0; start+clock <= len(prefix); start++ {
		if t := prefix[start : start+clock]; t[2] == ':' && t[5] == ':' && strings.Trim(t, digits+":") == "" {
			end := len(prefix) - len(strings.TrimLeft(prefix[start:], digits+":.,Z+-"))
			if date := start - len("2006-01-02 "); date >= 0 && prefix[date+len("2006")] == '-' {
				start = date
			}
			return strings.TrimRight(prefix[start:end], ":.,-")
		}
	}
	return ""
}

// hasColumns reports whether text has the columns of an operation, as opposed to a map with the key :type.
func (p *patterns) hasColumns(text string) bool {
	return p.typeColumn.MatchString(strings.ReplaceAll(text, ":type :", ""))
}

// lineFilter decides which lines without an operation may be skipped. Dropping a damaged operation could change the
// verdict, so it refuses a line in case of doubt.
type lineFilter struct {
	*patterns
	// skipsEDNInMessages allows any EDN in a log's other messages. Jepsen's analysis quotes operations as maps.
	skipsEDNInMessages bool
	// inMessage is set from the first line of such a message to the next operation.
	inMessage    bool
	hasOperation bool
	// stray is the error for the first text after an operation that is no message, in case more operations follow.
	stray error
}

// skip returns an error unless line, which was not read as an operation, can be ignored.
func (f *lineFilter) skip(line string, number int) error {
	line = strings.ReplaceAll(line, "\u00a0", " ") // for the patterns, a no-break space is no space
	body, isLogged := f.cutPrefix(line)
	body = strings.TrimSpace(body)
	if isLogged {
		f.inMessage = f.loggedMessage.MatchString(body)
	} else if f.logLevel.MatchString(line) {
		f.inMessage = true
	}

	isFragment := f.operationFragment.MatchString(body) || (isLogged && body == "")
	mayHaveEDN := f.inMessage && f.skipsEDNInMessages
	if f.hasColumns(line) || f.clientColumn.MatchString(body) || (isFragment && !mayHaveEDN) {
		return damagedLineError(line, number)
	}

	isComment := body == "" || body[0] == '#' || body[0] == ';'
	if f.hasOperation && f.stray == nil && !f.inMessage && !isComment {
		f.stray = damagedLineError(line, number)
	}
	return nil
}

// noteOperation records that an operation was read. Only a log may have other text between its operations.
func (f *lineFilter) noteOperation(isLogged bool) error {
	stray := f.stray
	f.hasOperation = true
	f.inMessage = false
	f.stray = nil
	if isLogged {
		return nil
	}
	return stray
}

func damagedLineError(line string, number int) error {
	return errorAt(number, "can't read %s, which may be part of an operation in Jepsen's format: "+
		"put each operation on its own line, without a prefix, or delete the line if it isn't one",
		quoteExcerpt(strings.TrimSpace(line)))
}

// skipDecoration is called at the first token of a line between operations. It consumes the line's prefix, or the
// whole line if that is no EDN, such as a shell's prompt.
func (r *ednReader) skipDecoration() {
	const maxPrefix = 1024
	head, _ := r.in.Peek(maxPrefix) // an error recurs when these bytes have been read
	line, _, _ := strings.Cut(string(head), "\n")
	line = r.filter.removeEscapes(line)

	body, isLogged := r.filter.cutPrefix(line)
	if r.filter.ednStart.MatchString(body) && (!isLogged || strings.Contains(body, "{")) {
		r.hasPrefix = body != line
		r.isLogged = isLogged
		r.logTime = findTime(line[:len(line)-len(body)])
		for range len(line) - len(body) {
			r.readByte()
		}
		return
	}

	text, err := readLine(r.in, r.line, maxLine)
	if err == nil {
		err = r.filter.skip(r.filter.removeEscapes(string(text)), r.line)
	}
	r.err = err
	r.line++
}

// skipEscapes consumes the escape sequence whose first byte was just read, and any that follow it.
func (r *ednReader) skipEscapes() {
	const maxEscape = 256
	r.in.UnreadByte() //nolint:errcheck // a byte was just read
	for r.err == nil {
		head, _ := r.in.Peek(maxEscape)
		if len(head) == 0 || head[0] != '\x1b' {
			return
		}

		n := 0
		if r.filter != nil { // otherwise the line has been cleaned already
			n, _ = r.in.Discard(len(r.filter.leadingEscape.Find(head)))
		}
		if n == 0 {
			r.failf("an unknown terminal escape sequence: remove it, or check the original file")
		}
	}
}
