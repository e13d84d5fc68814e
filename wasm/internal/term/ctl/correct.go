package ctl

import (
	"cmp"
	"errors"
	"regexp"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/wasm/internal/term/shell"
)

// correction replaces the words of a command that match pattern. replacement is as in [regexp.Regexp.Expand].
type correction struct{ pattern, replacement, note string }

const (
	formatsNote  = "set the output format with -w: simple, json, fields, or table"
	version2Note = "version 3 uses different commands and flags:"
)

// corrections lists the mistakes that come from tutorials, from kubectl and from version 2. The first match is used.
var corrections = []correction{
	{`(?:--output|--format|-o)[= ]?(simple|fields|table)`, "-w $1", formatsNote},
	{`--json|(?:--output|--format|-o|--write-out|-w)[= ]?[\w-]+`, "-w json", formatsNote},
	{`(get(?: .*)? --prefix.*) (?:--?recursive|--recurse|-[rR])(?:=\w+)?`, "$1", "--prefix already does that"},
	{`--?recursive|--recurse|-[rR]`, "--prefix", "version 3 uses --prefix instead"},
	{`get (?:--all|-A)`, `get "" --prefix`, "for all keys, use an empty prefix"},
	{`grant --ttl[= ](\d+)s?`, "grant $1", "the TTL is an argument"},
	{`--ttl[= ](\d+)s?`, "--lease=$(etcdctl lease grant $1 | awk '{print $$2}')", "version 3 uses leases instead"},
	{`--revision|--index`, "--rev", ""},
	{`--values?(?:-only)?`, "--print-value-only", ""},
	{`--peers|-C`, "--endpoints", version2Note},
	{`--(ca)-file|--cert-file`, "--${1}cert", version2Note},
	{`--key-file`, "--key", version2Note},
	{`--username|-u`, "--user", version2Note},
	{`--(?:total-|request-)?timeout`, "--command-timeout", ""},
	{`(--\w+-timeout[= ]\d+)`, "${1}s", "a duration needs a unit"},
	{`--sort[= ]((?i)key|value|version|create|modify)`, "--sort-by=$1", ""},
	{`--(?:forever|quorum|sort)(?:=true)?`, "", "version 3 does that without a flag"},
	{`etcdctl (?:--version|-v)`, "etcdctl version", "version is a command, not a flag"},
	{`put (\S+) (-[^- ]\S*)(.*)`, "put $1$3 -- $2", "put -- before a value that begins with a dash"},
	{`set|update`, "put", version2Note},
	{`rm|delete`, "del", version2Note},
	{`ls|list`, "get --prefix --keys-only", version2Note},
}

// maxCorrections bounds the mistakes that are corrected in one command.
const maxCorrections = 8

// suggestCorrection returns a note with a command that etcdctl accepts, in place of the one that has failed with f. If
// it knows none, it returns no note.
func (c *call) suggestCorrection(f *exitError) shell.Note {
	// The spaces within arguments are hidden, so that no pattern takes a part of a key for a word of the command.
	const hiddenSpace = "\x00" // ShellQuote escapes a real one
	command := "etcdctl"
	for _, arg := range c.Args {
		command += " " + strings.ReplaceAll(syntax.ShellQuote(arg), " ", hiddenSpace)
	}

	note := ""
	for range maxCorrections {
		corrected, reason, ok := f.correct(command)
		if !ok {
			break
		}
		command = corrected
		note = cmp.Or(note, reason)

		words := lists.Map(strings.Fields(command)[1:], func(word string) string { return strings.Trim(word, "'") })
		line, err := parseCommandLine(root, words)
		if f, ok = errors.AsType[*exitError](err); ok {
			continue
		}

		// Unlike ls, get lists all keys only if it's given an empty prefix.
		if line.isSet("prefix") && line.command.name == "get" && len(line.args) == 0 {
			command += ` ""`
		}
		return c.offerLine(cmp.Or(note, "did you mean this?"), strings.ReplaceAll(command, hiddenSpace, " "))
	}
	return shell.Note{}
}

// correct replaces the word of command that was refused. It returns false if it knows no replacement.
func (f *exitError) correct(command string) (corrected, note string, ok bool) {
	text := " " + command + " "
	for _, fix := range corrections {
		pattern := regexp.MustCompile(" (?:" + fix.pattern + ")(?P<end>[ =])")
		if match := pattern.FindString(text); f.refused != "" && strings.Contains(match, f.refused) {
			replacement := pattern.ReplaceAllString(match, strings.TrimRight(" "+fix.replacement, " ")+"${end}")
			return strings.TrimSpace(strings.Replace(text, match, replacement, 1)), fix.note, true
		}
	}
	return strings.Replace(command, " "+f.refused, " "+f.nearest, 1), "", f.nearest != ""
}

// decimalLeaseID matches a command substitution that takes the ID of a new lease from JSON.
var decimalLeaseID = regexp.MustCompile(`\$\([^()]*lease grant[^()]*\.ID['"]?\)`)

const hexadecimalNote = "JSON has lease IDs in decimal, but commands need them in hexadecimal"

// beforeArguments matches a line up to where the arguments of a call can begin.
var beforeArguments = regexp.MustCompile(`(^|[;|&(\n]|etcdctl)\s*$`)

// offerLine returns a note that suggests the user's command line, with command in place of this call. If the line
// spells the call differently, for example with variables, or has the same text twice, it suggests only command.
func (c *call) offerLine(text, command string) shell.Note {
	arguments := syntax.ShellJoin(c.Args)
	before, after, found := strings.Cut(c.Line(), arguments)
	if !found || !beforeArguments.MatchString(before) || strings.Contains(after, arguments) {
		return shell.Note{Text: text, Suggestion: command}
	}

	line := before + strings.TrimPrefix(command, "etcdctl ") + after
	if decimalLeaseID.MatchString(line) && !strings.Contains(line, "printf") {
		return shell.Note{
			Text: text + ". " + hexadecimalNote, Suggestion: decimalLeaseID.ReplaceAllString(line, "$$(printf %x $0)"),
		}
	}
	return shell.Note{Text: text, Suggestion: line}
}

// suggestHexadecimal returns the note for a failed command that names the newest lease in decimal, or else no note.
func (c *call) suggestHexadecimal() shell.Note {
	id := c.client.lastLease.Load()
	before, after, found := strings.Cut(syntax.ShellJoin(c.Args), strconv.FormatInt(id, 10))
	if id == 0 || !found {
		return shell.Note{}
	}
	return shell.Note{Text: hexadecimalNote, Suggestion: "etcdctl " + before + strconv.FormatInt(id, 16) + after}
}
