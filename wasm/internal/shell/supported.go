package shell

import (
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

// unsupported describes node if it can't be run, and returns "" otherwise.
func unsupported(node syntax.Node) string {
	unless := func(supported bool, what string) string {
		if supported {
			return ""
		}
		return what
	}
	switch n := node.(type) {
	case *syntax.File, *syntax.Stmt, *syntax.BinaryCmd, *syntax.Block, *syntax.Subshell, *syntax.IfClause,
		*syntax.WhileClause, *syntax.Word, *syntax.Lit, *syntax.SglQuoted, *syntax.DblQuoted,
		*syntax.ArithmExp, *syntax.ParenArithm:
		return ""
	case *syntax.CmdSubst:
		return unless(!n.TempFile && !n.ReplyVar, "${ command; } (use $(command))")
	case *syntax.CallExpr:
		if slices.ContainsFunc(n.Args, startsWithHome) {
			return "home directory, which bash would put in place of ~ (put it in quotes)"
		}
		return unless(!slices.ContainsFunc(n.Args, hasBraceList), braceLists)
	case *syntax.WordIter:
		return unless(!slices.ContainsFunc(n.Items, hasBraceList), braceLists)
	case *syntax.ForClause:
		return unless(!n.Select, "select")
	case *syntax.Assign:
		// An empty IFS, as in IFS= read, is accepted.
		if n.Name != nil && n.Name.Value == "IFS" && n.Value != nil {
			return "IFS (use cut -d)"
		}
		return unless(n.Index == nil && n.Array == nil, "arrays")
	case *syntax.DeclClause:
		plain := !slices.ContainsFunc(n.Args, func(a *syntax.Assign) bool { return a.Name == nil })
		return unless(n.Variant.Value == "export" && plain && len(n.Assigns) == 0,
			"declarations other than export NAME=value")
	case *syntax.Redirect:
		return unless(isSupportedRedirect(n), "files, which < and > would need (for input, use a pipe or <<EOF)")
	case *syntax.ParamExp:
		plain := !n.Excl && !n.Length && !n.Width && n.Index == nil && n.Slice == nil && n.Repl == nil && n.Names == 0
		return unless(plain && n.Param != nil && (n.Exp == nil || n.Exp.Op == syntax.DefaultUnsetOrNull),
			"expansions other than ${NAME} and ${NAME:-default}")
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

func startsWithHome(word *syntax.Word) bool {
	first, ok := word.Parts[0].(*syntax.Lit)
	return ok && (word.Lit() == "~" || strings.HasPrefix(first.Value, "~/"))
}

const braceLists = "lists in braces, which bash would turn into several words (put JSON in single quotes)"

var braceList = regexp.MustCompile(`\{.*(,|\.\.).*\}`)

// hasBraceList reports whether bash might expand braces in word, other than a simple sequence of numbers.
func hasBraceList(word *syntax.Word) bool {
	var unquotedText strings.Builder
	for _, part := range word.Parts {
		if literal, ok := part.(*syntax.Lit); ok {
			unquotedText.WriteString(escapedCharacter.ReplaceAllString(literal.Value, ""))
		}
	}
	return braceList.MatchString(unquotedText.String()) && !sequence.MatchString(word.Lit())
}

var escapedCharacter = regexp.MustCompile(`\\.`)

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
