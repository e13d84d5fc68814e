// Package format prints responses and key-value pairs for the reasons in verdicts, so that all checkers describe
// them alike.
package format

import (
	"fmt"
	"strings"

	"github.com/castaway-kv/castaway/kv"
)

// MaxBytes limits the length of a single request, response or value in a verdict's message.
const MaxBytes = 100

// Shorten truncates s to MaxBytes plus an ellipsis, so that long keys and values do not flood a message.
func Shorten(s string) string {
	if len(s) <= MaxBytes {
		return s
	}
	return strings.ToValidUTF8(s[:MaxBytes], "") + "…"
}

// Client returns name(client), or the client's number if name is nil.
func Client(client int, name func(int) string) string {
	if name == nil {
		return fmt.Sprint(client)
	}
	return name(client)
}

// Operation returns the phrase by which a reason refers to the operation with the given index in a history.
func Operation(index int, client, description string) string {
	return fmt.Sprintf("operation %d (client %s: %s)", index, client, description)
}

// Response formats a response, with its revision if it has one.
func Response(resp kv.Response) string {
	if resp.At() == 0 {
		return Shorten(resp.String())
	}
	return fmt.Sprintf("%s at revision %d", Shorten(resp.String()), resp.At())
}

// KeyValue formats a pair with its revisions and version.
func KeyValue(p kv.KeyValue) string {
	return fmt.Sprintf("%s (created at %d, modified at %d, version %d)",
		Shorten(p.String()), p.CreateRevision, p.ModRevision, p.Version)
}
