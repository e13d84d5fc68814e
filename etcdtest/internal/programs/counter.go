package programs

import (
	"context"
	"strconv"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// AddBlindly adds 1 to a counter. It is wrong: two clients that read the same number write the same sum.
func AddBlindly(ctx context.Context, client *clientv3.Client, counter string) error {
	n, _, err := getInt(ctx, client, counter)
	if err != nil {
		return err
	}
	_, err = client.Put(ctx, counter, strconv.Itoa(n+1))
	return err
}

// Add adds 1 to a counter. It writes only if nobody has written since it read, and otherwise tries again.
func Add(ctx context.Context, client *clientv3.Client, counter string) error {
	for {
		n, revision, err := getInt(ctx, client, counter)
		if err != nil {
			return err
		}
		r, err := client.Txn(ctx).
			If(clientv3.Compare(clientv3.ModRevision(counter), "=", revision)).
			Then(clientv3.OpPut(counter, strconv.Itoa(n+1))).
			Commit()
		if err != nil || r.Succeeded {
			return err
		}
	}
}

// getInt returns the integer value and the mod revision of a key. Both are 0 if the key does not exist.
func getInt(ctx context.Context, client *clientv3.Client, key string) (n int, revision int64, err error) {
	r, err := client.Get(ctx, key)
	if err != nil || len(r.Kvs) == 0 {
		return 0, 0, err
	}
	n, err = strconv.Atoi(string(r.Kvs[0].Value))
	return n, r.Kvs[0].ModRevision, err
}
