package history

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// ednReader reads values of EDN (github.com/edn-format/edn), the format that Jepsen prints. Values become nil, bool,
// int64, string, Keyword, []any or map[string]any. Symbols, characters and numbers that are not int64 (such as 1.0)
// become their text. A set becomes a list, and the keys of a map become their text. Tags are dropped.
type ednReader struct {
	in   *bufio.Reader
	line int
	// size counts the bytes read so far of the current top-level value.
	size int
	// inVector is set while reading a top-level vector that wraps all operations. started is set after the first
	// token.
	inVector, started bool
}

// Keyword is EDN's :name, without the colon.
type Keyword string

func newEDNReader(in *bufio.Reader) *ednReader { return &ednReader{in: in, line: 1} }

// errClosingBracket is returned when the EDN reader finds a closing bracket where it expected a value.
var errClosingBracket = errors.New("closing bracket")

// next returns the file's next value and the line where it begins, or io.EOF.
func (r *ednReader) next() (any, int, error) {
	for {
		r.size = 0
		c, err := r.skipSpace()
		if err != nil {
			if errors.Is(err, io.EOF) && r.inVector {
				err = errorAt(r.line, "the file ends within its vector: it is truncated")
			}
			return nil, r.line, err
		}

		if !r.started {
			r.started = true
			if c == '[' || c == '(' {
				r.inVector = true
				continue
			}
		}
		line := r.line
		if r.inVector && (c == ']' || c == ')') {
			r.inVector = false
			continue
		}

		v, err := r.readValue(c, 0)
		switch {
		case errors.Is(err, errDiscarded):
			continue
		case errors.Is(err, errClosingBracket):
			err = errorAt(line, "a closing bracket without an opening one")
		case errors.Is(err, io.EOF):
			err = errorAt(line, "the file ends within a value: it is truncated")
		}
		return v, line, err
	}
}

// errDiscarded is returned in place of a value that EDN's discard marker #_ comments out. Callers skip the value.
var errDiscarded = errors.New("skipped")

// readByte reads one byte and tracks the line number. It fails if the current value exceeds maxLine bytes.
func (r *ednReader) readByte() (byte, error) {
	c, err := r.in.ReadByte()
	if err != nil {
		return 0, err
	}

	if r.size++; r.size > maxLine {
		return 0, errorAt(r.line, "a value of more than %d bytes", maxLine)
	}
	if c == '\n' {
		r.line++
	}
	return c, nil
}

// unreadByte pushes back c, the byte that was just read, and restores the line number.
func (r *ednReader) unreadByte(c byte) {
	r.in.UnreadByte() //nolint:errcheck // a byte was just read
	r.size--
	if c == '\n' {
		r.line--
	}
}

// skipSpace returns the next byte that is not white space, a comma or part of a comment.
func (r *ednReader) skipSpace() (byte, error) {
	for {
		c, err := r.readByte()
		if err != nil {
			return 0, err
		}
		switch {
		case c == ';':
			for c != '\n' {
				if c, err = r.readByte(); err != nil {
					return 0, err
				}
			}
		case c != ',' && !isSpace(c):
			return c, nil
		}
	}
}

func isSpace(c byte) bool { return c == ' ' || c == '\n' || c == '\t' || c == '\r' || c == '\f' }

// readValue reads an EDN value whose first byte, c, was already consumed. depth is the current nesting level.
func (r *ednReader) readValue(c byte, depth int) (any, error) {
	if depth > maxDepth {
		return nil, errorAt(r.line, "values nested more than %d deep", maxDepth)
	}

	switch c {
	case '[':
		return r.readList(']', depth)
	case '(':
		return r.readList(')', depth)
	case '{':
		return r.readMap(depth)
	case ']', ')', '}':
		r.unreadByte(c)
		return nil, errClosingBracket
	case '"':
		return r.readString()
	case '#':
		return r.readDispatch(depth)
	case '\\':
		return r.readToken("")
	}
	return r.readAtom(c)
}

// readList reads EDN values up to closingBracket. depth is the current nesting level.
func (r *ednReader) readList(closingBracket byte, depth int) ([]any, error) {
	list := []any{}
	for {
		c, err := r.skipSpace()
		if err != nil {
			return nil, err
		}
		if c == closingBracket {
			return list, nil
		}

		v, err := r.readValue(c, depth+1)
		switch {
		case errors.Is(err, errDiscarded):
			continue
		case errors.Is(err, errClosingBracket):
			return nil, errorAt(r.line, "%q where %q was expected", c, closingBracket)
		case err != nil:
			return nil, err
		}
		list = append(list, v)
	}
}

// readMap reads an EDN map after its opening brace, as a map[string]any. depth is the current nesting level.
func (r *ednReader) readMap(depth int) (any, error) {
	list, err := r.readList('}', depth)
	if err != nil {
		return nil, err
	}
	if len(list)%2 != 0 {
		return nil, errorAt(r.line, "a map with a key but no value")
	}

	m := make(map[string]any, len(list)/2)
	for i := 0; i < len(list); i += 2 {
		m[Text(list[i])] = list[i+1]
	}
	return m, nil
}

// readDispatch reads a value that begins with #: a set, a discarded value, or a tagged one.
func (r *ednReader) readDispatch(depth int) (any, error) {
	c, err := r.readByte()
	if err != nil {
		return nil, err
	}
	if c == '{' {
		set, err := r.readList('}', depth)
		// Sort the elements, so that equal sets become equal lists.
		slices.SortFunc(set, func(a, b any) int { return cmp.Compare(Text(a), Text(b)) })
		return set, err
	}
	if c == '#' { // ##Inf, ##NaN
		return r.readToken("##")
	}

	discard := c == '_'
	if !discard { // skip the tag
		if _, err := r.readToken(string(c)); err != nil {
			return nil, err
		}
	}

	if c, err = r.skipSpace(); err != nil {
		return nil, err
	}
	v, err := r.readValue(c, depth+1)
	if err == nil && discard {
		return nil, errDiscarded
	}
	return v, err
}

// readToken reads up to the next delimiter and returns the whole token. prefix is the part that was already consumed.
func (r *ednReader) readToken(prefix string) (string, error) {
	var b strings.Builder
	b.WriteString(prefix)
	for {
		c, err := r.readByte()
		if errors.Is(err, io.EOF) && b.Len() > 0 {
			return b.String(), nil
		}
		if err != nil {
			return "", err
		}
		if isSpace(c) || strings.IndexByte(`,;"()[]{}`, c) >= 0 {
			r.unreadByte(c)
			return b.String(), nil
		}
		b.WriteByte(c)
	}
}

// readAtom reads nil, a boolean, a keyword, a number or a symbol whose first byte, c, was already consumed.
func (r *ednReader) readAtom(c byte) (any, error) {
	t, err := r.readToken(string([]byte{c}))
	if err != nil {
		return nil, err
	}

	switch t {
	case "nil":
		return nil, nil
	case "true":
		return true, nil
	case "false":
		return false, nil
	}

	if c == ':' {
		return Keyword(t[1:]), nil
	}
	if digits := strings.TrimLeft(t, "+-"); digits != "" && digits[0] >= '0' && digits[0] <= '9' {
		return parseNumber(strings.TrimRight(t, "NM")), nil
	}
	if !utf8.ValidString(t) {
		return nil, errorAt(r.line, "%q is not valid UTF-8", t)
	}
	return t, nil
}

// readString reads a string after its opening quote.
func (r *ednReader) readString() (any, error) {
	var b strings.Builder
	for {
		c, err := r.readByte()
		if err != nil {
			return nil, err
		}
		switch c {
		case '"':
			return b.String(), nil
		case '\\':
			char, err := r.readEscape()
			if err != nil {
				return nil, err
			}
			b.WriteRune(char)
		default:
			b.WriteByte(c)
		}
	}
}

// readEscape reads an escape sequence after its backslash.
func (r *ednReader) readEscape() (rune, error) {
	c, err := r.readByte()
	if err != nil {
		return 0, err
	}

	switch c {
	case 'n':
		return '\n', nil
	case 't':
		return '\t', nil
	case 'r':
		return '\r', nil
	case '"', '\\':
		return rune(c), nil
	case 'u':
		first, err := r.readCodeUnit()
		if err != nil || !utf16.IsSurrogate(first) {
			return first, err
		}
		return r.readSurrogatePair(first)
	}
	return 0, errorAt(r.line, `unknown escape \%c in a string`, c)
}

// readSurrogatePair reads the second \u escape of a UTF-16 surrogate pair, and returns the pair's character.
func (r *ednReader) readSurrogatePair(first rune) (rune, error) {
	for _, want := range []byte(`\u`) {
		if c, err := r.readByte(); err != nil {
			return 0, err
		} else if c != want {
			return 0, errorAt(r.line, `\u%04x is an unpaired surrogate`, first)
		}
	}

	second, err := r.readCodeUnit()
	if err != nil {
		return 0, err
	}
	char := utf16.DecodeRune(first, second)
	if char == utf8.RuneError {
		return 0, errorAt(r.line, `\u%04x\u%04x is not a valid surrogate pair`, first, second)
	}
	return char, nil
}

// readCodeUnit reads the four hexadecimal digits after \u.
func (r *ednReader) readCodeUnit() (rune, error) {
	var hex [4]byte
	for i := range hex {
		var err error
		if hex[i], err = r.readByte(); err != nil {
			return 0, err
		}
	}

	n, err := strconv.ParseUint(string(hex[:]), 16, 16)
	if err != nil {
		return 0, errorAt(r.line, `\u%q is not a valid escape`, hex)
	}
	return rune(n), nil
}

// Text formats a decoded value. Strings and keywords are not quoted, lists look like [1 2], and maps like {a 1, b 2},
// sorted by key.
func Text(v any) string {
	switch v := v.(type) {
	case nil:
		return "nil"
	case string:
		return v
	case Keyword:
		return string(v)
	case []any:
		return "[" + strings.Join(convert(v, Text), " ") + "]"
	case map[string]any:
		return formatMap(v)
	}
	return fmt.Sprint(v)
}
