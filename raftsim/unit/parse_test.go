package unit

import (
	"testing"

	"pgregory.net/rapid"
)

func TestTimes(t *testing.T) {
	tests := []struct {
		text string
		want Time
		back string
	}{
		{"0s", 0, "0s"},
		{"0.0ns", 0, "0s"},
		{"1ns", 1, "1ns"},
		{"1us", 1000, "1us"},
		{"1µs", 1000, "1us"},
		{"1500ns", 1500, "1.5us"},
		{"1.50ms", 1_500_000, "1.5ms"},
		{"0.000000001s", 1, "1ns"},
		{"1.000000001s", 1_000_000_001, "1.000000001s"},
		{"1m", 60_000_000_000, "60s"},
		{"0.5m", 30_000_000_000, "30s"},
		{"0.0000000005m", 30, "30ns"},
		{"0.00000000005m", 3, "3ns"},
		{"60m", MaxDuration, "3600s"},
	}

	for _, test := range tests {
		got, err := ParseTime(test.text)
		if err != nil || got != test.want || got.String() != test.back {
			t.Errorf("%s is %d ns, %v, printed as %s; want %d, %s", test.text, got, err, got.String(), test.want, test.back)
		}
	}

	for _, text := range []string{"", "s", "1", "1h", "1.s", "1,5s", "+1s", "1e3s", "0.00000000051m", "0.0000000000001m", "1msx"} {
		if got, err := ParseTime(text); err == nil {
			t.Errorf("%q is %d ns; want an error", text, got)
		}
	}
}

func TestTimesAreExact(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := Time(rapid.Int64Range(0, int64(MaxDuration)).Draw(t, "time"))
		if got, err := ParseTime(want.String()); err != nil || got != want {
			t.Fatalf("%d ns is printed as %s and read as %d, %v", want, want.String(), got, err)
		}
		probability := PerMillion(rapid.Uint32Range(0, uint32(Always)).Draw(t, "chance"))
		if got, err := ParsePercent(probability.String()); err != nil || got != probability {
			t.Fatalf("%d is printed as %s and read as %d, %v", probability, probability.String(), got, err)
		}
	})
}
