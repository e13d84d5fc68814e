//go:build !wasm

package etcddb

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"path/filepath"

	"go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/authpb"
	"google.golang.org/protobuf/proto"

	"github.com/castaway-kv/castaway/internal/lists"
	"github.com/castaway-kv/castaway/kv/auth"
	"github.com/castaway-kv/castaway/server/internal/etcdformat"
)

var (
	authBucket, userBucket, roleBucket = []byte("auth"), []byte("authUsers"), []byte("authRoles")

	authEnabledKey, authRevisionKey = []byte("authEnabled"), []byte("authRevision")
)

// writeAuth writes users and roles to db. If there have never been any, it leaves it to etcd to create the buckets.
func writeAuth(ctx context.Context, db *bbolt.DB, state auth.State) error {
	if state.IsNew() {
		return nil
	}

	settings := batch{db: db, bucket: authBucket}
	if state.Enabled() {
		settings.put(authEnabledKey, []byte{1})
	}
	settings.put(authRevisionKey, binary.BigEndian.AppendUint64(nil, state.Revision()))

	users := batch{db: db, bucket: userBucket}
	for _, u := range state.Users() {
		if err := users.putNamed("user", u.Name, &authpb.User{
			Name: []byte(u.Name), Password: []byte(u.Hash), Roles: u.Roles,
			Options: &authpb.UserAddOptions{NoPassword: u.NoPassword},
		}); err != nil {
			return err
		}
	}

	roles := batch{db: db, bucket: roleBucket}
	for _, r := range state.Roles() {
		record := &authpb.Role{Name: []byte(r.Name), KeyPermission: etcdformat.PermissionsToWire(r.Permissions)}
		if err := roles.putNamed("role", r.Name, record); err != nil {
			return err
		}
	}

	if err := cmp.Or(settings.commit(ctx), users.commit(ctx), roles.commit(ctx)); err != nil {
		return tempFileError(filepath.Dir(db.Path()), err)
	}
	return nil
}

// putNamed buffers the record of a user or a role. It fails for names that etcd could not have stored.
func (b *batch) putNamed(kind, name string, record proto.Message) error {
	value, err := proto.Marshal(record)
	if len(name) > bbolt.MaxKeySize {
		err = fmt.Errorf("its name has more than %d bytes", bbolt.MaxKeySize)
	}
	if err != nil {
		return fmt.Errorf("castaway: a snapshot can't hold the %s %.40q: %w; delete it first", kind, name, err)
	}

	b.put([]byte(name), value)
	return nil
}

// readAuth returns the users and roles of an etcd database. If disable is set, it turns authentication off.
func readAuth(tx *bbolt.Tx, disable bool) (auth.State, error) {
	var enabled bool
	var revision uint64
	if settings := tx.Bucket(authBucket); settings != nil {
		enabled = bytes.Equal(settings.Get(authEnabledKey), []byte{1})
		// The upper bound leaves room for later increments.
		if value := settings.Get(authRevisionKey); len(value) == 8 && binary.BigEndian.Uint64(value) < math.MaxInt64/2 {
			revision = binary.BigEndian.Uint64(value)
		} else if value != nil {
			return auth.State{}, fmt.Errorf("%s: %.40q is not a revision", authRevisionKey, value)
		}
	}
	if enabled && disable {
		enabled = false
		revision++ // as after "auth disable", so that no earlier JWT becomes valid again
	}

	users, errUsers := readNamed(tx.Bucket(userBucket), "user", decodeUser)
	roles, errRoles := readNamed(tx.Bucket(roleBucket), "role", decodeRole)
	if err := cmp.Or(errUsers, errRoles); err != nil {
		return auth.State{}, err
	}
	return auth.Assemble(enabled, revision, users, roles)
}

// readNamed decodes the users or roles in bucket, which may be nil.
func readNamed[T any](bucket *bbolt.Bucket, kind string, decode func([]byte) (T, error)) (list []T, err error) {
	if bucket == nil {
		return nil, nil
	}

	err = bucket.ForEach(func(name, value []byte) error {
		x, err := decode(value)
		if err != nil {
			return fmt.Errorf("the %s %.40q: %w", kind, name, err)
		}
		list = append(list, x)
		return nil
	})
	return list, err
}

func decodeUser(value []byte) (*auth.User, error) {
	var u authpb.User
	err := proto.Unmarshal(value, &u)
	return &auth.User{
		Name: string(u.Name), Hash: string(u.Password), Roles: u.Roles, NoPassword: u.Options.GetNoPassword(),
	}, err
}

func decodeRole(value []byte) (*auth.Role, error) {
	var r authpb.Role
	if err := proto.Unmarshal(value, &r); err != nil {
		return nil, err
	}

	permissions := lists.Map(r.KeyPermission, etcdformat.PermissionFromWire)
	return &auth.Role{Name: string(r.Name), Permissions: permissions}, nil
}
