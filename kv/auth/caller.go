package auth

import (
	"encoding/binary"

	"github.com/castaway-kv/castaway/internal/wire"
	"github.com/castaway-kv/castaway/kv"
)

// Credential says how a caller was identified.
type Credential uint8

// The credentials. Their values are part of the log's format.
const (
	// Anonymous is a client without a token or a certificate.
	Anonymous Credential = iota
	// Invalid is a client whose token is unknown or has expired.
	Invalid
	// Token is a simple token, which stays valid when roles and permissions change.
	Token
	// JWT is a signed token. As in etcd, any later change of users or roles makes it invalid for requests on keys.
	JWT
	// Certificate is the common name of a client certificate.
	Certificate
	// Internal is the server itself, which may do everything.
	Internal
)

// Caller is the sender of a request. The zero value is anonymous, and may do nothing once authentication is enabled.
type Caller struct {
	Credential Credential
	// User is set for Token, JWT and Certificate.
	User string
	// Revision is the State.Revision at which the password was checked, for Token and JWT.
	Revision uint64
}

// callerTag precedes an encoded caller. No encoded kv.Request begins with it.
const callerTag = 0x7f

// AppendRequest appends the encoding of a request and its caller to dst. For an anonymous caller, that is just
// kv.AppendRequest, so a store without authentication pays nothing for it.
func AppendRequest(dst []byte, c Caller, r kv.Request) []byte {
	if c.Credential != Anonymous {
		dst = append(dst, callerTag, byte(c.Credential))
		dst = binary.AppendUvarint(dst, c.Revision)
		dst = binary.AppendUvarint(dst, uint64(len(c.User)))
		dst = append(dst, c.User...)
	}
	return kv.AppendRequest(dst, r)
}

// DecodeRequest decodes the result of AppendRequest. The error wraps kv.ErrMalformed. The result may alias data.
func DecodeRequest(data string) (c Caller, r kv.Request, err error) {
	if data != "" && data[0] == callerTag {
		d := wire.NewStringReader(data[1:], kv.ErrMalformed)
		credential := d.Uvarint()
		if credential == uint64(Anonymous) || credential > uint64(Internal) {
			d.Fail("unknown credential %d", credential)
		}
		c = Caller{Credential: Credential(credential), Revision: d.Uvarint(), User: d.Text(d.Uvarint())}
		if d.Err() != nil {
			return Caller{}, nil, d.Err()
		}
		data = data[len(data)-d.Remaining():]
	}

	r, err = kv.DecodeRequestString(data)
	return c, r, err
}
