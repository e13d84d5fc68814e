package programs

import (
	"context"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// RegisterOnce publishes a service's address under a lease. That alone is wrong: after an outage that outlasts the
// lease, the key is gone, although the service still runs.
func RegisterOnce(ctx context.Context, client *clientv3.Client, service, address string) error {
	lease, err := client.Grant(ctx, 5)
	if err != nil {
		return err
	}
	if _, err := client.Put(ctx, service, address, clientv3.WithLease(lease.ID)); err != nil {
		return err
	}
	alive, err := client.KeepAlive(ctx, lease.ID)
	if err != nil {
		return err
	}
	for range alive { // until the lease has expired
	}
	return nil
}

// Register publishes a service's address, and does so again whenever the lease has expired.
func Register(ctx context.Context, client *clientv3.Client, service, address string) error {
	for ctx.Err() == nil {
		if err := retry(ctx, func() error { return RegisterOnce(ctx, client, service, address) }); err != nil {
			return err
		}
	}
	return ctx.Err()
}
