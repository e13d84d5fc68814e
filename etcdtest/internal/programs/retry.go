package programs

import (
	"context"
	"strconv"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// SellAtLeastOnce counts a sold ticket, and retries on errors. It is wrong: an error can also mean that the ticket
// was counted, and only the response was lost.
func SellAtLeastOnce(ctx context.Context, client *clientv3.Client, _ string) error {
	return retry(ctx, func() error {
		_, err := concurrency.NewSTM(client, func(s concurrency.STM) error {
			n, _ := strconv.Atoi(s.Get("sold"))
			s.Put("sold", strconv.Itoa(n+1))
			return nil
		}, concurrency.WithAbortContext(ctx))
		return err
	})
}

// SellOnce counts a sold ticket, and retries on errors. It is idempotent, because it records the ticket in the same
// transaction.
func SellOnce(ctx context.Context, client *clientv3.Client, ticket string) error {
	return retry(ctx, func() error {
		_, err := concurrency.NewSTM(client, func(s concurrency.STM) error {
			if s.Get(ticket) != "" {
				return nil
			}
			n, _ := strconv.Atoi(s.Get("sold"))
			s.Put("sold", strconv.Itoa(n+1))
			s.Put(ticket, "sold")
			return nil
		}, concurrency.WithAbortContext(ctx))
		return err
	})
}

// retry calls do until it succeeds or ctx is canceled.
func retry(ctx context.Context, do func() error) error {
	for {
		if err := do(); err == nil || ctx.Err() != nil {
			return err
		}
		time.Sleep(100 * time.Millisecond)
	}
}
