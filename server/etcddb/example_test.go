package etcddb_test

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/machine"
	"github.com/castaway-kv/castaway/server/etcddb"
)

// Save writes a snapshot that etcdutl can restore, and Load reads it back.
func Example() {
	state := machine.New(machine.DefaultConfig(1))
	if _, err := state.Apply(0, kv.PutRequest{Key: "greeting", Value: "hello"}); err != nil {
		panic(err)
	}

	file, err := os.CreateTemp("", "snapshot-*.db")
	if err != nil {
		panic(err)
	}
	defer func() { _ = os.Remove(file.Name()) }()
	err = etcddb.Save(context.Background(), state, func(part []byte, _ int64) error {
		_, err := file.Write(part)
		return err
	})
	if err := errors.Join(err, file.Close()); err != nil {
		panic(err)
	}

	loaded, err := etcddb.Load(file.Name(), etcddb.Options{})
	if err != nil {
		panic(err)
	}
	for pair := range loaded.Store().All() {
		fmt.Println(pair, "at revision", pair.ModRevision)
	}
	// Output:
	// greeting=hello at revision 2
}
