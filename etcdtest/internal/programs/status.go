package programs

import (
	"context"
	"errors"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// Set writes a key that is never deleted. Once it has returned nil, none of its attempts can take effect any more.
func Set(ctx context.Context, client *clientv3.Client, key, value string) error {
	return retry(ctx, func() error {
		read, err := client.Get(ctx, key)
		if err != nil {
			return err
		}

		isUnchanged := clientv3.Compare(clientv3.ModRevision(key), "<", read.Header.Revision+1)
		r, err := client.Txn(ctx).If(isUnchanged).Then(clientv3.OpPut(key, value)).Commit()
		if err == nil && !r.Succeeded {
			return errors.New("the key has changed since the read")
		}
		return err
	})
}
