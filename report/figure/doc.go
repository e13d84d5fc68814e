// Package figure defines the data of the figures that show the store. The components in web/src/shared/figure draw
// them, and know nothing about where a run came from: a test, the Terminal or the simulator.
//
// This package is not a supported API, and may change in any release.
//
//   - [History] shows the revisions between the clients' requests.
//   - [Store] shows the keys between two clients of a lock.
//   - [Lanes] shows leases, keys and clients over time.
//   - [Revisions] shows each key's values by revision.
//
// The figures share their signs. A revision is a solid pill, and a value never is. Violet marks a stale revision or a
// failed compare, which is not an error. Red marks only what violates a rule. A cross is a deletion.
//
// Every list is optional in JSON, so a nil slice needs no care.
package figure

// Tone says how a part of a figure is emphasized. The zero value is plain.
type Tone string

// The tones.
const (
	// Good marks what is confirmed, such as a transaction that succeeded.
	Good Tone = "good"
	// Stale marks a failed compare, or a revision that is out of date.
	Stale Tone = "stale"
	// Bad marks what violates a rule.
	Bad Tone = "bad"
	// Unknown marks a request whose outcome the client does not know.
	Unknown Tone = "unknown"
	// Muted marks what matters less, such as a read.
	Muted Tone = "muted"
)

// Value is a revision, or any other value.
type Value struct {
	Text       string `json:"text"`
	IsRevision bool   `json:"isRevision,omitempty"`
	Tone       Tone   `json:"tone,omitempty"`
}
