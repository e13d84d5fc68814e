package intake

import (
	"encoding/base64"
	"encoding/hex"
	"html"
	"strings"
)

// maxWrappers limits the layers around a link. Each mail filter and each HTML escape adds one.
const maxWrappers = 5

// unwrap undoes what HTML and mail filters do to the links in word. The wrapper's own address and parameters remain,
// since they don't look like ours. Nothing is ever fetched.
func unwrap(word string) string {
	for range maxWrappers {
		before := word
		word = html.UnescapeString(word)
		word = redirectPattern().ReplaceAllStringFunc(word, decodePercents)
		word = proofpointV2().ReplaceAllStringFunc(word, decodeProofpointV2)
		word = proofpointV3().ReplaceAllStringFunc(word, decodeProofpointV3)
		if word == before {
			break
		}
	}
	return word
}

// redirectPattern matches the rest of a parameter from the point where it turns out to be a percent-encoded link.
// Outlook's Safe Links, Google, and most other filters pass the link this way.
var redirectPattern = LazyRegexp(`(?i)(https?%(25)*3A|%(25)*23|%(25)*26(homework|winners)%)[^&#"<>]*`)

var percentPattern = LazyRegexp(`%[[:xdigit:]]{2}`)

// decodePercents is like url.PathUnescape, but tolerates a link that was cut off in the middle of an escape.
func decodePercents(text string) string {
	return percentPattern().ReplaceAllStringFunc(text, func(escape string) string {
		decoded, _ := hex.DecodeString(escape[1:]) // the pattern matches only valid digits
		return string(decoded)
	})
}

var (
	proofpointV2 = LazyRegexp(`/v2/url\?u=[\w.*+-]+`)
	proofpointV3 = LazyRegexp(`/v3/__([^\s<>"]+?)__;([\w-]*)=*!`)
	// v3Placeholder stands for one character, or for as many as its last character encodes.
	v3Placeholder = LazyRegexp(`\*(\*[\w-])?`)
)

// decodeProofpointV2 decodes percent-encoding in which "-" replaces "%" and "_" replaces "/".
func decodeProofpointV2(wrapped string) string {
	_, encoded, _ := strings.Cut(wrapped, "=")
	return "/" + decodePercents(strings.NewReplacer("-", "%", "_", "/").Replace(encoded))
}

// decodeProofpointV3 restores the characters, such as "#", that were moved from the link to a base64 list after it.
func decodeProofpointV3(wrapped string) string {
	const runLengths = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_" // A is 2
	m := proofpointV3().FindStringSubmatch(wrapped)
	moved, _ := base64.RawURLEncoding.DecodeString(m[2]) // a damaged list leaves a damaged link

	restored := v3Placeholder().ReplaceAllStringFunc(m[1], func(placeholder string) string {
		n := 1
		if len(placeholder) > 1 {
			n = 2 + strings.IndexByte(runLengths, placeholder[2])
		}
		n = min(n, len(moved))
		characters := string(moved[:n])
		moved = moved[n:]
		return characters
	})
	return "/" + restored + "&" // the filter's signature follows, and mustn't become part of our last parameter
}
