package programs

import (
	"cmp"
	"context"
	"path"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// FinishInTwoSteps moves all jobs from todo/ to done/. It is wrong: a crash between its two writes loses a job.
func FinishInTwoSteps(ctx context.Context, client *clientv3.Client) error {
	return forEachJob(ctx, client, func(remove, add clientv3.Op) error {
		return cmp.Or(commit(ctx, client, remove), commit(ctx, client, add))
	})
}

// Finish moves each job in one transaction.
func Finish(ctx context.Context, client *clientv3.Client) error {
	return forEachJob(ctx, client, func(remove, add clientv3.Op) error { return commit(ctx, client, remove, add) })
}

func forEachJob(ctx context.Context, client *clientv3.Client, move func(remove, add clientv3.Op) error) error {
	return retry(ctx, func() error {
		jobs, err := client.Get(ctx, "todo/", clientv3.WithPrefix())
		for i := 0; err == nil && i < len(jobs.Kvs); i++ {
			key := string(jobs.Kvs[i].Key)
			err = move(clientv3.OpDelete(key), clientv3.OpPut("done/"+path.Base(key), ""))
		}
		return err
	})
}

func commit(ctx context.Context, client *clientv3.Client, ops ...clientv3.Op) error {
	return retry(ctx, func() error {
		_, err := client.Txn(ctx).Then(ops...).Commit()
		return err
	})
}
