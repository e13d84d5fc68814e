package steps

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/report/figure"
)

// lease is what a narrator knows of a lease.
type lease struct {
	// name is "c1" for the first lease of that client, and "c1#2" for its second. source is the line of the program
	// that has requested the lease.
	name, client, source string
	// renewedAt is the time of the last successful renewal, or 0. isFailing is set if a renewal has failed since.
	renewedAt           time.Duration
	isFailing, hasEnded bool
}

// maxLeases limits the leases that get a name. Later ones are shown by their IDs.
const maxLeases = 5000

// Leases names leases after their clients, because their IDs are too long to read.
type Leases struct {
	byID map[kv.LeaseID]*lease
	// counts has the number of leases of each client.
	counts map[string]int
}

func newLeases() *Leases { return &Leases{byID: map[kv.LeaseID]*lease{}, counts: map[string]int{}} }

// Leases returns the names that the steps of the run use.
func (r Record) Leases() *Leases {
	t := newLeases()
	for _, f := range r.Facts {
		if applied, ok := f.What.(Applied); ok {
			t.apply(applied)
		}
	}
	return t
}

// apply notes a grant or a revocation.
func (t *Leases) apply(f Applied) {
	if revoke, ok := f.Body.(kv.LeaseRevokeRequest); ok {
		t.lease(revoke.ID).hasEnded = true
	}
	grant, ok := f.Response.(kv.LeaseGrantResponse)
	if !ok || len(t.byID) >= maxLeases {
		return
	}

	l := &lease{name: f.Client, client: f.Client, source: f.Source}
	t.counts[f.Client]++
	if n := t.counts[f.Client]; n > 1 {
		l.name += "#" + strconv.Itoa(n)
	}
	t.byID[grant.ID] = l
}

// lease returns the lease with an ID, or a blank one.
func (t *Leases) lease(id kv.LeaseID) *lease {
	if l := t.byID[id]; l != nil {
		return l
	}
	return &lease{name: id.String()}
}

func (t *Leases) name(id kv.LeaseID) string { return t.lease(id).name }

// FormatRequest returns a kv.Request, or the text of another call, as its step shows it.
func (t *Leases) FormatRequest(body any) string { return t.shortText(t.formatRequest(body)) }

func (t *Leases) formatRequest(body any) string {
	if request, ok := body.(kv.Request); ok {
		return figure.FormatRequest(request, t.name)
	}
	text, _ := body.(string)
	return text
}

func (t *Leases) shortText(text string) string { return t.NameIn(Clip(text)) }

// NameIn replaces the long IDs that programs put into keys and values, as in "lock/<c1>".
func (t *Leases) NameIn(text string) string {
	const minDigits = 15
	if len(t.byID) == 0 || len(text) < minDigits {
		return text
	}

	isNoDigit := func(c rune) bool { return (c < '0' || c > '9') && (c < 'a' || c > 'f') }
	for number := range strings.FieldsFuncSeq(text, isNoDigit) {
		if len(number) < minDigits {
			continue
		}
		for _, base := range []int{16, 10} {
			if id, err := strconv.ParseInt(number, base, 64); err == nil && t.byID[kv.LeaseID(id)] != nil {
				text = strings.Replace(text, number, "<"+t.name(kv.LeaseID(id))+">", 1)
			}
		}
	}
	return text
}

// noteRenewal records the result of a renewal. It reports whether the renewal is routine, and so needs no step: it has
// succeeded, and the previous one has not failed.
func (t *Leases) noteRenewal(id kv.LeaseID, response kv.Response, now time.Duration) (isRoutine bool) {
	l := t.lease(id)
	renewal, _ := response.(kv.LeaseKeepAliveResponse)
	wasFailing := l.isFailing
	l.isFailing = renewal.TTL <= 0
	if !l.isFailing {
		l.renewedAt = now
	}
	return !wasFailing && !l.isFailing
}

func (l *lease) formatRenewal() string {
	if l.renewedAt == 0 {
		return "no renewal confirmed"
	}
	return "last renewal confirmed at " + formatTime(l.renewedAt)
}

func (t *Leases) expired(f Expired) Step {
	l := t.lease(f.Lease)
	l.hasEnded = true

	s := Event(fmt.Sprintf("lease %s expires, %s", l.name, cmp.Or(f.Cause, l.formatRenewal())))
	s.Client = l.client
	s.Source = l.source
	s.IsFault = f.IsFault
	s.Revision, s.Changes = describeRevision(f.Events)
	s.Response = cmp.Or(strings.Join(s.Changes, ", "), "it had no keys")
	return s
}

// renewed returns a step for each lease that has been renewed, and has not ended.
func (t *Leases) renewed() (list List) {
	for _, l := range t.byID {
		if l.renewedAt > 0 && !l.hasEnded {
			list = append(list, Step{
				Source: l.source, Kind: figure.ReadRow, Client: l.client,
				Request: "lease " + l.name, Response: l.formatRenewal(),
			})
		}
	}
	return list
}
