package programs

import (
	"context"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// Book books a seat for a guest, and returns false if somebody else has it. It retries until it gets a response.
func Book(ctx context.Context, client *clientv3.Client, seat, guest string) (booked bool, err error) {
	err = retry(ctx, func() error {
		r, err := client.Txn(ctx).
			If(clientv3.Compare(clientv3.CreateRevision(seat), "=", 0)).
			Then(clientv3.OpPut(seat, guest)).
			Else(clientv3.OpGet(seat)).
			Commit()
		if err == nil {
			booked = r.Succeeded || string(r.Responses[0].GetResponseRange().Kvs[0].Value) == guest
		}
		return err
	})
	return booked, err
}
