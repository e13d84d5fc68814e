package shell

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// checkSupported returns an error that names the first construct in file that this package can't run.
func checkSupported(file *syntax.File) (err error) {
	syntax.Walk(file, func(node syntax.Node) bool {
		if node == nil { // Walk leaves a node
			return true
		}
		if what := unsupported(node); err == nil && what != "" {
			err = fmt.Errorf("this terminal has no %s; type help to see what works here", what)
		}
		return err == nil
	})
	return err
}

// These describe features that can be missing in several kinds of nodes.
const (
	tildes         = "home directory, which bash would put in place of ~ (put it in quotes)"
	braceLists     = "lists in braces, which bash would turn into several words (put JSON in single quotes)"
	quotedDefaults = `single quotes in the default of "${NAME:-default}" (use a variable)`
)

func unless(supported bool, what string) string {
	if supported {
		return ""
	}
	return what
}

// unsupported describes node if it can't be run, and returns "" otherwise.
func unsupported(node syntax.Node) string {
	switch n := node.(type) {
	case *syntax.File, *syntax.Stmt, *syntax.BinaryCmd, *syntax.Block, *syntax.Subshell, *syntax.IfClause,
		*syntax.WhileClause, *syntax.Word, *syntax.Lit, *syntax.SglQuoted, *syntax.ParenArithm:
		return ""
	case *syntax.DblQuoted:
		return unless(!hasPart(n, isSingleQuoted), quotedDefaults)
	case *syntax.ArithmExp:
		plain := !hasPart(n, isSingleQuoted) && !hasPart(n, hasBackslash)
		return unless(plain, "single quotes or backslashes in $(( … ))")
	case *syntax.CmdSubst:
		return unless(!n.TempFile && !n.ReplyVar, "${ command; } (use $(command))")
	case *syntax.CallExpr:
		return unsupportedArguments(n.Args)
	case *syntax.WordIter:
		return unsupportedArguments(n.Items)
	case *syntax.ForClause:
		return unless(!n.Select, "select")
	case *syntax.Assign:
		// An empty IFS is accepted here because of IFS= read. runner.set refuses its other uses.
		if n.Name != nil && n.Name.Value == "IFS" && n.Value != nil {
			return "IFS (use cut -d)"
		}
		return cmp.Or(unless(n.Index == nil && n.Array == nil, "arrays"), unless(!valueHasTilde(n.Value), tildes))
	case *syntax.DeclClause:
		return unsupportedDeclaration(n)
	case *syntax.Redirect:
		return cmp.Or(
			unless(isSupportedRedirect(n), "files, which < and > would need (for input, use a pipe or <<EOF)"),
			unless(n.Op != syntax.WordHdoc || !valueHasTilde(n.Word), tildes),
			unless(n.Hdoc == nil || !hasPart(n.Hdoc, isSingleQuoted), quotedDefaults))
	case *syntax.ParamExp:
		plain := !n.Excl && !n.Length && !n.Width && n.Index == nil && n.Slice == nil && n.Repl == nil && n.Names == 0
		return cmp.Or(
			unless(plain && n.Param != nil && (n.Exp == nil || n.Exp.Op == syntax.DefaultUnsetOrNull),
				"expansions other than ${NAME} and ${NAME:-default}"),
			unless(n.Exp == nil || !valueHasTilde(n.Exp.Word), tildes),
			unless(!hasPart(n, hasBackslash), "backslashes in the default of ${NAME:-default} (use a variable)"))
	case *syntax.BinaryArithm:
		operators := []syntax.BinAritOperator{syntax.Add, syntax.Sub, syntax.Mul, syntax.Quo, syntax.Rem}
		return unless(slices.Contains(operators, n.Op), "operator "+n.Op.String())
	case *syntax.UnaryArithm:
		return unless(n.Op == syntax.Minus, "operator "+n.Op.String())
	case *syntax.FuncDecl:
		return "functions"
	case *syntax.TestClause:
		return "[[ … ]], only [ … ]"
	case *syntax.CaseClause:
		return "case"
	case *syntax.TimeClause:
		return "time"
	case *syntax.ArithmCmd, *syntax.CStyleLoop, *syntax.LetClause:
		return "(( … )) or let, only $(( … ))"
	case *syntax.ProcSubst:
		return "process substitution"
	default:
		return "such syntax"
	}
}

func unsupportedArguments(words []*syntax.Word) string {
	return cmp.Or(
		unless(!slices.ContainsFunc(words, argumentHasTilde), tildes),
		unless(!slices.ContainsFunc(words, hasBraceList), braceLists))
}

func unsupportedDeclaration(d *syntax.DeclClause) string {
	plain := len(d.Args) > 0 && !slices.ContainsFunc(d.Args, func(a *syntax.Assign) bool { return a.Name == nil })
	isExport := d.Variant.Value == "export" && len(d.Assigns) == 0
	// Unlike in other assignments, bash expands braces in those of export.
	hasBraces := func(a *syntax.Assign) bool { return braceList.MatchString(unquotedText(a.Value)) }
	return cmp.Or(
		unless(isExport && plain, "declarations other than export NAME=value"),
		unless(!slices.ContainsFunc(d.Args, hasBraces), braceLists))
}

// hasPart reports whether a node within root matches. It skips $(…), where quoting starts afresh.
func hasPart(root syntax.Node, matches func(syntax.Node) bool) (found bool) {
	syntax.Walk(root, func(node syntax.Node) bool {
		_, isSubstitution := node.(*syntax.CmdSubst)
		found = found || matches(node)
		return !isSubstitution
	})
	return found
}

func isSingleQuoted(node syntax.Node) bool {
	_, ok := node.(*syntax.SglQuoted)
	return ok
}

func hasBackslash(node syntax.Node) bool {
	literal, ok := node.(*syntax.Lit)
	return ok && strings.Contains(literal.Value, `\`)
}

var (
	// Bash expands ~ at the start of a word and, in anything that looks like an assignment, after the = and each colon.
	argumentTilde = regexp.MustCompile(`^([A-Za-z_]\w*(\[.*\])?\+?=(.*:)?)?~`)
	valueTilde    = regexp.MustCompile(`(^|:)~`)

	braceList        = regexp.MustCompile(`\{.*(,|\.\.).*\}`)
	escapedCharacter = regexp.MustCompile(`\\.`)
)

func argumentHasTilde(word *syntax.Word) bool { return argumentTilde.MatchString(unquotedText(word)) }

func valueHasTilde(word *syntax.Word) bool { return valueTilde.MatchString(unquotedText(word)) }

// hasBraceList reports whether bash might expand braces in word, other than a simple sequence of numbers.
func hasBraceList(word *syntax.Word) bool {
	return braceList.MatchString(unquotedText(word)) && !sequence.MatchString(word.Lit())
}

// unquotedText returns a word, which may be nil, with a $ in place of each quotation, escape, and expansion.
func unquotedText(word *syntax.Word) string {
	if word == nil {
		return ""
	}

	var text strings.Builder
	for _, part := range word.Parts {
		if literal, ok := part.(*syntax.Lit); ok {
			text.WriteString(escapedCharacter.ReplaceAllLiteralString(literal.Value, "$"))
		} else {
			text.WriteByte('$')
		}
	}
	return text.String()
}

func isSupportedRedirect(r *syntax.Redirect) bool {
	descriptor := ""
	target := r.Word.Lit()
	if r.N != nil {
		descriptor = r.N.Value
	}
	isOutput := descriptor == "" || descriptor == "1" || descriptor == "2"
	switch r.Op {
	case syntax.Hdoc, syntax.DashHdoc, syntax.WordHdoc:
		return descriptor == ""
	case syntax.RdrIn:
		return descriptor == "" && target == "/dev/null"
	case syntax.RdrOut, syntax.AppOut, syntax.RdrAll:
		return isOutput && target == "/dev/null"
	case syntax.DplOut:
		return isOutput && (target == "1" || target == "2")
	default:
		return false
	}
}
