package shell

import (
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"iter"
	"math"
	"regexp"
	"regexp/syntax"
	"slices"
	"strconv"
	"strings"
)

// lineCost is what handling a line costs in addition to its bytes, because that takes about as long.
const lineCost = 100

// maxPatternBytes bounds a regular expression or a list of fields.
const maxPatternBytes = 200

// piped is part of the usage of all filters. They don't read from the terminal, where they would swallow a paste.
const piped = ", reading from a pipe"

// lines returns the lines of standard input.
func (p *Process) lines(ctx context.Context) iter.Seq[string] {
	return func(yield func(string) bool) {
		for ctx.Err() == nil && p.task.spendBytes(lineCost) {
			line, err := p.ReadLine(ctx)
			// A last line without a line break comes together with the error.
			if (err != nil && line == "") || !yield(line) || err != nil {
				return
			}
		}
	}
}

func cat(_ context.Context, p *Process) int {
	if len(p.Args) > 0 || p.Interactive() {
		return p.usage("cat without files, reading from <<EOF or a pipe")
	}
	_, err := io.Copy(p.stdout, p.stdin)
	return statusOf(err == nil)
}

func cut(ctx context.Context, p *Process) int {
	options, operands, ok := p.options("d:f:")
	delimiter, set := options['d']
	if !set {
		delimiter = "\t"
	}
	ranges := parseRanges(options['f'])
	if !ok || len(operands) > 0 || len(delimiter) != 1 || ranges == nil || p.Interactive() {
		return p.usage("cut [-d CHARACTER] -f LIST" + piped)
	}

	for line := range p.lines(ctx) {
		var kept []string
		n := 0
		for field := range strings.SplitSeq(line, delimiter) {
			n++
			// A line without the delimiter is kept whole.
			if field == line || slices.ContainsFunc(ranges, func(r [2]int) bool { return r[0] <= n && n <= r[1] }) {
				kept = append(kept, field)
			}
		}
		p.Printf("%s\n", strings.Join(kept, delimiter))
	}
	return 0
}

// parseRanges parses a list such as 1,3-5,7-. It returns nil if the list is malformed.
// Each range has its first and last field, counting from 1.
func parseRanges(list string) (ranges [][2]int) {
	for item := range strings.SplitSeq(list, ",") {
		from, to, isRange := strings.Cut(item, "-")
		switch {
		case !isRange:
			to = from
		case to == "":
			to = strconv.Itoa(math.MaxInt)
		case from == "":
			from = "1"
		}

		first, err1 := strconv.Atoi(from)
		last, err2 := strconv.Atoi(to)
		if err1 != nil || err2 != nil || first < 1 || len(list) > maxPatternBytes {
			return nil
		}
		ranges = append(ranges, [2]int{first, last})
	}
	return ranges
}

// awkProgram matches `NR==2`, `/pattern/` and `{print $1, $NF}`, or one of the conditions with that action.
var awkProgram = regexp.MustCompile(`^\s*(?:NR\s*==\s*(\d+)|/([^/]+)/)?\s*` +
	`(?:\{\s*print\s*(\$(?:\d+|NF)(?:\s*,\s*\$(?:\d+|NF))*)?\s*;?\s*\})?\s*$`)

// characterSet matches a separator such as [()] or [ :]+.
var characterSet = regexp.MustCompile(`^\[[^\]\\]+\]\+?$`)

func awk(ctx context.Context, p *Process) int {
	const forms = "awk [-F SEPARATOR] '{print $1, $2}', with NR==N or /PATTERN/ as a condition" + piped
	options, operands, ok := p.options("F:")
	m := awkProgram.FindStringSubmatch(strings.Join(operands, " "))
	if !ok || len(operands) != 1 || m == nil || len(m[0]) > maxPatternBytes || p.Interactive() {
		return p.usage(forms)
	}

	lineNumber := m[1]
	linePattern := m[2]
	columns := m[3]
	split := strings.Fields
	separator := options['F']
	switch {
	case separator == "" || separator == " ":
	// A single character is always literal, even if it is special in regular expressions.
	case len(separator) == 1 || regexp.QuoteMeta(separator) == separator:
		split = func(line string) []string { return strings.Split(line, separator) }
	case characterSet.MatchString(separator):
		between, err := p.compile(separator)
		if err != nil {
			return p.usage(forms)
		}
		split = func(line string) []string { return between.Split(line, -1) }
	default:
		return p.usage(forms)
	}

	condition, err := p.compile(linePattern)
	if err != nil {
		return p.usage(forms)
	}

	n := 0
	for line := range p.lines(ctx) {
		n++
		if (lineNumber != "" && lineNumber != strconv.Itoa(n)) || !condition.matches(line) {
			continue
		}

		fields := append([]string{line}, split(line)...) // $0 is the whole line
		for i, name := range strings.Split(columns, ",") {
			// An empty name, as in a plain print, gives column 0.
			column, _ := strconv.Atoi(strings.Trim(name, "$ \t\n"))
			if strings.Contains(name, "NF") {
				column = len(fields) - 1
			}
			if i > 0 {
				p.Printf(" ")
			}
			if column < len(fields) {
				p.Printf("%s", fields[column])
			}
		}
		p.Printf("\n")
	}
	return 0
}

// pattern is a regular expression whose work counts against the budget.
type pattern struct {
	*regexp.Regexp
	task *task
	// states is the size of the automaton, to which the work for each byte is proportional at worst.
	states int
}

func (p *Process) compile(text string) (pattern, error) {
	if len(text) > maxPatternBytes {
		return pattern{}, fmt.Errorf("the pattern is longer than %d bytes", maxPatternBytes)
	}

	tree, err := syntax.Parse(text, syntax.Perl)
	if err != nil {
		return pattern{}, err
	}
	program, err := syntax.Compile(tree.Simplify())
	if err != nil {
		return pattern{}, err
	}

	p.task.spendBytes(lineCost * len(program.Inst))
	compiled, err := regexp.Compile(text)
	return pattern{compiled, p.task, len(program.Inst)}, err
}

// matches also returns false if the budget is used up, which ends the task.
func (p pattern) matches(line string) bool {
	return p.task.spendBytes(len(line)*p.states) && p.MatchString(line)
}

// findAll returns the matches in line. The search for each one can scan the whole line, but rarely does.
func (p pattern) findAll(line string) []string {
	const rarely = 16
	cost := 1 + len(line)*p.states/rarely
	// Stop at the first match that would exceed the whole budget.
	found := p.FindAllString(line, 1+maxHandledBytes/cost)
	p.task.spendBytes(len(found) * cost)
	return found
}

// basicToExtended swaps the characters whose meaning a backslash reverses in a basic regular expression.
var basicToExtended = strings.NewReplacer(`\\`, `\\`, `\+`, `+`, `\?`, `?`, `\|`, `|`, `\(`, `(`, `\)`, `)`, `\{`, `{`,
	`\}`, `}`, `+`, `\+`, `?`, `\?`, `|`, `\|`, `(`, `\(`, `)`, `\)`, `{`, `\{`, `}`, `\}`)

func grep(ctx context.Context, p *Process) int {
	const forms = "grep [-EFcioqvw] PATTERN" + piped
	options, operands, ok := p.options("EFPcioqvw")
	if !ok || len(operands) != 1 || p.Interactive() {
		return p.usage(forms)
	}

	has := func(letter byte) bool { return options[letter] != "" }
	text := operands[0]
	if has('F') {
		text = regexp.QuoteMeta(text)
	} else if !has('E') && !has('P') && p.name != "egrep" {
		text = basicToExtended.Replace(text)
	}
	if has('w') {
		text = `\b(?:` + text + `)\b`
	}
	if has('i') {
		text = "(?i)" + text
	}
	wanted, err := p.compile(text)
	if err != nil {
		p.Errorf("%s: %v\n", p.name, err)
		return statusUsage
	}

	count := 0
	for line := range p.lines(ctx) {
		// Skip the lines that don't match, or with -v those that do.
		if wanted.matches(line) == has('v') {
			continue
		}
		count++
		switch {
		case has('q'):
			return 0
		case has('c'):
		case has('o'):
			for _, match := range wanted.findAll(line) {
				if match != "" {
					p.Printf("%s\n", match)
				}
			}
		default:
			p.Printf("%s\n", line)
		}
	}

	if has('c') {
		p.Printf("%d\n", count)
	}
	return statusOf(count > 0)
}

// lineCount parses the arguments of head and tail: -3, -n3 or -n 3. fromStart is set for -n +3.
func (p *Process) lineCount() (n int, fromStart, ok bool) {
	if len(p.Args) == 0 {
		return 10, false, !p.Interactive()
	}
	text, hasDash := strings.CutPrefix(strings.Join(p.Args, ""), "-")
	text = strings.TrimPrefix(text, "n")
	n, err := strconv.Atoi(text)
	return n, strings.HasPrefix(text, "+"), hasDash && err == nil && n >= 0 && !p.Interactive()
}

func head(ctx context.Context, p *Process) int {
	n, _, ok := p.lineCount()
	if !ok || n == 0 {
		return p.usage("head [-n LINES]" + piped)
	}
	for line := range p.lines(ctx) {
		p.Printf("%s\n", line)
		if n--; n == 0 {
			break
		}
	}
	return 0
}

func tail(ctx context.Context, p *Process) int {
	n, fromStart, ok := p.lineCount()
	if !ok {
		return p.usage("tail [-n LINES] or tail -n +FIRST" + piped)
	}

	lines := slices.Collect(p.lines(ctx))
	first := len(lines) - n
	if fromStart {
		first = n - 1
	}
	for _, line := range lines[min(max(first, 0), len(lines)):] {
		p.Printf("%s\n", line)
	}
	return 0
}

// unsupportedSet matches a set of tr that has a range, a class, or an unknown escape sequence.
var unsupportedSet = regexp.MustCompile(`(?s)[^-].*-.*[^-]|\[:|\\[^abfnrtv0-7[:punct:]]`)

func tr(ctx context.Context, p *Process) int {
	options, sets, ok := p.options("d")
	hasSets := len(sets) == 2-len(options) && !slices.Contains(sets, "") // -d takes only one
	isSimple := !slices.ContainsFunc(sets, unsupportedSet.MatchString)
	if !ok || !hasSets || !isSimple || len(sets[0]) > maxPatternBytes || p.Interactive() {
		return p.usage("tr CHARACTERS CHARACTERS or tr -d CHARACTERS, without ranges" + piped)
	}

	from := p.task.interpretEscapes(sets[0], trEscapes)
	to := p.task.interpretEscapes(sets[len(sets)-1], trEscapes)
	text, err := p.ReadAll(ctx)
	var out []byte
	for _, c := range []byte(text) {
		if i := strings.LastIndexByte(from, c); i < 0 {
			out = append(out, c)
		} else if len(sets) == 2 {
			// If the second set is shorter, its last character is repeated.
			out = append(out, to[min(i, len(to)-1)])
		}
	}
	p.Printf("%s", out)
	return statusOf(err == nil)
}

func wc(ctx context.Context, p *Process) int {
	option := strings.Join(p.Args, " ")
	if (option != "-l" && option != "-c") || p.Interactive() {
		return p.usage("wc -l or wc -c" + piped)
	}
	text, err := p.ReadAll(ctx)
	if option == "-c" {
		p.Printf("%d\n", len(text))
	} else {
		p.Printf("%d\n", strings.Count(text, "\n"))
	}
	return statusOf(err == nil)
}

func base64Filter(ctx context.Context, p *Process) int {
	option := strings.Join(p.Args, " ")
	if !slices.Contains([]string{"", "-d", "-D", "--decode"}, option) || p.Interactive() {
		return p.usage("base64 [-d]" + piped)
	}

	text, err := p.ReadAll(ctx)
	if option == "" {
		// GNU base64 wraps its lines at 76 characters.
		for line := range slices.Chunk(base64.StdEncoding.AppendEncode(nil, []byte(text)), 76) {
			p.Printf("%s\n", line)
		}
		return statusOf(err == nil)
	}

	// The input may consist of several encoded texts, each with its own padding.
	for word := range strings.FieldsSeq(strings.ReplaceAll(strings.ReplaceAll(text, "\n", ""), "=", " ")) {
		data, err := base64.RawStdEncoding.DecodeString(word)
		p.Printf("%s", data)
		if err != nil {
			p.Errorf("base64: invalid input\n")
			return 1
		}
	}
	return statusOf(err == nil)
}
