package apiv2

import (
	"fmt"
	"math"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"

	"github.com/castaway-kv/castaway/kv"
)

const (
	keysPath = "/v2/keys"
	// maxDepth bounds the number of path components. Each takes two of a transaction's kv.MaxTxnOps operations.
	maxDepth = 60
)

// action is the "action" field of etcd's v2 API, such as "get", "set" or "compareAndSwap".
type action string

const (
	actionGet              action = "get"
	actionSet              action = "set"
	actionCreate           action = "create"
	actionUpdate           action = "update"
	actionCompareAndSwap   action = "compareAndSwap"
	actionDelete           action = "delete"
	actionCompareAndDelete action = "compareAndDelete"
	actionExpire           action = "expire"
)

// isDelete reports whether the v2 action removes a key or directory.
func (a action) isDelete() bool {
	return a == actionDelete || a == actionCompareAndDelete || a == actionExpire
}

// isPut reports whether the v2 action creates or updates a key or directory.
func (a action) isPut() bool { return a != actionGet && !a.isDelete() }

// request is a request to /v2/keys. Options that are not set are zero.
type request struct {
	action action
	// path is the cleaned, absolute key path. If inOrder is set (POST), it is the directory in which to create a key.
	path    string
	inOrder bool

	value, prevValue                               string
	ttl                                            kv.TTL
	prevIndex, waitIndex                           kv.Revision
	dir, recursive, refresh, noValue, wait, stream bool
}

// parseRequest parses the method, path and form fields of an HTTP request to /v2/keys.
func parseRequest(r *http.Request) (*request, error) {
	if err := r.ParseForm(); err != nil {
		return nil, &apiError{errorCode: invalidForm, Cause: err.Error()}
	}

	f := form{Values: r.Form}
	q := &request{
		path: path.Join("/", strings.TrimPrefix(r.URL.Path, keysPath)), inOrder: r.Method == http.MethodPost,
		value: f.Get("value"), prevValue: f.Get("prevValue"),
		prevIndex: f.index("prevIndex"), waitIndex: f.index("waitIndex"),
		recursive: f.flag("recursive"), wait: f.flag("wait"), dir: f.flag("dir"), stream: f.flag("stream"),
		noValue: f.flag("noValueOnSuccess"), ttl: f.ttl(), refresh: f.flag("refresh"),
	}
	f.flag("sorted") // only validated: listings are always sorted
	f.flag("quorum") // only validated: reads are always linearizable
	q.action = f.action(r.Method, q.prevValue != "" || q.prevIndex != 0)

	f.rejectIf(q.wait && r.Method != http.MethodGet, invalidField, `"wait" can only be used with GET requests`)
	f.rejectIf(f.Has("prevValue") && q.prevValue == "", noPrevValue, `"prevValue" cannot be empty`)
	f.rejectIf(q.refresh && q.value != "", refreshValue, "A value was provided on a refresh")
	f.rejectIf(q.refresh && q.ttl == 0, refreshNoTTL, "No TTL value set")
	depth := strings.Count(q.path, "/")
	// A POST (inOrder) creates its key one level below the path.
	f.rejectIf(depth > maxDepth || (q.inOrder && depth == maxDepth), invalidField,
		"a key can have at most "+strconv.Itoa(maxDepth)+" levels")

	// refresh only applies to writes that can update an existing key, and is otherwise ignored.
	q.refresh = q.refresh && q.action.isPut() && q.action != actionCreate
	return q, f.err
}

// form parses the HTTP form fields of a v2 request, and remembers the first error.
type form struct {
	url.Values
	err error
}

// rejectIf records the v2 error c if isInvalid is true, unless the form already has an error.
func (f *form) rejectIf(isInvalid bool, c errorCode, cause string) {
	if isInvalid && f.err == nil {
		f.err = &apiError{errorCode: c, Cause: cause}
	}
}

// flag parses a boolean form field. It returns false if the field is absent.
func (f *form) flag(fieldName string) bool {
	if !f.Has(fieldName) {
		return false
	}

	value, err := strconv.ParseBool(f.Get(fieldName))
	if fieldName != "prevExist" && fieldName != "refresh" { // etcd's error messages quote all other field names
		fieldName = strconv.Quote(fieldName)
	}
	f.rejectIf(err != nil, invalidField, "invalid value for "+fieldName)
	return value
}

// number parses an unsigned form field and clamps it to maxValue. It records errCode if the field is malformed.
func (f *form) number(fieldName string, maxValue uint64, errCode errorCode) uint64 {
	n, err := strconv.ParseUint(f.Get(fieldName), 10, 64)
	f.rejectIf(err != nil, errCode, fmt.Sprintf("invalid value for %q", fieldName))
	return min(n, maxValue)
}

// index parses a form field as a v2 index, which is a revision. It returns 0 if the field is absent.
func (f *form) index(fieldName string) kv.Revision {
	if !f.Has(fieldName) {
		return 0
	}
	return kv.Revision(f.number(fieldName, math.MaxInt64, invalidIndex))
}

// ttl parses the TTL field. An empty value means no expiry, and 0 the shortest possible TTL.
func (f *form) ttl() kv.TTL {
	if f.Get("ttl") == "" {
		return 0
	}
	return max(1, kv.TTL(f.number("ttl", uint64(kv.MaxTTL), invalidTTL)))
}

// action returns the v2 action for an HTTP method. isConditional is set if the request has prevValue or prevIndex.
func (f *form) action(method string, isConditional bool) action {
	switch exists := f.flag("prevExist"); {
	case method == http.MethodGet, method == http.MethodHead:
		return actionGet
	case method == http.MethodDelete && isConditional:
		return actionCompareAndDelete
	case method == http.MethodDelete:
		return actionDelete
	case method == http.MethodPost, f.Has("prevExist") && !exists:
		return actionCreate
	case isConditional:
		return actionCompareAndSwap
	case exists:
		return actionUpdate
	}
	return actionSet
}
