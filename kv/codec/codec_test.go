package codec

import (
	"errors"
	"math"
	"reflect"
	"strings"
	"testing"

	"github.com/castaway-kv/castaway/kv"
)

// fill sets everything in v to a value of its own that is not zero.
func fill(v reflect.Value, counter *int) {
	*counter++
	switch {
	case v.CanInt():
		v.SetInt(-int64(*counter))
	case v.CanUint():
		v.SetUint(uint64(*counter))
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.Kind() == reflect.String:
		v.SetString(strings.Repeat("\xff", *counter))
	case v.Kind() == reflect.Interface:
		v.Set(reflect.ValueOf(kv.PutResponse{}))
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), counter)
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 2, 2))
		fill(v.Index(0), counter)
		fill(v.Index(1), counter)
	default:
		for _, field := range v.Fields() {
			fill(field, counter)
		}
	}
}

func encode(dst []byte, r kv.Response) []byte {
	c := NewEncoder(dst)
	c.Response(&r)
	return c.Bytes()
}

func decode(input string) (r kv.Response, err error) {
	c := NewDecoder(input)
	c.Response(&r)
	return r, c.End()
}

func TestEveryFieldOfEveryResponse(t *testing.T) {
	for _, zero := range zeroResponses[1:] {
		full := reflect.New(reflect.TypeOf(zero)).Elem()
		fill(full, new(int))

		for _, want := range []kv.Response{nil, zero, full.Interface().(kv.Response)} {
			encoded := encode(nil, want)
			if got, err := decode(string(encoded)); err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("got %#v, %v; want %#v", got, err, want)
			}
			for n := range encoded {
				if _, err := decode(string(encoded[:n])); !errors.Is(err, ErrMalformed) {
					t.Errorf("%d bytes of %#v: %v", n, want, err)
				}
			}
			if n := testing.AllocsPerRun(10, func() { encode(encoded[:0], want) }); n > 0 {
				t.Errorf("encoding a %T allocates %v times", want, n)
			}
		}
	}
}

func TestMalformedResponses(t *testing.T) {
	for want, input := range map[string]string{
		"unknown kind":  "\x7f",
		"after its end": "\x00\x00",
		"does not end":  "\x05" + strings.Repeat("\x80", 10) + "\x00",
		"exceeds":       "\x01\x00\x00\x00\xff\xff\xff\xff\x0f",
		"nested":        strings.Repeat("\x04\x00\x00\x01", maxNesting+1) + "\x00",
	} {
		if _, err := decode(input); !errors.Is(err, ErrMalformed) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestDelta(t *testing.T) {
	values := []int64{0, 1, -1, math.MinInt64, math.MaxInt64}
	for _, base := range values {
		for _, want := range values {
			encoder := NewEncoder(nil)
			encoder.Delta(&want, base)

			var got int64
			new(NewDecoder(string(encoder.Bytes()))).Delta(&got, base)
			if got != want {
				t.Errorf("%d relative to %d is decoded as %d", want, base, got)
			}
		}
	}
}
