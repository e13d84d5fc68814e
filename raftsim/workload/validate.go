package workload

import (
	"fmt"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/raftsim/unit"
)

// checkNotNegative returns an error, prefixed with the name in field, if n is negative.
func checkNotNegative(field string, n int) error {
	if n < 0 {
		return fmt.Errorf("%s: %d is less than 0", field, n)
	}
	return nil
}

// checkBetween returns an error, prefixed with the name in field, unless low <= n <= high.
func checkBetween(field string, n, low, high int64) error {
	if n < low || n > high {
		return fmt.Errorf("%s: %d is not between %d and %d", field, n, low, high)
	}
	return nil
}

// checkNotEmpty returns an error, prefixed with the name in field, if text is empty.
func checkNotEmpty(field, text string) error {
	if text == "" {
		return fmt.Errorf("%s: it is empty", field)
	}
	return nil
}

// checkProbability returns an error, prefixed with the name in field, if c exceeds 100%.
func checkProbability(field string, c unit.PerMillion) error {
	if c > unit.Always {
		return fmt.Errorf("%s: %d millionths are more than 100%%", field, c)
	}
	return nil
}

// checkRange returns an error, prefixed with the name in field, if s is not a valid range of durations.
func checkRange(field string, s unit.Range) error {
	if err := s.Validate(); err != nil {
		return fmt.Errorf("%s: %w", field, err)
	}
	return nil
}

// maxTTL limits the TTL of workloads' leases to one hour.
const maxTTL = kv.TTL(unit.MaxDuration / unit.Second)

// checkTTL returns an error unless ttl is between 1 and maxTTL seconds.
func checkTTL(ttl kv.TTL) error {
	if ttl < 1 || ttl > maxTTL {
		return fmt.Errorf("ttl: %d s is not between 1 and %d", ttl, maxTTL)
	}
	return nil
}
