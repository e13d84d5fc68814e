package interleave

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/etcdctl"
)

// The etcdctl commands that a program can send by themselves, and in a transaction.
var (
	requestCommands = []string{"get", "put", "del", "lease", "compaction", "compact", "watch"}
	branchCommands  = requestCommands[:3]
)

// revisionVariable names the variable that receives the store's revision from a response, wherever it stands in an
// assignment. From a watch, it receives the revision of the last event.
const revisionVariable = "REV"

var errTooLong = fmt.Errorf("a key or a value is longer than %d bytes", maxValueBytes)

// parseWord reads a word in which $v, ${v} and $((v+1)) stand for values, as in a shell.
func (t *Task) parseWord(word string) (text Text, err error) {
	for {
		before, rest, found := strings.Cut(word, "$")
		text = text.appendLiteral(before)
		if !found {
			return text, nil
		}

		var source string
		if source, word = cutSubstitution(rest); source == "" {
			return nil, fmt.Errorf("expected $name or $((name+1)), found %s", syntax.Quote("$"+rest))
		}
		e, err := t.parseExpr(source, programScope)
		if err != nil {
			return nil, err
		}
		text = append(text, e)
	}
}

// parseOperand reads a value or the right side of a compare. Unlike a key, it may be a sum such as $v+1 or ${v}+1.
// Outside quotes, the $ is optional. Any other word is text.
func (t *Task) parseOperand(word string, quoted bool) (Text, error) {
	sum, rest := t.cutTerm(word, quoted)
	hasVariables := sum != nil && !sum.literal
	for sum != nil && rest != "" {
		// rest[0] must be the operator, and the next term follows it.
		term, after := t.cutTerm(rest[1:], quoted)
		if term == nil || (rest[0] != '+' && rest[0] != '-') {
			return t.parseWord(word)
		}
		sum, _ = combine(rest[:1], sum, term) // it accepts all operands
		rest = after
		hasVariables = hasVariables || !term.literal
	}
	if !hasVariables {
		return t.parseWord(word)
	}
	return Text{sum}, nil
}

// cutTerm splits text after a number, a variable or a $((…)) at its start. The term is nil if there is none.
func (t *Task) cutTerm(text string, quoted bool) (term *Expr, rest string) {
	unsigned := strings.TrimPrefix(text, "-")
	if rest = strings.TrimLeft(unsigned, "0123456789"); rest != unsigned {
		return literal(text[:len(text)-len(rest)]), rest
	}

	source := text[:syntax.NameLength(text)]
	rest = text[syntax.NameLength(text):]
	if after, marked := strings.CutPrefix(text, "$"); marked {
		source, rest = cutSubstitution(after)
	} else if quoted {
		return nil, text
	}

	term, err := t.parseExpr(source, programScope)
	if err != nil {
		return nil, text
	}
	return term, rest
}

// cutSubstitution splits the text after a $ into the expression of v, {v} or ((v+1)), and the rest. The expression is
// "" if the text begins with none of them.
func cutSubstitution(text string) (source, rest string) {
	source = text[:syntax.NameLength(text)]
	rest = text[syntax.NameLength(text):]
	closed := true
	if inner, ok := strings.CutPrefix(text, "(("); ok {
		source, rest, closed = cutArithmetic(inner)
	} else if inner, ok := strings.CutPrefix(text, "{"); ok {
		source, rest, closed = strings.Cut(inner, "}")
	}
	if !closed {
		return "", text
	}
	return source, rest
}

// cutArithmetic splits the text after a "$((" at the "))" that closes it.
func cutArithmetic(text string) (inner, after string, closed bool) {
	depth := 0
	for i, c := range text {
		switch {
		case depth == 0 && strings.HasPrefix(text[i:], "))"):
			return text[:i], text[i+2:], true
		case c == '(':
			depth++
		case c == ')':
			depth--
		}
	}
	return text, "", false
}

// joinArithmetic removes the blanks within $((…)), so that it stays in one word.
func joinArithmetic(text string) string {
	before, rest, _ := strings.Cut(text, "$((")
	inner, after, closed := cutArithmetic(rest)
	if !closed {
		return text
	}
	return before + "$((" + strings.Join(strings.Fields(inner), "") + "))" + joinArithmetic(after)
}

// operation is an etcdctl command with variables, such as `v, r = get $from`.
type operation struct {
	words []syntax.Word
	// values holds what each word expands to.
	values []Text
	// constant is the request, if the command has no variables.
	constant kv.Request
	// targets are the variables that receive the response. -1 skips a field.
	targets []int
	// revisionTarget is the index of revisionVariable if the operation assigns it, and otherwise 0.
	revisionTarget int
}

// parseOperation reads a command, which must be one of commands.
func (t *Task) parseOperation(text string, commands []string) (op operation, err error) {
	names, text := cutTargets(text)
	for _, name := range names {
		// The name _ is never declared, so its index is -1, which skips the field.
		variable := slices.Index(t.Variables, name)
		op.targets = append(op.targets, variable)
		if name == revisionVariable {
			op.revisionTarget = variable
		}
	}

	if op.words, _, err = syntax.Split(joinArithmetic(text)); err != nil {
		return op, err
	}
	r := syntax.NewReader(op.words, 0)
	command, err := r.Choice("request", commands...)
	if err != nil {
		return op, err
	}
	if op.values, err = t.parseArguments(op.words); err != nil {
		return op, err
	}

	// This finds the mistakes that do not depend on the run.
	parsed, err := op.command(t.sampleVars())
	if err != nil {
		if slices.ContainsFunc(op.words, func(w syntax.Word) bool { return w.Text == "+" || w.Text == "-" }) {
			err = fmt.Errorf("%w: write a sum without spaces, such as $v+1", err)
		} else if strings.Contains(text, ";") {
			err = fmt.Errorf("%w: write one request per line", err)
		}
		return op, err
	}

	if !slices.ContainsFunc(op.values, Text.hasVariables) {
		op.constant = parsed.Request
	}
	const pairFields = 4
	returnsPair := command == "get" || command == "watch"
	if len(names) > pairFields || (len(names) > 1 && !returnsPair) {
		return op, errors.New("too many variables: get returns value, mod revision, create revision, and version; " +
			"other requests return one number")
	}
	return op, nil
}

// parseArguments reads each word of a command as a key or as an operand.
func (t *Task) parseArguments(words []syntax.Word) (values []Text, err error) {
	// keys is the number of positional arguments that are keys, or the subcommand of `lease`.
	keys := map[string]int{"put": 1, "get": 2, "del": 2, "watch": 2, "lease": 1}[words[0].Text]
	values = []Text{{literal(words[0].Text)}}
	for i, w := range words[1:] {
		var value Text
		switch option, argument, _ := strings.Cut(w.Text, "="); {
		case !w.Literal && strings.HasPrefix(option, "--"):
			value, err = t.parseOperand(argument, false)
			// Put the "--name=" back before the argument.
			value = slices.Insert(value, 0, literal(strings.TrimSuffix(w.Text, argument)))
		// The loop skips the first word, so words[i] is the one before w.
		case keys == 0 || words[i].Text == "--lease" || words[i].Text == "--rev":
			value, err = t.parseOperand(w.Text, w.Literal)
		default:
			keys--
			value, err = t.parseWord(w.Text)
		}
		if err != nil {
			return nil, err
		}
		values = append(values, value)
	}
	return values, nil
}

// parse returns the request that the operation sends, given the client's variables.
func (op *operation) parse(vars []string) (kv.Request, error) {
	if op.constant != nil {
		return op.constant, nil
	}
	command, err := op.command(vars)
	return command.Request, err
}

// command substitutes the variables, and passes the words to etcdctl's parser.
func (op *operation) command(vars []string) (etcdctl.Command, error) {
	words := slices.Clone(op.words)
	for i := range words {
		w := &words[i]
		// A variable's value, such as -5, is never an option.
		w.Literal = w.Literal || !strings.HasPrefix(w.Text, "-")
		if w.Text = op.values[i].expand(scope{vars: vars}); len(w.Text) > maxValueBytes {
			return etcdctl.Command{}, errTooLong
		}
	}
	r := syntax.NewReader(words, 0)
	return etcdctl.Read(&r)
}

// assign stores the fields of a response in the operation's variables.
func (op *operation) assign(c *ClientState, response kv.Response) {
	if op.targets == nil {
		return
	}

	// Unless a case below applies, the only field is the store's revision.
	fields := []string{formatNumber(response.At())}
	switch r := response.(type) {
	case kv.RangeResponse:
		var pair kv.KeyValue
		if len(r.KVs) > 0 {
			pair = r.KVs[0]
		}
		fields = []string{
			pair.Value, formatNumber(pair.ModRevision), formatNumber(pair.CreateRevision), formatNumber(pair.Version),
		}
	case kv.LeaseGrantResponse:
		fields[0] = r.ID.String()
	case kv.LeaseKeepAliveResponse:
		fields[0] = formatNumber(r.TTL)
	case kv.LeaseTimeToLiveResponse:
		fields[0] = formatNumber(r.TTL)
	}

	for i, variable := range op.targets {
		// A target of -1 is the name _.
		if variable >= 0 {
			c.set(variable, fields[i])
		}
	}
	// 0 means none: variable 0 is ME, which can't be assigned.
	if op.revisionTarget > 0 {
		c.set(op.revisionTarget, formatNumber(response.At()))
	}
}

// comparePattern is a compare with variables, such as `mod($from) = r`.
type comparePattern struct {
	target            kv.Target
	operator          kv.Operator
	key, end, operand Text
	prefix            bool
	// source is the compare as it was written.
	source string
}

// hasConstant reports whether p compares with a particular number or text. Zero does not count, since it stands for a
// missing key.
func (p *comparePattern) hasConstant() bool {
	return !p.operand.hasVariables() && !slices.Contains([]string{"", "0"}, p.operand.expand(scope{}))
}

func (t *Task) parseCompare(text string) (p comparePattern, err error) {
	p.source = text
	text = joinArithmetic(text)
	name, rest, found := strings.Cut(text, "(")
	if !found {
		return p, errors.New(`expected a compare such as value("key") = "text" or mod("key") = "3"`)
	}

	// Only a compare of the value accepts any operand, so the target is parsed separately.
	target, err := etcdctl.ParseCompare(name + "(k) = 0")
	if err != nil {
		return p, errors.Unwrap(err)
	}
	c, err := etcdctl.ParseCompare("value(" + rest)
	// In `mod(k) ==3`, the parser takes the second = for the start of the value.
	if err != nil || (strings.HasPrefix(c.Value, "=") && strings.HasSuffix(text, c.Value)) {
		return p, explainCompareError(text, errors.Unwrap(err))
	}

	p.target = target.Target
	p.operator = c.Operator
	// The end of a prefix depends on the key's variables, so expand computes it again.
	if p.prefix = c.Span() == kv.Prefix(c.Key); p.prefix {
		c.End = ""
	}

	var errs [3]error
	p.key, errs[0] = t.parseWord(c.Key)
	p.end, errs[1] = t.parseWord(c.End)
	p.operand, errs[2] = t.parseOperand(c.Value, strings.HasSuffix(text, `"`) || strings.HasSuffix(text, "'"))
	if err := cmp.Or(errs[:]...); err != nil {
		return p, err
	}

	// This finds the mistakes that do not depend on the run.
	_, err = p.expand(t.sampleVars())
	if err != nil && slices.Contains(t.Variables, c.Value) {
		err = fmt.Errorf(`%w: for the variable, write "$%s"`, err, c.Value)
	}
	return p, err
}

// explainCompareError replaces the error for habits from other languages by a more helpful one.
func explainCompareError(text string, err error) error {
	containsAny := func(words ...string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return strings.Contains(text, w) })
	}
	switch {
	case containsAny(" and ", "&&"):
		return errors.New("write one compare per line: the transaction succeeds if all of them are true")
	case containsAny(" or ", "||"):
		return errors.New(`etcd has no "or": the transaction succeeds only if all compares are true`)
	case containsAny("==", "<=", ">=") || err == nil:
		return errors.New("etcd only supports the operators =, !=, <, and >")
	case containsAny(" + ", " - "):
		return errors.New("write a sum without spaces, such as $r+1")
	default:
		return err
	}
}

func (p *comparePattern) expand(vars []string) (c kv.Compare, err error) {
	s := scope{vars: vars}
	c = kv.Compare{Key: p.key.expand(s), End: p.end.expand(s), Target: p.target, Operator: p.operator}
	if p.prefix {
		c.End = kv.Prefix(c.Key).End
	}

	operand := p.operand.expand(s)
	switch {
	case max(len(c.Key), len(c.End), len(operand)) > maxValueBytes:
		return c, errTooLong
	case p.target == kv.TargetValue:
		c.Value = operand
	case p.target == kv.TargetLease:
		c.Number, err = strconv.ParseInt(operand, 16, 64)
	default:
		c.Number, err = strconv.ParseInt(operand, 10, 64)
	}
	if err != nil {
		return c, fmt.Errorf("expected a number on the right of the compare, found %s", syntax.Quote(operand))
	}
	return c, nil
}

// request returns the request that s sends, given the client's variables.
func (s *Statement) request(vars []string) (kv.Request, error) {
	if s.Kind == Request {
		return s.success[0].parse(vars)
	}

	var txn kv.TxnRequest
	for i := range s.compares {
		c, err := s.compares[i].expand(vars)
		if err != nil {
			return nil, err
		}
		txn.Compare = append(txn.Compare, c)
	}

	var err error
	if txn.Success, err = parseAll(s.success, vars); err == nil {
		txn.Failure, err = parseAll(s.failure, vars)
	}
	return txn, err
}

func parseAll(ops []operation, vars []string) (requests []kv.Request, err error) {
	for i := range ops {
		r, err := ops[i].parse(vars)
		if err != nil {
			return nil, err
		}
		requests = append(requests, r)
	}
	return requests, nil
}

// assign stores the response to s in the client's variables.
func (s *Statement) assign(c *ClientState, response kv.Response) {
	txn, ok := response.(kv.TxnResponse)
	if !ok {
		s.success[0].assign(c, response)
		return
	}

	ops := s.failure
	if txn.Succeeded {
		ops = s.success
	}
	for i := range ops {
		ops[i].assign(c, txn.Responses[i])
	}
}
