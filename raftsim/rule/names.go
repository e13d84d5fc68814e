package rule

import (
	"errors"
	"slices"
	"strings"

	"github.com/castaway-kv/castaway/internal/english"
	"github.com/castaway-kv/castaway/internal/syntax"
)

// path reads a name with its fields and subscripts, such as rf.log[args.PrevLogIndex].Term, and returns its canonical
// form: in lower case, without underscores, and with "my" or "args" for what code calls the member or the request.
func (p *parser) path() (string, error) {
	if p.Accept("index of last new entry") { // as Figure 2 has it
		return "lastnewindex", nil
	}
	name := canonicalWord(p.Name())
	if name == "" {
		return "", p.Unexpected("a variable or a number")
	}
	if strings.HasPrefix(p.Rest, ".") {
		name = canonicalOwner(name)
	}

	for {
		switch {
		case p.Accept("."):
			name += "." + canonicalWord(p.Name())
		case p.Accept("["):
			subscript, err := p.innerPath("]")
			if err != nil {
				return "", err
			}
			name += "[" + subscript + "]"
		case name == "len" && p.Accept("("):
			argument, err := p.innerPath(")")
			return "len(" + argument + ")", err
		default:
			return name, nil
		}
	}
}

// innerPath reads a subscript or the argument of len, and the sign that ends it. Whose it is does not matter there.
func (p *parser) innerPath(end string) (string, error) {
	name, err := p.path()
	if err != nil {
		return "", err
	}
	return withoutOwner(name), p.Expect(end)
}

// canonicalOwner replaces the usual names of a method's receiver, and of a request, by those that variables have.
func canonicalOwner(name string) string {
	switch name {
	case "rf", "self", "this":
		return "my"
	case "request", "req", "msg":
		return "args"
	}
	return name
}

func canonicalWord(word string) string { return strings.ToLower(strings.ReplaceAll(word, "_", "")) }

func withoutOwner(name string) string {
	return strings.TrimPrefix(strings.TrimPrefix(name, "my."), "args.")
}

// variable compiles the variable with a canonical name, which the text spells from start up to p.Rest.
func (p *parser) variable(name, start string) (*expr, error) {
	spelling := strings.TrimSpace(strings.TrimSuffix(start, p.Rest))
	for i := range p.variables {
		v := &p.variables[i]
		if !slices.Contains(v.spellings, name) {
			continue
		}
		if p.onVariable != nil {
			p.onVariable(i, len(p.text)-len(start), len(spelling))
		}
		eval := func(x Arguments) fraction { return whole(v.valueAt(i, x)) }
		return &expr{Type: v.Type, eval: eval, isVariable: true}, nil
	}

	p.Rest = start // the error points there
	return nil, p.unknownVariable(name, spelling)
}

// unknownVariable returns the error for a name that the rule lacks. Some names of the paper and of code get advice.
func (p *parser) unknownVariable(name, spelling string) error {
	var names []string
	for i := range p.variables {
		names = append(names, p.variables[i].Name)
	}
	if p.hasMembers() {
		names = append(names, "none")
	}

	var reason string
	switch withoutOwner(name) {
	case "commitindex":
		reason = " never falls, whatever a rule says, so leave it out"
	case "len(peers)", "len(log)":
		reason = " differs by one between implementations"
	default:
		return syntax.UnknownWord("variable", spelling, names)
	}
	return errors.New(spelling + reason + ": use " + english.Alternatives(names))
}

func (p *parser) hasMembers() bool { return p.variables[0].Type == Member }

// Part is a piece of an expression's text.
type Part struct {
	Text string
	// Variable is the index of the variable that Text names, or -1.
	Variable int
}

// Split cuts a valid expression into its variables and the text between them.
func (r *Rule) Split(text string) (parts []Part) {
	p := r.newParser(text)
	end := 0
	p.onVariable = func(i, start, length int) {
		parts = append(parts, Part{p.text[end:start], -1}, Part{p.text[start : start+length], i})
		end = start + length
	}
	_, _ = p.parse()

	parts = append(parts, Part{p.text[end:], -1})
	return slices.DeleteFunc(parts, func(part Part) bool { return part.Text == "" })
}
