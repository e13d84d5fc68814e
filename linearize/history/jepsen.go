package history

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// readEDN reads calls and returns in EDN until an error, which is io.EOF at the end of in.
func (b *fileBuilder) readEDN(in *bufio.Reader) error {
	r := newEDNReader(in)
	r.filter = &lineFilter{patterns: newPatterns()}
	var fields []field
	for {
		v, line, err := r.next()
		if err != nil {
			return err
		}
		m, err := checkOperation(v)
		if err != nil {
			return withLine(line, err)
		}

		fields = fields[:0]
		//castaway:unordered the fields are sorted below
		for name, value := range m {
			fields = append(fields, field{name: name, value: value})
		}
		slices.SortFunc(fields, func(x, y field) int { return strings.Compare(x.name, y.name) })

		event := record{line: line, fields: fields, parseDate: b.options.Date}
		if m["time"] == nil {
			event.setLogTime(r.logTime)
		}
		if err := cmp.Or(r.filter.noteOperation(r.isLogged), b.addJepsenEvent(&event, r.tag)); err != nil {
			return err
		}
	}
}

// checkOperation returns v if it's a map with :process, :type and :f, as Jepsen and porcupine write it.
func checkOperation(v any) (map[string]any, error) {
	m, ok := v.(map[string]any)
	if !ok {
		return nil, fmt.Errorf("expected a map such as {:process 0, :type :invoke, :f :read, :value nil}, found %s",
			quoteExcerpt(Text(v)))
	}
	for _, name := range []string{"process", "type", "f"} {
		if m[name] == nil {
			return nil, fmt.Errorf("an operation without :%s: the file is being read as Jepsen's EDN, "+
				"so if it's JSON, put the names in double quotes", name)
		}
	}
	return m, checkValueSpelling(m)
}

// setLogTime adds the time at which the logger wrote r's line, unless that is "".
func (r *record) setLogTime(date string) {
	switch {
	case date == "":
	case r.parseDate == nil: // nobody takes this field, so it becomes an assumption
		r.fields = append(r.fields, field{name: "log-time", value: date})
	default:
		r.takeField("time")
		r.fields = append(r.fields, field{name: "time", value: date})
	}
}

// addJepsenEvent processes an event in EDN or a log. tag is an EDN tag that was dropped from it, or "".
func (b *fileBuilder) addJepsenEvent(r *record, tag string) error {
	kind := eventType(r.takeText("type"))
	faults := len(b.faults)
	err := b.addEvent(r, kind)

	// Elsewhere, a tag usually belongs to an exception.
	if tag != "" && len(b.faults) == faults && (kind == eventInvoke || kind == eventOK) {
		b.Assumptions.Add("ignored-tag", r.line, "values that differ only in an EDN tag, such as #uuid, are equal")
	}
	return err
}

// checkValueSpelling returns an error if the Jepsen operation m has no :value but a likely misspelling of it, such as
// :val. Other unknown keys are allowed, because Jepsen's tests add their own.
func checkValueSpelling(m map[string]any) error {
	if _, ok := m["value"]; ok {
		return nil
	}
	for _, key := range slices.Sorted(maps.Keys(m)) {
		if _, near := closestName(key, []string{"value"}); near || key == "result" {
			return fmt.Errorf("an operation has :%s but no :value: did you mean :value?", key)
		}
	}
	return nil
}

// readLog reads Jepsen's history.txt or log until an error, which is io.EOF at the end of in. White space separates the
// client, type, function, value and optional error:
//
//	0	:invoke	:write	3
//	2024-05-06 07:08:09,010{GMT}	INFO	[jepsen worker 0] jepsen.util: 0	:invoke	:write	3
//	INFO  jepsen.util - 0	:invoke	:write	3
//
// Other lines are skipped if lineFilter allows it.
func (b *fileBuilder) readLog(in *bufio.Reader) error {
	filter := lineFilter{patterns: newPatterns(), skipsEDNInMessages: true}
	var e logLine
	for line := 1; ; line++ {
		raw, err := readLine(in, line, maxLine)
		if err != nil {
			return err
		}

		text := filter.cleanLogLine(string(raw))
		body, isLogged := filter.cutPrefix(text)
		ok, err := e.parse(body, line)
		switch {
		case err != nil:
		case !ok:
			err = filter.skip(text, line)
		case e.message != "" && filter.hasColumns(":"+e.message): // two lines were joined
			err = damagedLineError(text, line)
		default:
			err = cmp.Or(filter.noteOperation(isLogged), b.addLogLine(&e, line, text[:len(text)-len(body)]))
			_, isKeyword := e.value.(Keyword)
			hasError := e.message != "" || (isKeyword && (e.kind == eventFail || e.kind == eventInfo))
			filter.inMessage = hasError // an error may have more lines
		}
		if err != nil {
			return err
		}
	}
}

// cleanLogLine removes what terminals and web pages add to a line.
func (p *patterns) cleanLogLine(text string) string {
	text = p.removeEscapes(text)
	if strings.Contains(text, `"`) {
		return text
	}
	return strings.ReplaceAll(text, "\u00a0", " ") // web pages align columns with no-break spaces
}

// logLine holds the columns of an operation in a Jepsen log.
type logLine struct {
	process any
	kind    eventType
	f       string
	value   any
	// message is the text after the value, and tag an EDN tag that was dropped from the value.
	message, tag string

	// These buffers are reused from line to line.
	text   strings.Reader
	in     bufio.Reader
	fields []field
}

// addLogLine processes an operation that follows prefix on its line.
func (b *fileBuilder) addLogLine(e *logLine, line int, prefix string) error {
	_, isError := e.value.(Keyword)
	isFailedSwap := e.kind == eventFail && e.f == "cas" && e.message == "" && !isError
	if isFailedSwap && strings.Contains(prefix, "jepsen.util - ") {
		b.Assumptions.Add("failed-cas", line, `a cas that fails without an error found another value, as in Jepsen's `+
			`logs of 2014; to treat it as having no effect, remove the prefixes that end in "jepsen.util - "`)
		if i, ok := b.inFlight[Text(e.process)]; ok && e.value != nil && !sameValue(e.value, b.Entries[i].Value) {
			return errorAt(line, "this cas has a different value than its call on line %d", b.Entries[i].Line)
		}
		e.kind, e.value = eventOK, false
	}

	e.fields = slices.Grow(e.fields, 6)
	r := record{line: line, parseDate: b.options.Date, fields: append(e.fields,
		field{name: "type", value: string(e.kind)}, field{name: "process", value: e.process},
		field{name: "f", value: e.f}, field{name: "value", value: e.value}, field{name: "error", value: e.message},
	)}
	r.setLogTime(findTime(prefix))
	return b.addJepsenEvent(&r, e.tag)
}

// parse reads a line of a Jepsen log after its prefix. It returns false if that is no operation.
func (e *logLine) parse(body string, lineNumber int) (ok bool, err error) {
	client, rest := cutWord(body)
	if n, err := strconv.ParseInt(client, 10, 64); err == nil {
		e.process = n
	} else if strings.HasPrefix(client, ":nemesis") { // any other keyword may be the rest of a damaged line
		e.process = Keyword(client[1:])
	} else {
		return false, nil
	}

	kind, rest := cutWord(rest)
	f, rest := cutWord(rest)
	if !strings.HasPrefix(kind, ":") || (f != "" && f[0] != ':') {
		return false, nil
	}

	err = e.parseValue(strings.TrimSpace(rest), lineNumber)
	if f == "" || errors.Is(err, io.EOF) {
		return false, errorAt(lineNumber, "the line ends before its value: it is truncated")
	}
	e.kind, e.f = eventType(kind[1:]), f[1:]
	return err == nil, withLine(lineNumber, err)
}

// parseValue parses the end of a Jepsen log line: an EDN value, and the error message that may follow it.
func (e *logLine) parseValue(text string, line int) (err error) {
	e.text.Reset(text)
	e.in.Reset(&e.text)
	r := newEDNReader(&e.in)
	r.started = true // a vector is a value here, not the list of all operations
	r.line = line
	if e.value, _, err = r.next(); err != nil {
		return err
	}

	rest := text[len(text)-e.text.Len()-e.in.Buffered():]
	e.message = strings.TrimPrefix(strings.TrimSpace(rest), ":")
	e.tag = r.tag
	return nil
}

// cutWord splits text after its first word.
func cutWord(text string) (word, rest string) {
	text = strings.TrimLeftFunc(text, unicode.IsSpace)
	i := strings.IndexFunc(text, unicode.IsSpace)
	if i < 0 {
		return text, ""
	}
	return text[:i], text[i:]
}

// readLine returns the next line without its line break, or io.EOF. If the line is longer than maxBytes, it returns an
// error that cites lineNumber.
func readLine(in *bufio.Reader, lineNumber, maxBytes int) ([]byte, error) {
	// long stays nil, and nothing is copied, if the line fits into in's buffer.
	var long []byte
	for {
		part, err := in.ReadSlice('\n')
		if errors.Is(err, bufio.ErrBufferFull) || long != nil {
			long = append(long, part...)
			part = long
		}
		if len(part) > maxBytes {
			return nil, errorAt(lineNumber, "a line of more than %d bytes", maxBytes)
		}

		switch {
		case errors.Is(err, bufio.ErrBufferFull):
			continue
		case errors.Is(err, io.EOF) && len(part) > 0, err == nil:
			return bytes.TrimRight(part, "\r\n"), nil
		}
		return nil, err
	}
}

// excerpt truncates text from the file, for an error message.
func excerpt(s string) string {
	const maxBytes = 80
	if len(s) > maxBytes {
		return strings.ToValidUTF8(s[:maxBytes], "") + "…"
	}
	return s
}

// quoteExcerpt truncates and quotes text from the file, for an error message.
func quoteExcerpt(s string) string {
	s = excerpt(s)
	if strings.Contains(s, `"`) && strconv.CanBackquote(s) {
		return "`" + s + "`"
	}
	return strconv.Quote(s)
}
