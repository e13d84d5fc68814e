package shell

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// maxFields bounds the arguments of one command.
const maxFields = 10_000

// expansion turns words into the arguments of a command.
type expansion struct {
	runner *runner
	// split is set if unquoted expansions are split at blanks.
	split  bool
	fields []string
	// current is the field that is being built. started is set if it exists, even if it is empty.
	current strings.Builder
	started bool
}

// The characters that a backslash escapes, by context.
const (
	unquoted       = ""
	inDoubleQuotes = "$`\\\""
	inHereDocument = "$`\\"
)

// sequence matches a word such as key{1..5}.
var sequence = regexp.MustCompile(`^([^{}\\]*)\{(\d{1,9})\.\.(\d{1,9})\}([^{}\\]*)$`)

func (r *runner) expandFields(ctx context.Context, words []*syntax.Word) []string {
	e := expansion{runner: r, split: true}
	for _, word := range words {
		m := sequence.FindStringSubmatch(word.Lit())
		if m == nil {
			e.addParts(ctx, word.Parts, unquoted)
			e.endField()
			continue
		}

		prefix := m[1]
		from := m[2]
		to := m[3]
		suffix := m[4]
		first, _ := strconv.Atoi(from)
		last, _ := strconv.Atoi(to)
		width, step := 0, 1
		if from != strconv.Itoa(first) || to != strconv.Itoa(last) { // a leading zero pads all numbers
			width = max(len(from), len(to))
		}
		if last < first {
			step = -1
		}

		for i := first; i != last+step && ctx.Err() == nil; i += step {
			e.add(fmt.Sprintf("%s%0*d%s", prefix, width, i, suffix))
			e.endField()
		}
	}
	return e.fields
}

// expandText expands a word, which may be nil, without splitting it.
func (r *runner) expandText(ctx context.Context, word *syntax.Word) string {
	e := expansion{runner: r}
	if word != nil {
		e.addParts(ctx, word.Parts, unquoted)
	}
	return e.current.String()
}

func (r *runner) expandHereDocument(ctx context.Context, redirect *syntax.Redirect) string {
	if redirect.Hdoc == nil {
		return ""
	}

	e := expansion{runner: r}
	if delimiter := redirect.Word.Lit(); delimiter == "" || strings.Contains(delimiter, `\`) { // it is quoted
		e.add(redirect.Hdoc.Lit())
	} else {
		e.addParts(ctx, redirect.Hdoc.Parts, inHereDocument)
	}

	if redirect.Op != syntax.DashHdoc {
		return e.current.String()
	}

	// Bash removes only the tabs that were written, not those that an expansion has brought to the start of a line.
	_, written := removeIndentation(unquotedText(redirect.Hdoc))
	text, removed := removeIndentation(e.current.String())
	if removed != written {
		r.task.refuse("this terminal has no <<- with an expansion that puts a tab at the start of a line; use <<")
	}
	return text
}

// removeIndentation removes the tabs at the start of each line, and counts them.
func removeIndentation(text string) (rest string, tabs int) {
	var out strings.Builder
	for line := range strings.Lines(text) {
		out.WriteString(strings.TrimLeft(line, "\t"))
	}
	return out.String(), len(text) - out.Len()
}

func (e *expansion) add(text string) {
	// The extra byte makes even empty texts count against the budget.
	if e.runner.task.spendBytes(len(text) + 1) {
		e.current.WriteString(text)
		e.started = true
	}
}

func (e *expansion) endField() {
	if len(e.fields) == maxFields {
		e.runner.task.refuse("a command can have at most %d arguments", maxFields)
	} else if e.started {
		e.fields = append(e.fields, e.current.String())
	}
	e.current.Reset()
	e.started = false
}

// addExpanded adds the result of an expansion, which is split at blanks unless it is quoted.
func (e *expansion) addExpanded(ctx context.Context, text, escapable string) {
	if !e.split || escapable != unquoted {
		e.add(text)
		return
	}

	e.runner.task.spendBytes(len(text))
	for text != "" && ctx.Err() == nil {
		end := strings.IndexAny(text, " \t\n")
		if end < 0 {
			e.add(text)
			return
		}

		if end > 0 {
			e.add(text[:end])
		}
		e.endField()
		text = strings.TrimLeft(text[end:], " \t\n")
	}
}

// addParts expands the parts of a word. escapable is their quoting context, such as unquoted or inDoubleQuotes.
func (e *expansion) addParts(ctx context.Context, parts []syntax.WordPart, escapable string) {
	for _, part := range parts {
		if ctx.Err() != nil {
			return
		}
		switch p := part.(type) {
		case *syntax.Lit:
			e.add(unescape(p.Value, escapable))
		case *syntax.SglQuoted:
			if p.Dollar {
				// Bash's strings end at the first NUL.
				text, _, _ := strings.Cut(e.runner.task.interpretEscapes(p.Value, quoteEscapes), "\x00")
				e.add(text)
			} else {
				e.add(p.Value)
			}
		case *syntax.DblQuoted:
			e.add("") // even "" is a field
			e.addParts(ctx, p.Parts, inDoubleQuotes)
		case *syntax.ParamExp:
			// Exp is nil for $NAME. The only other form that is supported is ${NAME:-default}.
			if value := e.runner.expandVariable(p.Param.Value); value != "" || p.Exp == nil {
				e.addExpanded(ctx, value, escapable)
			} else if p.Exp.Word != nil {
				e.addDefault(ctx, p.Exp.Word, escapable)
			}
		case *syntax.CmdSubst:
			e.addExpanded(ctx, e.runner.substitute(ctx, p.Stmts), escapable)
		case *syntax.ArithmExp:
			e.add(strconv.FormatInt(e.runner.calculate(ctx, p.X, true), 10))
		default:
			panic(fmt.Sprintf("shell: checkSupported has accepted a %T", p))
		}
	}
}

// substitute runs the statements in $(…), and returns their output.
func (r *runner) substitute(ctx context.Context, statements []*syntax.Stmt) string {
	var out strings.Builder
	sub := r.subshell()
	sub.stdout = &capture{&out, sub.task, func() {}}
	sub.inSubstitution = true
	r.status = sub.runList(ctx, statements)
	r.substitutionStatus = r.status
	if strings.Contains(out.String(), "\x00") {
		r.task.refuse("this terminal has no NUL bytes in $(…), which bash would drop; use a pipe")
	}
	return strings.TrimRight(out.String(), "\n")
}

// addDefault adds the word in ${NAME:-word}. Unlike in other words, blanks in its unquoted text separate fields.
func (e *expansion) addDefault(ctx context.Context, word *syntax.Word, escapable string) {
	for i, part := range word.Parts {
		if literal, ok := part.(*syntax.Lit); ok {
			e.addExpanded(ctx, literal.Value, escapable)
		} else {
			e.addParts(ctx, word.Parts[i:i+1], escapable)
		}
	}
}

// unescape removes each backslash in front of an escapable character. If escapable is empty, that is any character.
func unescape(text, escapable string) string {
	var out strings.Builder
	for i := 0; i < len(text); i++ {
		if text[i] == '\\' && i+1 < len(text) && (escapable == "" || strings.IndexByte(escapable, text[i+1]) >= 0) {
			i++
		}
		out.WriteByte(text[i])
	}
	return out.String()
}

// calculate evaluates the expression in $(( … )). Bash expands the text before parsing it, so if x is empty, $x + 1 is
// 1 but $x * 2 is an error. isOptional is set where a missing operand acts like 0.
func (r *runner) calculate(ctx context.Context, expression syntax.ArithmExpr, isOptional bool) int64 {
	switch x := expression.(type) {
	case *syntax.ParenArithm:
		return r.calculate(ctx, x.X, false)
	case *syntax.UnaryArithm:
		// checkSupported accepts no unary operator but minus.
		return -r.calculate(ctx, x.X, false)
	case *syntax.BinaryArithm:
		a := r.calculate(ctx, x.X, x.Op == syntax.Add || x.Op == syntax.Sub)
		b := r.calculate(ctx, x.Y, false)
		switch {
		case x.Op == syntax.Add:
			return a + b
		case x.Op == syntax.Sub:
			return a - b
		case x.Op == syntax.Mul:
			return a * b
		case b == 0:
			r.task.refuse("division by 0")
			return 0
		case x.Op == syntax.Quo:
			return a / b
		default:
			return a % b
		}
	case *syntax.Word:
		text := r.expandText(ctx, x)
		if syntax.ValidName(text) {
			// Without a $, an empty or unset variable always counts as 0.
			text = cmp.Or(r.expandVariable(text), "0")
		}
		n, ok := parseInteger(strings.Trim(text, " \t\n"))
		if !ok && (text != "" || !isOptional) {
			r.task.refuse("%.40q is not an integer such as 10, 012, or 0xa", text)
		}
		return n
	default: // the expression is empty
		return 0
	}
}

// integer matches decimal, octal, and hexadecimal numbers. Go would also accept 1_000, 0b1, and 0o7.
var integer = regexp.MustCompile(`^[-+]?(\d+|0[xX][[:xdigit:]]+)$`)

func parseInteger(text string) (n int64, ok bool) {
	if !integer.MatchString(text) {
		return 0, false
	}
	n, err := strconv.ParseInt(text, 0, 64)
	return n, err == nil
}
