package history

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"
)

// notATime is the format of an error, with a field's name and value.
const notATime = "%s must be a number or a date such as 2031-02-03T04:05:06.7Z, found %s"

// stamp is a timestamp as a file writes it. A float64 alone would lose the nanoseconds of a Unix time.
type stamp struct {
	whole int64
	// fraction is at least 0 and less than 1.
	fraction float64
	// isDate is set if whole counts the seconds since 1970.
	isSet, isDate bool
}

func (s stamp) compare(other stamp) int {
	return cmp.Or(cmp.Compare(s.whole, other.whole), cmp.Compare(s.fraction, other.fraction))
}

func (s stamp) isZero() bool { return s.whole == 0 && s.fraction == 0 }

// isBefore reports whether both stamps are set, and s is the earlier one.
func (s stamp) isBefore(other stamp) bool { return s.isSet && other.isSet && s.compare(other) < 0 }

// String returns the number, or the time of day in UTC.
func (s stamp) String() string {
	fraction := strconv.FormatFloat(s.fraction, 'f', -1, 64)[1:]
	switch {
	case s.isDate:
		return fmt.Sprintf("%02d:%02d:%02d%s", s.whole/3600%24, s.whole/60%60, s.whole%60, fraction)
	case s.whole < 0 && s.fraction > 0:
		return strconv.FormatFloat(float64(s.whole)+s.fraction, 'f', -1, 64)
	}
	return strconv.FormatInt(s.whole, 10) + fraction
}

// takeStamp removes a field that must be a timestamp if it's present.
func takeStamp(r *record, name string) stamp {
	s, v := r.takeTime(name)
	if v != nil {
		r.failf(notATime, r.quote(name), quoteExcerpt(Text(v)))
	}
	return s
}

// takeTime removes a field and returns it as a timestamp. If it isn't one, takeTime returns its value instead.
func (r *record) takeTime(name string) (stamp, any) {
	f := r.takeField(name)
	if len(f.raw) > 0 && f.raw[0] >= '0' && f.raw[0] <= '9' { // decoding would round the number
		if s := parseDecimal(string(f.raw)); s.isSet {
			return s, nil
		}
	}

	v := r.decode(f)
	if s := r.parseStamp(v); s.isSet {
		return s, nil
	}
	return stamp{}, v
}

// parseStamp converts a number or a date. The result isn't set if v is neither.
func (r *record) parseStamp(v any) stamp {
	switch v := v.(type) {
	case int64:
		return stamp{whole: v, isSet: true}
	case string:
		mayBeDate := r.parseDate != nil && len(v) > len("2006-") && v[len("2006")] == '-'
		if mayBeDate {
			if seconds, nanoseconds, ok := r.parseDate(v); ok {
				return stamp{whole: seconds, fraction: float64(nanoseconds) / 1e9, isSet: true, isDate: true}
			}
		}
		return parseDecimal(v)
	}
	return stamp{}
}

// parseDecimal converts the text of a number.
func parseDecimal(text string) stamp {
	digits, decimals, hasPoint := strings.Cut(text, ".")
	if whole, err := strconv.ParseUint(digits, 10, 63); err == nil && strings.Trim(decimals, "0123456789") == "" {
		s := stamp{whole: int64(whole), isSet: true}
		if hasPoint {
			s.fraction, _ = strconv.ParseFloat("0."+decimals, 64) // these are digits
		}
		return s
	}

	f, err := strconv.ParseFloat(text, 64)
	switch {
	case err != nil, math.IsNaN(f), math.Abs(f) >= math.MaxInt64:
		return stamp{}
	case f > 0: // it has an exponent or a sign
		return parseDecimal(strconv.FormatFloat(f, 'f', -1, 64))
	}
	return stamp{whole: int64(math.Floor(f)), fraction: f - math.Floor(f), isSet: true}
}
