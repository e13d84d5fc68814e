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

// action is the kind of a request or an event.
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

// isDelete reports whether a removes a key or directory.
func (a action) isDelete() bool {
	return a == actionDelete || a == actionCompareAndDelete || a == actionExpire
}

// isPut reports whether a creates or updates a key or directory.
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
	f.rejectIf(depth > maxDepth || q.inOrder && depth == maxDepth, invalidField,
		"a key can have at most "+strconv.Itoa(maxDepth)+" levels")
	q.refresh = q.refresh && q.action.isPut() && q.action != actionCreate
	return q, f.err
}

// form reads the fields of a request, and remembers the first error.
type form struct {
	url.Values
	err error
}

// rejectIf records the error c if wrong is true, unless the form already has an error.
func (f *form) rejectIf(wrong bool, c errorCode, cause string) {
	if wrong && f.err == nil {
		f.err = &apiError{errorCode: c, Cause: cause}
	}
}

// flag parses the boolean field name, which is false if absent.
func (f *form) flag(name string) bool {
	if !f.Has(name) {
		return false
	}
	value, err := strconv.ParseBool(f.Get(name))
	if name != "prevExist" && name != "refresh" { // etcd's error messages quote all other field names
		name = strconv.Quote(name)
	}
	f.rejectIf(err != nil, invalidField, "invalid value for "+name)
	return value
}

// number parses the unsigned field name and clamps it to limit. If it is malformed, it records the error invalid.
func (f *form) number(name string, limit uint64, invalid errorCode) uint64 {
	n, err := strconv.ParseUint(f.Get(name), 10, 64)
	f.rejectIf(err != nil, invalid, fmt.Sprintf("invalid value for %q", name))
	return min(n, limit)
}

// index parses the field name as a v2 index, which is a revision. It returns 0 if the field is absent.
func (f *form) index(name string) kv.Revision {
	if !f.Has(name) {
		return 0
	}
	return kv.Revision(f.number(name, math.MaxInt64, invalidIndex))
}

// ttl parses the TTL field. An empty value means no expiry, and 0 the shortest possible TTL.
func (f *form) ttl() kv.TTL {
	if f.Get("ttl") == "" {
		return 0
	}
	return max(1, kv.TTL(f.number("ttl", uint64(kv.MaxTTL), invalidTTL)))
}

// action returns the v2 action for an HTTP method. compares is set if the request has prevValue or prevIndex.
func (f *form) action(method string, compares bool) action {
	switch exists := f.flag("prevExist"); {
	case method == http.MethodGet, method == http.MethodHead:
		return actionGet
	case method == http.MethodDelete && compares:
		return actionCompareAndDelete
	case method == http.MethodDelete:
		return actionDelete
	case method == http.MethodPost, f.Has("prevExist") && !exists:
		return actionCreate
	case compares:
		return actionCompareAndSwap
	case exists:
		return actionUpdate
	}
	return actionSet
}
