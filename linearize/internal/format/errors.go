package format

import "errors"

// ErrNoMessage stands in for the error of a failed operation if its history gives no message.
var ErrNoMessage = errors.New("failed")
