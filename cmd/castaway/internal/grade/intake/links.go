package intake

import (
	"slices"
	"strings"
)

// Link is a link to homework. If it reaches the end of a line, mail might have broken it there, so it has one
// reading for each place where it could end. The longest comes first.
type Link []Address

// Address is the part of a link after the "#". It can be followed by punctuation or markup.
type Address string

var (
	// homeworkPattern matches the addresses that have something to do with homework.
	homeworkPattern = LazyRegexp(
		`^s(=|%3[dD])[0-9]|(^|[&/])(homework|moves|winners|safe|only|` + anyRuleName + `)=`)
	blankTaskPattern = LazyRegexp(`(homework=[a-z]?[0-9]+|&only=[a-z,%2C-]+)([^&[:alnum:]][^&]*)?$`)
)

// Param returns the value of a parameter, which is still percent-encoded, or "" if there is none.
func (a Address) Param(name string) string {
	for field := range strings.SplitSeq(string(a), "&") {
		key, value, _ := strings.Cut(field, "=")
		if key == name || strings.HasSuffix(key, "/"+name) {
			return value
		}
	}
	return ""
}

// Has reports whether a parameter has a value.
func (a Address) Has(name string) bool { return a.Param(name) != "" }

// IsBlankTask reports whether a is the link that the teacher sent, without any answer.
func (a Address) IsBlankTask() bool { return blankTaskPattern().MatchString(string(a)) }

func (l Link) isAnswer() bool { return !slices.ContainsFunc(l, Address.IsBlankTask) }

// findLinks returns the homework links in text, which can be plain text, Markdown, or HTML.
func findLinks(text string) (links []Link) {
	words := splitWords(text)
	for len(words) > 0 {
		n := countPieces(words)
		links = append(links, joinPieces(words[:n])...)
		words = words[n:]
	}
	return links
}

var (
	// pageLinkPattern matches a link to more than a site's home page. Shortened links often lack the scheme.
	pageLinkPattern = LazyRegexp(`://[^/"<>]+/[\w?#]|\w\.(com|co|gd|gl|ly)/\w`)
	// markupLinkPattern matches the addresses in HTML that a reader can't follow.
	markupLinkPattern = LazyRegexp(`(?i)^(xmlns\b|src=)|www\.w3\.org/`)
)

// HasOtherLink reports whether d has a link that isn't among its Links, such as a shortened one.
func (d Document) HasOtherLink() bool {
	isLink := func(w word) bool {
		return pageLinkPattern().MatchString(w.text) && !markupLinkPattern().MatchString(w.text)
	}
	for words := splitWords(d.source); len(words) > 0; {
		n := countPieces(words)
		if slices.ContainsFunc(words[:n], isLink) && len(joinPieces(words[:n])) == 0 {
			return true
		}
		words = words[n:]
	}
	return false
}

// word is a run of characters that could be all or part of a link.
type word struct {
	text string
	// isBeforeBreak is set if this word ends a line and the next word starts the following one.
	isBeforeBreak bool
}

// softBreaks removes what quoted-printable adds to a link, for mail that was saved without its headers.
var softBreaks = strings.NewReplacer("=\n", "", "=3D", "=")

func splitWords(text string) (words []word) {
	if strings.Contains(text, "=3D") {
		text = softBreaks.Replace(text)
	}
	text = invisibleBreaks.Replace(text)

	hasPrevious := false
	for line := range strings.Lines(text) {
		fields := strings.Fields(strings.TrimLeft(line, "> \t")) // a reply quotes lines with ">"
		if hasPrevious && len(fields) > 0 {
			words[len(words)-1].isBeforeBreak = true
		}
		for _, field := range fields {
			words = append(words, word{text: field})
		}
		hasPrevious = len(fields) > 0
	}
	return words
}

// invisibleBreaks removes the hints with which mail and chat programs let a long link wrap.
var invisibleBreaks = strings.NewReplacer("<wbr>", "", "\u200b", "", "\u00ad", "")

// countPieces returns how many of the first words could be the pieces of one link that was broken across lines.
func countPieces(words []word) int {
	// A piece that fills a line is longer than this, whereas most ordinary words are shorter.
	const minPieceLength = 20
	hasFragment := false
	for i, w := range words {
		hasFragment = hasFragment || strings.Contains(w.text, "#")
		isLongEnough := len(w.text) >= minPieceLength || strings.Contains(w.text, "://")
		if !w.isBeforeBreak || !isLongEnough {
			return i + 1
		}

		next := words[i+1].text
		if strings.Contains(next, "://") || (hasFragment && strings.Contains(next, "#")) {
			return i + 1
		}
	}
	return len(words)
}

// joinPieces returns the links in pieces. There can be several, as in Markdown's [link](link).
func joinPieces(pieces []word) (links []Link) {
	// The last pieces might be something else, such as a line of dashes and a signature.
	const maxUnrelated = 3
	for n := len(pieces); n > 0; n-- {
		if n > 1 && n < len(pieces)-maxUnrelated {
			continue
		}

		var joined strings.Builder
		for _, piece := range pieces[:n] {
			joined.WriteString(piece.text)
		}
		for i, a := range addressesIn(joined.String()) {
			if i == len(links) {
				links = append(links, nil)
			}
			links[i] = append(links[i], a)
		}
	}
	return links
}

func addressesIn(text string) (addresses []Address) {
	if !strings.ContainsAny(text, "=%") {
		return nil
	}

	// On a lesson's own page, the lesson's name comes before the "#".
	text = strings.ReplaceAll(unwrap(text), ".html#&", "&")
	for _, fragment := range strings.FieldsFunc(text, func(r rune) bool { return r == '#' || r == '"' }) {
		if homeworkPattern().MatchString(fragment) {
			addresses = append(addresses, Address(fragment))
		}
	}
	return addresses
}
