package syntax

import (
	"strings"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/internal/text/escape"
)

// ShellQuote returns text as a single word of a POSIX shell.
func ShellQuote(text string) string {
	const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+=/.,:@%"
	if text != "" && strings.Trim(text, plain) == "" {
		return text
	}
	if escape.Terminal(text) != text {
		return quoteWithEscapes(text)
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// quoteWithEscapes returns text in $'…', so that a command with control characters can be both printed and pasted. It
// uses octal because shells disagree on where a hexadecimal escape ends.
func quoteWithEscapes(text string) string {
	var quoted strings.Builder
	for char := range strings.SplitSeq(text, "") {
		if char != `'` && char != `\` && escape.Line(char) == char {
			quoted.WriteString(char)
			continue
		}
		for _, b := range []byte(char) {
			quoted.Write([]byte{'\\', '0' + b>>6, '0' + b>>3&7, '0' + b&7})
		}
	}
	return "$'" + quoted.String() + "'"
}

// ShellJoin returns a command line that a POSIX shell splits into args.
func ShellJoin(args []string) string { return strings.Join(lists.Map(args, ShellQuote), " ") }
