package action

import (
	"fmt"
	"math"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/kv/auth"
)

// FormatCaller returns the options that name c before a command in a scenario, each followed by a space.
func FormatCaller(c auth.Caller) string {
	if c.Credential == auth.Anonymous {
		return ""
	}

	user := "--user " + kv.Span{Key: c.User}.String() + " "
	switch c.Credential {
	case auth.Invalid:
		return "--invalid-token "
	case auth.Internal:
		return "--full-access "
	case auth.Token:
		return fmt.Sprintf("%s--token %d ", user, c.Revision)
	case auth.JWT:
		return fmt.Sprintf("%s--jwt %d ", user, c.Revision)
	default:
		return user
	}
}

// validateCaller rejects a caller that FormatCaller can't express, because a saved run would differ.
func validateCaller(c auth.Caller) error {
	hasRevision := c.Credential == auth.Token || c.Credential == auth.JWT
	hasUser := hasRevision || c.Credential == auth.Certificate
	badRevision := c.Revision > math.MaxInt64 || (c.Revision != 0 && !hasRevision)
	badUser := c.User != "" && !hasUser
	// Internal is the last kind of credential.
	if c.Credential > auth.Internal || badRevision || badUser {
		return fmt.Errorf("the caller %+v is invalid: only a token has a revision, and only a token or a certificate "+
			"has a user", c)
	}
	return nil
}
