package apiv2

import (
	"errors"
	"net/http"

	"github.com/castaway-kv/castaway/kv"
)

// code is a kind of error. Clients compare numbers and messages with etcd's.
type code struct {
	Number  int    `json:"errorCode"`
	Message string `json:"message"`
	status  int
}

var (
	notFound      = code{100, "Key not found", http.StatusNotFound}
	compareFailed = code{101, "Compare failed", http.StatusPreconditionFailed}
	notFile       = code{102, "Not a file", http.StatusForbidden}
	notDir        = code{104, "Not a directory", http.StatusBadRequest}
	alreadyExists = code{105, "Key already exists", http.StatusPreconditionFailed}
	rootReadOnly  = code{107, "Root is read only", http.StatusBadRequest}
	dirNotEmpty   = code{108, "Directory not empty", http.StatusForbidden}
	noPrevValue   = code{201, "PrevValue is Required in POST form", http.StatusBadRequest}
	invalidTTL    = code{202, "The given TTL in POST form is not a number", http.StatusBadRequest}
	invalidIndex  = code{203, "The given index in POST form is not a number", http.StatusBadRequest}
	invalidField  = code{209, "Invalid field", http.StatusBadRequest}
	invalidForm   = code{210, "Invalid POST form", http.StatusBadRequest}
	refreshValue  = code{211, "Value provided on refresh", http.StatusBadRequest}
	refreshNoTTL  = code{212, "A TTL must be provided on refresh", http.StatusBadRequest}
	internal      = code{300, "Raft Internal Error", http.StatusInternalServerError}
	indexCleared  = code{401, "The event in requested index is outdated and cleared", http.StatusBadRequest}
)

// failure is an error as clients get it. Index is 0 if the store was not read.
type failure struct {
	code
	Cause string      `json:"cause,omitempty"`
	Index kv.Revision `json:"index"`
}

func (f *failure) Error() string { return f.Message + " (" + f.Cause + ")" }

// asFailure translates the errors of the backend.
func asFailure(err error) *failure {
	if f, ok := errors.AsType[*failure](err); ok {
		return f
	}
	if errors.Is(err, kv.ErrTooLarge) || errors.Is(err, kv.ErrTooManyOps) { // clients would repeat an internal error
		return &failure{code: invalidField, Cause: err.Error()}
	}
	return &failure{code: internal, Cause: err.Error()}
}
