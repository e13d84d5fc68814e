package grade

import (
	"regexp"
	"sync"
)

// lazyRegexp compiles a pattern when it's first needed. Compiling all of this package's patterns takes a millisecond or
// two, which every other castaway command would pay at startup.
func lazyRegexp(pattern string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })
}
