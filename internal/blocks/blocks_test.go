package blocks

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"pgregory.net/rapid"
)

const kind, version = "castaway test", 3

// encode writes the number of strings, then each string.
func encode(t rapid.TB, texts []string) []byte {
	t.Helper()
	var out bytes.Buffer
	w := NewWriter(&out, kind, version)
	w.Uvarint(uint64(len(texts)))
	for _, s := range texts {
		w.Text(s)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func decode(in io.Reader) ([]string, error) {
	r := NewReader(in, kind, version)
	var texts []string
	for n := r.Uvarint(1 << 20); n > 0 && r.Err() == nil; n-- {
		texts = append(texts, r.Text(1<<20))
	}
	if err := r.Close(); err != nil {
		return nil, err
	}
	return texts, nil
}

var someTexts = rapid.SliceOfN(rapid.Custom(func(t *rapid.T) string {
	n := rapid.OneOf(rapid.IntRange(0, 20), rapid.IntRange(BlockSize-20, 2*BlockSize+20)).Draw(t, "length")
	return strings.Repeat(string(rapid.Byte().Draw(t, "byte")), n)
}), 0, 5)

func TestReaderInvertsWriter(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := someTexts.Draw(t, "texts")
		encoded := encode(t, want)
		// Bytes after the end mark stay in the stream.
		in := bytes.NewReader(append(bytes.Clone(encoded), "rest"...))
		got, err := decode(iotest.HalfReader(in))
		if err != nil || len(got) != len(want) || strings.Join(got, "|") != strings.Join(want, "|") {
			t.Fatalf("%d texts (%v), want %d", len(got), err, len(want))
		}
		if rest, _ := io.ReadAll(in); string(rest) != "rest" {
			t.Fatalf("%q is left", rest)
		}
	})
}

func TestBlocksThatAreExactlyFull(t *testing.T) {
	for length := BlockSize - 6; length <= BlockSize+2; length++ {
		want := strings.Repeat("x", length)
		if got, err := decode(bytes.NewReader(encode(t, []string{want}))); err != nil || got[0] != want {
			t.Fatalf("%d: %v", length, err)
		}
	}
}

// Every flipped byte, truncation and reordering of blocks is detected.
func TestDamageIsFound(t *testing.T) {
	whole := encode(t, []string{"a", strings.Repeat("b", 2*BlockSize), "c"})
	refuse := func(why string, damaged []byte) {
		t.Helper()
		if got, err := decode(bytes.NewReader(damaged)); !errors.Is(err, ErrDamaged) || got != nil {
			t.Fatalf("%s: %v", why, err)
		}
	}

	for _, i := range []int{0, len(kind), 15, 16, 19, 20, 30, 70_000, 100_000, len(whole) - 9, len(whole) - 8, len(whole) - 4, len(whole) - 1} {
		damaged := bytes.Clone(whole)
		damaged[i] ^= 0x10
		refuse("a flipped bit", damaged)
		refuse("truncated", whole[:i])
	}

	refuse("truncated before the version", whole[:len(kind)+1])

	start := len(kind) + 2
	size := headerSize + BlockSize
	first := whole[start : start+size]
	second := whole[start+size : start+2*size]
	refuse("swapped", bytes.Join([][]byte{whole[:start], second, first, whole[start+2*size:]}, nil))
	refuse("doubled", bytes.Join([][]byte{whole[:start+size], whole[start:]}, nil))
	refuse("lost", bytes.Join([][]byte{whole[:start], whole[start+size:]}, nil))
}

func TestErrorsNameTheOffset(t *testing.T) {
	whole := encode(t, []string{"abc"})
	for _, tc := range []struct {
		encoded string
		want    string
	}{
		{"", `castaway test is damaged: block 0, byte 0: the stream ends here`},
		{"castaway x\x01\x01\x01\x01\x01\x01", `castaway test is damaged: block 0, byte 15: begins with "castaway x\x01\x01\x01\x01": this is not a castaway test`},
		{"castaway test\n\x02", `castaway test has format version 2 instead of 3, so it was written by an unknown version`},
		{"castaway test\n\x03\x00\x00\x01\x01----", `castaway test is damaged: block 1, byte 23: a block of 16842752 bytes, expected at most 65536`},
		{string(whole[:25]), `castaway test is damaged: block 1, byte 25: the stream ends here`},
		{string(whole[:len(whole)-1]) + "?", `castaway test is damaged: block 2, byte 36: the checksum is 3f`},
	} {
		if _, err := decode(strings.NewReader(tc.encoded)); err == nil || !strings.HasPrefix(err.Error(), tc.want) {
			t.Errorf("%.20q\ngot  %v\nwant %v", tc.encoded, err, tc.want)
		}
	}
}

func TestValuesOutOfBounds(t *testing.T) {
	for _, tc := range []struct {
		write func(*Writer)
		read  func(*Reader)
		want  string
	}{
		{func(w *Writer) { w.Uvarint(8) }, func(r *Reader) { r.Uvarint(7) }, "byte 24: the number 8, expected at most 7"},
		{func(w *Writer) { w.Text("abcd") }, func(r *Reader) { r.Text(3) }, "the number 4, expected at most 3"},
		{func(w *Writer) { w.Uvarint(5) }, func(r *Reader) { r.Text(9) }, "block 2, byte 32: ends too early"},
		{func(w *Writer) { w.Uvarint(5); w.Uvarint(6) }, func(r *Reader) { r.Uvarint(9) }, "1 bytes more than expected"},
		{func(w *Writer) { w.write("\x80\x00") }, func(r *Reader) { r.Uvarint(9) }, "longer than it needs to be"},
		{func(w *Writer) { w.write(strings.Repeat("\xff", 10)) }, func(r *Reader) { r.Uvarint(9) }, "more than 64 bits"},
		{func(w *Writer) { w.write(strings.Repeat("\xff", 9) + "\x02") }, func(r *Reader) { r.Uvarint(9) }, "more than 64 bits"},
		{func(w *Writer) { w.flush(); w.flush() }, func(*Reader) {}, ""},
		{func(w *Writer) { w.Uvarint(1); w.flush(); w.Uvarint(2) }, func(r *Reader) { r.Uvarint(9); r.Uvarint(9) }, "a block after one of 1 bytes"},
	} {
		var out bytes.Buffer
		w := NewWriter(&out, kind, version)
		tc.write(w)
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}

		r := NewReader(&out, kind, version)
		tc.read(r)
		err := r.Close()
		if tc.want == "" && err == nil {
			continue
		}
		if !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("got %v, want %q", err, tc.want)
		}
	}
}

// I/O errors are returned unchanged, by the reader and the writer.
func TestIOErrors(t *testing.T) {
	errIO := errors.New("the disk is on fire")
	r := NewReader(iotest.ErrReader(errIO), kind, version)
	r.Uvarint(9)
	if err := r.Close(); !errors.Is(err, errIO) || errors.Is(err, ErrDamaged) {
		t.Errorf("reading: %v", err)
	}
	w := NewWriter(failingWriter{errIO}, kind, version)
	w.Text(strings.Repeat("x", 3*BlockSize))
	if err := w.Close(); !errors.Is(err, errIO) {
		t.Errorf("writing: %v", err)
	}
}

type failingWriter struct{ err error }

func (w failingWriter) Write([]byte) (int, error) { return 0, w.err }
