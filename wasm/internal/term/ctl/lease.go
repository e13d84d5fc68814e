package ctl

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/castaway-kv/castaway/internal/syntax"
	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/wasm/internal/term/shell"
)

// FormatLease formats a lease's ID as etcdctl's simple format does.
func FormatLease(id kv.LeaseID) string { return fmt.Sprintf("%016x", int64(id)) }

func (c *call) runGrant(ctx context.Context) error {
	if len(c.args) != 1 {
		return fail(exitBadArguments, "lease grant command needs TTL argument")
	}
	request, err := c.parseNumber(10)
	if err != nil {
		return fail(exitBadArguments, "bad TTL (%w)", err).explain("the TTL must be a whole number of seconds")
	}

	response, err := do[kv.LeaseGrantResponse](ctx, c, request)
	if err != nil {
		return fmt.Errorf("failed to grant lease (%w)", err)
	}
	c.client.lastLease.Store(int64(response.ID))
	return c.print(response)
}

// parseLeaseArgument returns the request of a command whose argument is the ID of a lease, and sets c.lease. need is
// etcdctl's way of saying that it is missing.
func (c *call) parseLeaseArgument(need string) (kv.Request, error) {
	if len(c.args) != 1 {
		return nil, fail(exitBadArguments, "lease %s command needs %s", c.command.name, need)
	}

	id, err := strconv.ParseInt(c.args[0], 16, 64)
	if err != nil {
		return nil, fail(exitBadArguments, "bad lease ID arg (%w), expecting ID in Hex", err).
			explain("use an ID printed by lease grant")
	}
	c.lease = kv.LeaseID(id)
	return c.parseNumber(16)
}

func (c *call) runRevoke(ctx context.Context) error {
	request, err := c.parseLeaseArgument("1 argument")
	if err != nil {
		return err
	}
	response, err := do[kv.Response](ctx, c, request)
	if err != nil {
		return fmt.Errorf("failed to revoke lease (%w)", err)
	}
	return c.print(response)
}

func (c *call) runTimeToLive(ctx context.Context) error {
	request, err := c.parseLeaseArgument("lease ID as argument")
	if err != nil {
		return err
	}
	response, err := do[kv.LeaseTimeToLiveResponse](ctx, c, request)
	if err != nil {
		return fail(exitBadConnection, "%w", err)
	}
	if !response.Exists() {
		c.hints = append(c.hints, c.offerLease(ctx))
	}
	return c.print(response)
}

func (c *call) runLeaseList(ctx context.Context) error {
	response, err := do[kv.Response](ctx, c, kv.LeaseListRequest{})
	if err != nil {
		return fail(exitBadConnection, "%w", err)
	}
	return c.print(response)
}

func (c *call) runKeepAlive(ctx context.Context) error {
	request, err := c.parseLeaseArgument("lease ID as argument")
	if err != nil {
		return err
	}

	response, err := do[kv.LeaseKeepAliveResponse](ctx, c, request)
	// A TTL of 0 or less means that the lease does not exist. That is only an error with --once.
	if c.isSet("once") && err == nil && response.TTL <= 0 {
		err = kv.ErrLeaseNotFound
	}
	switch {
	case err != nil:
		return fail(exitBadConnection, "%w", err)
	case c.isSet("once"):
		return c.print(response)
	case response.TTL <= 0:
		c.hints = append(c.hints, c.offerLease(ctx))
	}

	for response.TTL > 0 {
		// Block makes the command a background job. Renew resets the shell's output limits, not the lease.
		c.Block(shell.RenewingLease)
		c.Renew()
		if err := c.print(response); err != nil {
			return err
		}
		if response, err = c.renewLater(ctx, response.ID, response.TTL); err != nil {
			return err
		}
	}

	if c.format() == "simple" {
		c.Printf("lease %s expired or revoked.\n", FormatLease(c.lease))
	}
	return nil
}

// renewLater renews a lease after a third of its TTL, as etcd's client does. While the node is unavailable, it tries
// again. The response has the TTL 0 if the lease is gone. The only error is that of ctx.
func (c *call) renewLater(ctx context.Context, id kv.LeaseID, ttl kv.TTL) (kv.LeaseKeepAliveResponse, error) {
	const retryDelay = time.Second / 2
	for delay := ttl.Duration() / 3; ; delay = retryDelay {
		if err := c.client.awaitRenewal(ctx, id, delay); err != nil {
			return kv.LeaseKeepAliveResponse{}, err
		}
		response, err := do[kv.LeaseKeepAliveResponse](ctx, c, kv.LeaseKeepAliveRequest{ID: id})
		if err == nil || errors.Is(err, kv.ErrLeaseNotFound) {
			return response, nil
		}
	}
}

// offerLease returns the note for a command that names a lease which does not exist. That is usually a tutorial's ID.
func (c *call) offerLease(ctx context.Context) shell.Note {
	last := kv.LeaseID(c.client.lastLease.Load())
	if last != 0 && last == c.lease {
		return shell.Note{Text: "this lease has expired or was revoked"}
	}

	list, err := do[kv.LeaseListResponse](ctx, c, kv.LeaseListRequest{})
	// Any other lease may be another tab's, and revoking it would release that tab's lock.
	if err != nil || len(list.Leases) == 0 || (c.command.name == "revoke" && !slices.Contains(list.Leases, last)) {
		return shell.Note{Text: "the server chooses lease IDs: run lease grant here to get one"}
	}

	note := shell.Note{Text: "the server chooses lease IDs, and yours is " + FormatLease(last)}
	if !slices.Contains(list.Leases, last) {
		last = list.Leases[len(list.Leases)-1]
		note.Text = "the server chooses lease IDs; an existing one is " + FormatLease(last)
	}

	// Suggest the same command with that lease.
	args := slices.Clone(c.Args)
	for i, arg := range args {
		isFlagValue := i > 0 && args[i-1] == "--lease"
		isArgument := c.command.parent.name == "lease" && arg == c.args[0]
		if arg == "--lease="+c.value("lease") {
			args[i] = "--lease=" + FormatLease(last)
		} else if isFlagValue || isArgument {
			args[i] = FormatLease(last)
		}
	}
	if !slices.Equal(args, c.Args) {
		note.Suggestion = "etcdctl " + syntax.ShellJoin(args)
	}
	return note
}
