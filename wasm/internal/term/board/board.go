// Package board computes the figures of the Terminal page: keys by revision, leases, and why the last transaction
// failed.
//
// It is an ordinary client of the node. Everything that it shows comes from reads and from a watch of the newest
// revisions, so the figures are the same after a reload, and in every tab. They have a fixed maximum size, however
// many keys and revisions the store has.
package board

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/castaway-kv/castaway/internal/text/escape"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/report/figure"
	"github.com/castaway-kv/castaway/wasm/internal/term/ctl"
)

// Figures is what the page draws beside the terminals.
type Figures struct {
	Revisions figure.Revisions `json:"revisions"`
	// MoreKeys is the number of existing keys that Revisions has no row for.
	MoreKeys int64 `json:"moreKeys,omitempty"`
	// Leases lists the leases that expire next, by ID.
	Leases []Lease `json:"leases,omitempty"`
	// MoreLeases is the number of leases that are not listed.
	MoreLeases int      `json:"moreLeases,omitempty"`
	Failure    *Failure `json:"failure,omitempty"`
}

// Board computes Figures. It is safe for concurrent use.
type Board struct {
	node ctl.Backend

	mu      sync.Mutex
	failure *Failure
	// keys is the last figure of the keys. It is valid as long as its extent is that of the store.
	keys keysFigure
}

// New returns a board for a node.
func New(node ctl.Backend) *Board { return &Board{node: node} }

// ErrChanged is returned if the store kept changing while the figures were read. A later call may succeed.
var ErrChanged = errors.New("board: the store changed while it was read")

// Figures returns the figures at the store's current revision.
func (b *Board) Figures(ctx context.Context) (figures Figures, err error) {
	const maxAttempts = 3
	for attempt := range maxAttempts {
		var revision kv.Revision
		figures, revision, err = b.read(ctx)
		switch {
		case errors.Is(err, kv.ErrCompacted), errors.Is(err, kv.ErrFutureRevision):
			err = ErrChanged
		case err != nil:
			return Figures{}, err
		// Leases can't be read at a revision. If one has just expired, its keys must disappear together with it.
		case int64(revision) == figures.Revisions.Current || attempt == maxAttempts-1:
			return figures, nil
		}
	}
	return Figures{}, err
}

// read returns the figures, and the store's revision when the leases were read.
func (b *Board) read(ctx context.Context) (Figures, kv.Revision, error) {
	b.mu.Lock()
	failure := b.failure
	keys := b.keys
	b.mu.Unlock()

	status, err := b.node.Status(ctx)
	if err != nil {
		return Figures{}, 0, err
	}

	now := extent{oldest: max(1, status.Compacted), current: status.Revision}
	if failure != nil {
		now.pinned = failure.key
	}
	// The cached figure is valid while the readable revisions and the key of the failed compare stay the same.
	if now != keys.extent {
		if keys, err = b.readKeys(ctx, now); err != nil {
			return Figures{}, 0, err
		}
		b.mu.Lock()
		b.keys = keys
		b.mu.Unlock()
	}

	leases, err := b.readLeases(ctx, keys.leases())
	if err != nil {
		return Figures{}, 0, err
	}
	return Figures{
		Revisions: keys.draw(leases.gauges, failure), MoreKeys: keys.more,
		Leases: leases.listed, MoreLeases: leases.more, Failure: failure,
	}, leases.revision, nil
}

// call sends a request whose response has the type R.
func (b *Board) call[R kv.Response](ctx context.Context, request kv.Request) (R, error) {
	response, err := b.node.Do(ctx, request)
	typed, ok := response.(R)
	if err == nil && !ok {
		err = fmt.Errorf("board: the response to a %T is a %T", request, response)
	}
	return typed, err
}

// The maximum lengths of displayed text, in characters.
const (
	maxText      = 60
	maxShortText = 24
	// The page shortens a row's key further, and it needs the part in which long keys differ.
	maxRowKey = 200
)

// display returns a key or value as one line of about limit characters at most. Text that would be invisible or
// ambiguous is quoted, with escapes for its control characters.
func display(text string, limit int) string {
	shown := fmt.Sprintf("%.*s", limit, text)
	clipped := shown != text

	hasOuterSpace := strings.HasPrefix(shown, " ") || (!clipped && strings.HasSuffix(shown, " "))
	if shown == "" || hasOuterSpace || escape.Line(shown) != shown {
		// Escapes make the text longer. The two quotation marks don't count.
		for utf8.RuneCountInString(escape.Line(shown)) > limit && utf8.RuneCountInString(shown) > 1 {
			_, size := utf8.DecodeLastRuneInString(shown)
			shown = shown[:len(shown)-size]
			clipped = true
		}
		shown = `"` + escape.Line(shown) + `"`
	}

	if clipped {
		shown += "…"
	}
	return shown
}
