package unit

import "testing"

func TestUnits(t *testing.T) {
	for _, test := range []struct{ got, want string }{
		{Time(0).String(), "0s"},
		{Time(7).String(), "7ns"},
		{(1500 * Microsecond).String(), "1.5ms"},
		{(90 * Second).String(), "90s"},
		{(-20 * Millisecond).String(), "-20ms"},
		{Range{Millisecond, Millisecond}.String(), "1ms"},
		{Range{Millisecond, Second}.String(), "1ms..1s"},
		{Always.String(), "100%"},
		{PerMillion(1).String(), "0.0001%"},
		{FormatSize(0), "0B"},
		{FormatSize(1000), "1000B"},
		{FormatSize(64 << 10), "64KiB"},
		{FormatSize(3 << 30), "3GiB"},
		{FormatRate(5), "+5ppm"},
		{FormatRate(-5), "-5ppm"},
	} {
		if test.got != test.want {
			t.Errorf("%s, want %s", test.got, test.want)
		}
	}
}
