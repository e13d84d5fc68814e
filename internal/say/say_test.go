package say_test

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/castaway-kv/castaway/internal/say"
)

type (
	name    string
	count   uint16
	flag    bool
	failure int
)

func (failure) Error() string  { return "as an error" }
func (failure) String() string { return "as a Stringer" }

func compare(t rapid.TB, verbs []string, operands ...any) {
	t.Helper()
	for _, verb := range verbs {
		for _, operand := range operands {
			format := "é 100%% " + verb + "."
			if got, want := say.Sprintf(format, operand), fmt.Sprintf(format, operand); got != want {
				t.Errorf("%s of %#v is %q, want %q", verb, operand, got, want)
			}
		}
	}
}

var (
	integerVerbs = []string{"%v", "%d", "%x", "%016x", "%020d", "%02d", "%4d", "%T"}
	stringVerbs  = []string{"%v", "%s", "%q", "%x", "%6s", "%.3q", "%.0s", "%8.2s", "%T"}
)

func TestSprintfMatchesFmt(t *testing.T) {
	compare(t, []string{"%v", "%t", "%T"}, true, false, flag(true), nil)
	compare(t, integerVerbs, int64(math.MinInt64), uint64(math.MaxUint64), uintptr(7), failure(-3))
	compare(t, stringVerbs, io.EOF, failure(1), &fs.PathError{Op: "open", Path: "\xff", Err: io.EOF})
	compare(t, []string{"%s", "%d", "%q"}, nil)

	rapid.Check(t, func(t *rapid.T) {
		n := rapid.Int64().Draw(t, "n")
		compare(t, integerVerbs, n, int(n), int8(n), uint8(n), int32(n), uint64(n), count(n), time.Duration(n))
		s := rapid.String().Draw(t, "s") + string(rapid.SliceOf(rapid.Byte()).Draw(t, "bytes"))
		compare(t, stringVerbs, s, name(s), errors.New(s), time.Duration(n))
	})
}

func TestOtherOperandsAreMarked(t *testing.T) {
	const want = "%!v(float64) %!v([]int) %!q(int32) %!d(MISSING)"
	args := []any{1.5, []int{1}, 'a'}
	if got := say.Sprintf("%v %v %q %d", args...); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestListMatchesFmt(t *testing.T) {
	got := say.List("%q", []name{"a b", ""}) + say.List("%v", []time.Month{1, 2}) + say.List[int]("%d", nil)
	if want := fmt.Sprintf("%q%v%d", []name{"a b", ""}, []time.Month{1, 2}, []int{}); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestErrorfWrapsLikeFmt(t *testing.T) {
	all := func(err error) []error {
		if several, ok := err.(interface{ Unwrap() []error }); ok {
			return several.Unwrap()
		}
		return nil
	}
	for _, format := range []string{"%v: %v", "%w: %v", "%s: %w", "%w: %w"} {
		for _, args := range [][]any{{io.EOF, fs.ErrExist}, {io.EOF, nil}} {
			got, want := say.Errorf(format, args...), fmt.Errorf(format, args...)
			if got.Error() != want.Error() || errors.Is(got, io.EOF) != errors.Is(want, io.EOF) {
				t.Errorf("%s of %v is %#v, want %#v", format, args, got, want)
			}
			sameCauses := errors.Is(errors.Unwrap(got), errors.Unwrap(want)) && slices.Equal(all(got), all(want))
			if args[1] != nil && !sameCauses {
				t.Errorf("%s of %v is %#v, want the causes of %#v", format, args, got, want)
			}
		}
	}
}
