package rule

import "cmp"

// fraction is a value during an evaluation. It is in lowest terms, and its denominator is positive.
type fraction struct{ numerator, denominator int64 }

func whole(n int64) fraction { return fraction{n, 1} }

// newFraction returns a / b, or 0 if b is 0.
func newFraction(a, b int64) fraction {
	switch b {
	case 0:
		return whole(0)
	case 1:
		return whole(a)
	}

	divisor := a
	for rest := b; rest != 0; {
		divisor, rest = rest, divisor%rest
	}
	if (divisor < 0) != (b < 0) {
		divisor = -divisor
	}
	return fraction{a / divisor, b / divisor}
}

func (a fraction) plus(b fraction) fraction {
	return newFraction(a.numerator*b.denominator+b.numerator*a.denominator, a.denominator*b.denominator)
}

func (a fraction) negated() fraction { return fraction{-a.numerator, a.denominator} }

func (a fraction) times(b fraction) fraction {
	return newFraction(a.numerator*b.numerator, a.denominator*b.denominator)
}

func (a fraction) over(b fraction) fraction {
	return newFraction(a.numerator*b.denominator, a.denominator*b.numerator)
}

func (a fraction) compare(b fraction) int {
	return cmp.Compare(a.numerator*b.denominator, b.numerator*a.denominator)
}

// truncated rounds towards zero.
func (a fraction) truncated() fraction { return whole(a.numerator / a.denominator) }

func (a fraction) floor() fraction {
	if a.numerator%a.denominator < 0 {
		return a.truncated().plus(whole(-1))
	}
	return a.truncated()
}

func (a fraction) ceil() fraction { return a.negated().floor().negated() }
