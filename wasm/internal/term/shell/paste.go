package shell

import (
	"regexp"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	words "github.com/castaway-kv/castaway/internal/syntax"
)

// inputLine is a line of the terminal's input.
type inputLine struct {
	// text is what a program or a here-document reads, and command what the shell reads: the same without a prompt.
	text, command string
	prompted      bool
	// pasted is set if the line came with others, and paste identifies the call of Input.
	pasted bool
	paste  int
	// output is set if the line seems to be the output of a command in a transcript.
	output bool
	// eof stands for Ctrl-D.
	eof bool
}

// isForShell reports whether the line has a shell's prompt, or calls etcdctl.
func (l inputLine) isForShell() bool { return l.prompted || isEtcdctl(l.command) }

// shellPrompt matches prompts such as `$ `, `% `, `me@host:~$ `, `[root@host ~]# `, `bash-5.1# ` and `/ # `.
var shellPrompt = regexp.MustCompile(`^\s*(?:` +
	`(?:\[[^\]]*@[^\]]*\] ?|[\w.-]+@[\w.-]+(?::\S*| \S+)? ?|(?:ba)?sh-[\d.]+|[/~]\S* )[$#%](?:\s+|$)|` +
	`(?:\$|%|❯|➜(?: +~)?|PS [A-Z]:\\[^>]*>)(?:\s+|$))`)

// tightPrompt matches a prompt that is recognized only in front of etcdctl, because it also has another meaning.
var tightPrompt = regexp.MustCompile(`^\s*(?:\$|> *|# *)`)

var assignment = regexp.MustCompile(`^[A-Za-z_]\w*\+?=`)

// splitPaste splits input into lines, and decides which of them are commands.
func splitPaste(text string, subcommands []string) []inputLine {
	// Text from web pages can have no-break spaces (U+00A0).
	texts := strings.Split(strings.NewReplacer("\r\n", "\n", "\u00a0", " ").Replace(text), "\n")
	if len(texts) > 1 {
		dedent(texts)
	}

	lines := make([]inputLine, len(texts))
	for i, text := range texts {
		if trimmed := strings.TrimRight(text, " \t"); len(texts) > 1 && strings.HasSuffix(trimmed, ` \`) {
			text = trimmed // web pages often have invisible blanks after the backslash
		}
		prompt := shellPrompt.FindString(text)
		// A $ without a blank, or a >, only counts as a prompt in front of etcdctl.
		if tight := tightPrompt.FindString(text); prompt == "" && !isComment(text) && isEtcdctl(text[len(tight):]) {
			prompt = tight
		}
		lines[i] = inputLine{
			text: text, command: strings.TrimLeft(text[len(prompt):], " \t"),
			prompted: prompt != "", pasted: len(texts) > 1,
		}
	}

	recognizeRootPrompts(lines, subcommands)
	markOutput(lines, subcommands)
	markTxnInput(lines, subcommands)
	return lines
}

// dedent removes the indentation that all lines share. The selection may have begun after that of the first line.
func dedent(lines []string) {
	// shared is -1 until a line counts. Blank lines don't, nor does a first line without indentation.
	shared := -1
	for i, line := range lines {
		indent := indentation(line)
		counts := indent < len(line) && (i > 0 || indent > 0)
		if counts && (shared < 0 || indent < shared) {
			shared = indent
		}
	}

	// The lines of a quoted text are its value, however they are indented.
	opensQuote := strings.Count(lines[0], "'")%2 == 1 || strings.Count(lines[0], `"`)%2 == 1
	if opensQuote && indentation(lines[0]) == 0 {
		return
	}
	for i, line := range lines {
		lines[i] = line[min(indentation(line), max(shared, 0)):]
	}
}

func indentation(line string) int { return len(line) - len(strings.TrimLeft(line, " \t")) }

// recognizeRootPrompts treats # in front of etcdctl as root's prompt, if the command's output follows and the paste has
// no other commands. Otherwise such a line is a comment.
func recognizeRootPrompts(lines []inputLine, subcommands []string) {
	var hasOutput, inTxn bool
	for _, line := range lines {
		switch {
		case line.command == "":
		case isComment(line.command):
			if command := strings.TrimLeft(line.command, "# "); isEtcdctl(command) {
				inTxn = subcommandOf(command, subcommands) == "txn"
			}
		// The paste has another command, so its # lines are comments. After txn, requests are only input.
		case line.isForShell() || looksLikeShell(line.command),
			!inTxn && looksLikeSubcommand(line.command, subcommands):
			return
		default:
			hasOutput = hasOutput || !slices.Contains(subcommands, firstWord(line.command))
		}
	}

	for i, line := range lines {
		if !hasOutput || !isComment(line.text) {
			continue
		}

		command := line.text[len(tightPrompt.FindString(line.text)):]
		hasRun := isEtcdctl(command) && isFollowedByOutput(subcommandOf(command, subcommands), lines[i:])
		if hasRun || strings.HasPrefix(command, "export ") {
			lines[i].command = command
			lines[i].prompted = true
		}
	}
}

// deleteOutput matches the first line that del prints.
var deleteOutput = regexp.MustCompile(`^(\d+$|[{"]|Error)`)

// isFollowedByOutput reports whether the command that begins lines seems to have printed the text after it.
func isFollowedByOutput(subcommand string, lines []inputLine) bool {
	for i := 1; i < len(lines); i++ {
		if next := strings.TrimSpace(lines[i].command); next != "" && !endsInBackslash(lines[i-1].text) {
			// A del is destructive, so it only counts if the text really looks like its output.
			return !isComment(next) && (subcommand != "del" || deleteOutput.MatchString(next))
		}
	}
	return false
}

// subcommandOf returns the first word of command that is one of subcommands, or "".
func subcommandOf(command string, subcommands []string) string {
	isSeparator := func(r rune) bool { return strings.ContainsRune(" \t\"'<>()", r) }
	for word := range strings.FieldsFuncSeq(command, isSeparator) {
		if slices.Contains(subcommands, word) {
			return word
		}
	}
	return ""
}

var (
	// txnStart matches a line that can begin the input of txn, or a transcript of it.
	txnStart = regexp.MustCompile(`^(compares:|(ver|version|c|create|m|mod|val|value|lease)\(.*\) *[=!<>])`)
	// otherTxnInput matches a call of txn that does not read the terminal.
	otherTxnInput = regexp.MustCompile(`<<|\|.*\btxn\b|--(compare|then|else|action)\b`)
	hereDocument  = regexp.MustCompile(`(?:^|[^<])<<-? *['"\\]?(\w+)`)
	listSeparator = regexp.MustCompile(`;|&&|\|\|`)
)

// markTxnInput marks the lines of a transaction as output, up to the next prompt or call of etcdctl. txn reads them all
// the same. But if it is refused or misspelled, the shell must not run the requests of both branches.
func markTxnInput(lines []inputLine, subcommands []string) {
	inTxn := false
	for i := 0; i < len(lines); i++ {
		line := &lines[i]
		beginsTxn := line.pasted && txnStart.MatchString(line.command)
		inTxn = (inTxn || beginsTxn) && !line.isForShell()
		if inTxn && !isComment(line.command) {
			isRequest := slices.Contains(subcommands, firstWord(line.command))
			line.output = line.output || isRequest || !looksLikeShell(line.command)
		}

		// Join the lines of a command that is continued with backslashes.
		parts := []string{line.command}
		for ; i+1 < len(lines) && endsInBackslash(lines[i].text); i++ {
			parts = append(parts, lines[i+1].text)
		}
		command := strings.Join(parts, " ")
		if line.output || (isComment(command) && !isEtcdctl(strings.TrimLeft(command, "# "))) {
			continue
		}

		inTxn = inTxn || slices.ContainsFunc(listSeparator.Split(command, -1), func(part string) bool {
			return subcommandOf(part, subcommands) == "txn" && !otherTxnInput.MatchString(part)
		})
		// The body of a here-document is not for the shell, so skip to its delimiter.
		if m := hereDocument.FindStringSubmatch(command); m != nil && !isComment(command) {
			for i+1 < len(lines) && strings.TrimLeft(lines[i].text, "> \t") != m[1] {
				i++
			}
		}
	}
}

// stateCommands change the shell for the commands after them.
var stateCommands = strings.Fields("source . eval declare readonly read unset alias unalias break continue exit")

// isIndependent reports whether the rest of a paste means the same without the command in text, which was refused. That
// is so for complete simple commands and pipes that set no variable.
func isIndependent(text string) bool {
	file, err := parseBash(text)
	if err != nil {
		// Try again with a plain word for each placeholder, such as <lease-id>.
		file, err = parseBash(placeholder.ReplaceAllString(text, "${1}x"))
	}
	if err != nil {
		return false
	}

	independent := true
	syntax.Walk(file, func(node syntax.Node) bool {
		switch n := node.(type) {
		case *syntax.CallExpr:
			// A call without arguments is an assignment.
			independent = independent && len(n.Args) > 0 && !slices.Contains(stateCommands, n.Args[0].Lit())
		case *syntax.BinaryCmd:
			independent = independent && n.Op == syntax.Pipe
		case *syntax.ParamExp:
			// An expansion with an operator, such as ${a:=1}, can assign.
			independent = independent && n.Exp == nil
		case syntax.Command, *syntax.ArithmExp:
			independent = false
		}
		return independent
	})
	return independent
}

// markOutput finds the lines of a transcript that are output. After a prompt, those are the lines without one. After
// etcdctl without a prompt, they are the lines that don't look like commands.
func markOutput(lines []inputLine, subcommands []string) {
	var afterPrompt, afterEtcdctl bool
	for i := range lines {
		line := &lines[i]
		switch {
		case line.prompted:
			afterPrompt = true
		case isEtcdctl(line.command):
			afterEtcdctl = true
		case isComment(line.command):
		case afterPrompt:
			line.output = true
		case afterEtcdctl:
			line.output = !looksLikeShell(line.command) && !looksLikeSubcommand(line.command, subcommands)
		}
	}
}

func isComment(line string) bool { return strings.HasPrefix(strings.TrimLeft(line, " \t"), "#") }

func firstWord(line string) string {
	if end := strings.IndexAny(line, " \t"); end >= 0 {
		return line[:end]
	}
	return line
}

// isEtcdctlPath reports whether name is etcdctl, perhaps in a directory.
func isEtcdctlPath(name string) bool {
	return strings.TrimSuffix(name[strings.LastIndexAny(name, `/\`)+1:], ".exe") == "etcdctl"
}

// isEtcdctl reports whether line calls etcdctl, perhaps after assignments or sudo.
func isEtcdctl(line string) bool {
	for word := range strings.FieldsSeq(line) {
		if word != "sudo" && !assignment.MatchString(word) {
			return isEtcdctlPath(word) && !strings.Contains(line, "etcdctl version:") // the latter is output
		}
	}
	return false
}

// looksLikeShell reports whether a line without a prompt is more likely a command than output.
func looksLikeShell(line string) bool {
	name := firstWord(line)
	// wait and jobs are the only lone words that count as commands. Others are more likely keys or values.
	if assignment.MatchString(name) || name == "wait" || name == "jobs" {
		return true
	}
	hasArguments := name != strings.TrimSpace(line)
	if !hasArguments || strings.HasPrefix(line, "etcdctl version:") {
		return false
	}

	isProgram := builtins[name] != nil || slices.Contains(otherPrograms, name) || slices.Contains(stateCommands, name)
	// A line that begins with { is more likely JSON.
	isSyntax := name == "export" || (syntax.IsKeyword(name) && name != "{") || strings.HasPrefix(name, "$")
	return isProgram || isSyntax || strings.Contains(line, "etcdctl ") || words.Nearest(name, []string{"etcdctl"}) != ""
}

// subcommandOutput matches output that begins with the name of a command: a report on a lease or a watch, or a line of
// the help text.
var subcommandOutput = regexp.MustCompile(`^(lease [0-9a-f]{8,} |watch was canceled|[\w-]+\s\s|[\w-]+\t|\S*\s*$)`)

// looksLikeSubcommand reports whether line is a command of etcdctl without the name etcdctl.
func looksLikeSubcommand(line string, subcommands []string) bool {
	return slices.Contains(subcommands, firstWord(line)) && !subcommandOutput.MatchString(line)
}

// otherPrograms are common in tutorials. A line that begins with one gets an explanation instead of being skipped.
var otherPrograms = []string{
	"etcd", "etcdutl", "curl", "wget", "docker", "kubectl", "systemctl", "goreman", "apt", "apt-get", "yum", "brew",
	"tar", "cd", "ls", "mkdir", "rm", "mv", "cp",
}
