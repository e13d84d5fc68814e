package figure

import (
	"strings"

	"github.com/castaway-kv/castaway/kv"
)

// Store shows the keys between two clients of a lock.
type Store struct {
	// Clients has at most two elements, the left one first.
	Clients  []Client `json:"clients,omitempty"`
	Keys     []Key    `json:"keys,omitempty"`
	Revision int64    `json:"revision"`
}

// Client is what a client of a lock knows.
type Client struct {
	Name string `json:"name"`
	// Status says what the client is doing or believes, such as "paused".
	Status string `json:"status"`
	// Token is its fencing token. It has no text if there is none.
	Token Value  `json:"token"`
	Lease *Lease `json:"lease,omitempty"`
}

// Lease is the state of a client's lease, in seconds.
type Lease struct {
	TTL int64 `json:"ttl"`
	// Remaining is 0 once the lease has expired.
	Remaining int64 `json:"remaining"`
}

// Key is a key with its value and its create revision.
type Key struct {
	Key    string `json:"key"`
	Value  string `json:"value"`
	Create int64  `json:"create"`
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
