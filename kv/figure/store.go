package figure

import (
	"strings"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/mvcc"
)

// Store is the store figure: the keys between two clients, above the history.
type Store struct {
	// Clients has at most two elements, the left one first.
	Clients []Client `json:"clients,omitempty"`
	Keys    Keys     `json:"keys"`
	History History  `json:"history"`
}

// Client is a client's program and what the client knows.
type Client struct {
	Name string `json:"name"`
	// Status says what the client is doing or believes, such as "paused".
	Status    string      `json:"status,omitempty"`
	Program   []Statement `json:"program,omitempty"`
	Variables []Variable  `json:"variables,omitempty"`
	Lease     *Lease      `json:"lease,omitempty"`
}

// Statement is a numbered statement of a program.
type Statement struct {
	// Caption stands above the lines, such as "one transaction".
	Caption string `json:"caption,omitempty"`
	Lines   []Line `json:"lines,omitempty"`
	// Next is set on the statement that the client's next step runs.
	Next bool `json:"next,omitempty"`
}

// Line is a line of a statement. The lines of a transaction show which branch ran last.
type Line struct {
	// Keyword is "if", "and", "then", "else" or empty.
	Keyword string `json:"keyword,omitempty"`
	Code    string `json:"code"`
	// Note is the line's result, such as "was false" or "ran".
	Note string `json:"note,omitempty"`
	Tone Tone   `json:"tone,omitempty"`
	// Skipped is set on the branch that did not run.
	Skipped bool `json:"skipped,omitempty"`
}

// Variable is a variable of a client's program.
type Variable struct {
	Name string `json:"name"`
	// Value has no text until the variable is set.
	Value Value `json:"value"`
	// Previous is the value that the client's last step replaced.
	Previous string `json:"previous,omitempty"`
}

// Lease is the state of a client's lease, in seconds.
type Lease struct {
	TTL int64 `json:"ttl"`
	// Remaining is 0 once the lease has expired.
	Remaining int64 `json:"remaining"`
}

// Keys is the table of the keys that exist.
type Keys struct {
	// Columns lists the fields to show after the key and its value.
	Columns []Column `json:"columns,omitempty"`
	Rows    []Key    `json:"rows,omitempty"`
	// Revision is the store's revision.
	Revision int64 `json:"revision"`
	// Note stands below the table, such as "unchanged by B".
	Note string `json:"note,omitempty"`
}

// Column names a field of a key.
type Column string

// The optional columns of Keys.
const (
	CreateColumn  Column = "create"
	ModColumn     Column = "mod"
	VersionColumn Column = "version"
	LeaseColumn   Column = "lease"
)

// Key is a row of Keys.
type Key struct {
	Key     string `json:"key"`
	Value   string `json:"value"`
	Create  int64  `json:"create"`
	Mod     int64  `json:"mod"`
	Version int64  `json:"version"`
	// Lease names the key's lease, such as "A’s".
	Lease string `json:"lease,omitempty"`
	Tone  Tone   `json:"tone,omitempty"`
}

// LeaseOwners returns the name of the client that was granted a lease. If it is nil, leases are shown by ID.
type LeaseOwners func(kv.LeaseID) string

// name returns a lease's name, such as "A’s", or "" for no lease.
func (owners LeaseOwners) name(id kv.LeaseID) string {
	switch {
	case id == 0:
		return ""
	case owners == nil || owners(id) == "":
		return id.String()
	}
	return owners(id) + "’s"
}

// word returns what stands for a lease's ID in a request: the name of its owner.
func (owners LeaseOwners) word(id kv.LeaseID) string {
	return strings.TrimSuffix(owners.name(id), "’s")
}

// NewKeys returns the table of all keys of a store.
func NewKeys(store *mvcc.Store, owners LeaseOwners, columns ...Column) Keys {
	keys := Keys{Columns: columns, Revision: int64(store.Revision())}
	for pair := range store.All() {
		keys.Rows = append(keys.Rows, Key{
			Key: pair.Key, Value: pair.Value, Version: pair.Version, Lease: owners.name(pair.Lease),
			Create: int64(pair.CreateRevision), Mod: int64(pair.ModRevision),
		})
	}
	return keys
}
