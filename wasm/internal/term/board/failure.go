package board

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/castaway-kv/castaway/kv"
	"github.com/castaway-kv/castaway/report/figure"
	"github.com/castaway-kv/castaway/wasm/internal/term/ctl"
)

// Failure explains why a transaction ran its failure branch.
type Failure struct {
	// Comparison is the first compare that was false. It is missing if the keys could not be read any more.
	Comparison *figure.Comparison `json:"comparison,omitempty"`
	// Outcome is "no new revision", or names the revision that the failure branch wrote.
	Outcome string `json:"outcome"`
	// Text is the explanation, as one paragraph.
	Text []Phrase `json:"text"`

	// key is the key for which the compare was false.
	key string
	// actual is the key's revision that was compared, and expected the one that it should have equalled. They are 0
	// if the compare was of another kind.
	expected, actual kv.Revision
}

// Phrase is a part of a paragraph. Keys and values can contain anything, so there is no markup.
type Phrase struct {
	Text string `json:"text"`
	Code bool   `json:"code,omitempty"`
}

// maxComparedKeys is how many keys are searched for one that makes a compare false, or that resembles a missing one.
const maxComparedKeys = 1000

// RecordTxn takes the result of a transaction. If a compare was false, Figures explains that until the next call, and
// RecordTxn returns a short form, such as "the mod revision of stock is 9, not 6", or "" if the reason can't be found.
func (b *Board) RecordTxn(ctx context.Context, request kv.TxnRequest, response kv.TxnResponse, err error) string {
	var f *Failure
	var note string
	if err == nil && !response.Succeeded {
		f, note = b.explain(ctx, request, response)
	}

	b.mu.Lock()
	defer b.mu.Unlock()
	b.failure = f
	return note
}

// explain finds out why a transaction failed, by reading the compared keys at the revision that it saw.
func (b *Board) explain(ctx context.Context, request kv.TxnRequest, response kv.TxnResponse) (f *Failure, note string) {
	f = &Failure{Outcome: "no new revision"}
	seen := response.Revision
	wrote := kv.Wrote(response)
	if wrote {
		f.Outcome = fmt.Sprint("new revision ", response.Revision)
		// The compares saw the store before the failure branch wrote.
		seen--
	}

	if m, found := b.findMismatch(ctx, request.Compare, seen); found {
		if !m.exists() && m.End == "" {
			m.similarKey = b.findSimilarKey(ctx, m.Key, seen)
		}
		note = m.note()
		m.explain(f)
	} else {
		f.say("One of the compares was false, but the keys couldn’t be read to find out which. ")
	}

	f.describeBranch(request.Failure)
	if wrote {
		f.say(", which created revision %d.", response.Revision)
	} else {
		f.say(", and nothing was written.")
	}
	return f, note
}

func (f *Failure) say(format string, args ...any) {
	f.Text = append(f.Text, Phrase{Text: fmt.Sprintf(format, args...)})
}

func (f *Failure) code(text string) { f.Text = append(f.Text, Phrase{Text: text, Code: true}) }

func (f *Failure) describeBranch(requests []kv.Request) {
	switch len(requests) {
	case 0:
		f.say("The failure branch was empty")
	case 1:
		f.say("As a result, only ")
		f.code(display(kv.Command(requests[0]), maxText))
		f.say(" ran")
	default:
		f.say("As a result, only the %d failure requests ran", len(requests))
	}
}

// mismatch is a compare that was false.
type mismatch struct {
	kv.Finding
	// similarKey is an existing key that the user may have meant instead of a missing one, or "".
	similarKey string
}

func (m mismatch) exists() bool { return m.Cause != kv.Missing }

// findMismatch returns the first compare that was false at a revision.
func (b *Board) findMismatch(ctx context.Context, compares []kv.Compare, at kv.Revision) (mismatch, bool) {
	for _, c := range compares {
		r, err := b.call[kv.RangeResponse](ctx, kv.RangeRequest{
			Span: c.Span(), Revision: at, Limit: maxComparedKeys,
			KeysOnly: c.Target != kv.TargetValue && c.Target != kv.TargetLease,
		})
		if err != nil {
			break
		}
		if f := c.Explain(r.KVs); f.Failed {
			return mismatch{Finding: f}, true
		}
	}
	return mismatch{}, false
}

// findSimilarKey returns a key that differed from the missing one at a revision only in case, or in slashes at its
// ends, or "". Tutorials disagree on whether keys begin with a slash, so a user who mixes two of them gets both forms.
func (b *Board) findSimilarKey(ctx context.Context, missing string, at kv.Revision) string {
	all := kv.RangeRequest{Span: kv.Prefix(""), Revision: at, Limit: maxComparedKeys, KeysOnly: true}
	r, err := b.call[kv.RangeResponse](ctx, all)
	if err != nil {
		return "" // the explanation is true without the hint
	}

	for _, pair := range r.KVs {
		if strings.EqualFold(strings.Trim(pair.Key, "/"), strings.Trim(missing, "/")) {
			return pair.Key
		}
	}
	return ""
}

// sign returns one side of the compare: the number, or the value if values are compared.
func (m mismatch) sign(number int64, value string) figure.Value {
	switch {
	case m.Target == kv.TargetValue:
		if start := m.differenceStart(); start > 0 {
			return figure.Value{Text: "…" + display(value[start:], maxShortText)}
		}
		return figure.Value{Text: display(value, maxShortText)}
	case m.Target == kv.TargetLease && number != 0:
		return figure.Value{Text: ctl.FormatLease(kv.LeaseID(number))}
	}
	isRevision := m.Target == kv.TargetCreate || m.Target == kv.TargetMod
	return figure.Value{Text: strconv.FormatInt(number, 10), IsRevision: isRevision}
}

// differenceStart returns how many bytes of the two values to omit, so that their difference survives shortening.
func (m mismatch) differenceStart() int {
	n := 0
	for n < min(len(m.Value), len(m.Pair.Value)) && m.Value[n] == m.Pair.Value[n] {
		n++
	}

	if n < maxShortText || m.Value == m.Pair.Value {
		return 0
	}
	// Keep some of the common text before the difference, and start at a whole character.
	n -= maxShortText / 2
	for n > 0 && !utf8.RuneStart(m.Value[n]) {
		n--
	}
	return n
}

func (m mismatch) expected() figure.Value { return m.sign(m.Number, m.Value) }

func (m mismatch) actual() figure.Value {
	if m.Target == kv.TargetValue && !m.exists() {
		return figure.Value{Text: "no key"}
	}
	return m.sign(m.Target.Number(m.Pair), m.Pair.Value)
}

// note returns the reason in a few words.
func (m mismatch) note() string {
	key := display(m.Pair.Key, maxShortText)
	switch {
	case !m.exists() && m.End != "":
		return "the range has no keys"
	case m.similarKey != "":
		return key + " does not exist, but " + display(m.similarKey, maxShortText) + " does"
	case !m.exists():
		return key + " does not exist"
	// Comparing a revision or the version with 0 is the idiom for "the key does not exist".
	case m.Number == 0 && m.Operator == kv.Equal && m.Target != kv.TargetValue && m.Target != kv.TargetLease:
		return key + " already exists"
	}

	text := fmt.Sprintf("the %s of %s is %s", m.Target.FieldName(), key, m.actual().Text)
	switch expected := m.expected().Text; {
	case m.Operator == kv.Greater:
		return text + ", not greater than " + expected + m.orderRemark()
	case m.Operator == kv.Less:
		return text + ", not less than " + expected + m.orderRemark()
	case m.Operator == kv.NotEqual:
		return text
	// The values differ, but look the same once they are shortened.
	case expected == m.actual().Text:
		return "the value of " + key + " differs after the first characters"
	default:
		return text + ", not " + expected
	}
}

// orderRemark explains why 10 is less than 9, if that made the compare false.
func (m mismatch) orderRemark() string {
	if m.Cause == kv.ByteOrder {
		return " (values are compared as bytes, not as numbers)"
	}
	return ""
}

// explain fills in the parts of f that are about the compare.
func (m mismatch) explain(f *Failure) {
	subject := fmt.Sprintf("%v(%s)", m.Target, quoteClipped(m.Key))
	if m.End != "" {
		subject = fmt.Sprintf("%v(%s)", m.Target, display(m.Span().String(), maxShortText))
	}

	f.key = m.Pair.Key
	f.Comparison = &figure.Comparison{
		Subject: subject, Operator: strings.Replace(m.Operator.String(), "!=", "≠", 1),
		Expected: m.expected(), Actual: m.actual(),
	}
	if m.actual().IsRevision && m.Operator == kv.Equal {
		f.expected = kv.Revision(m.Number)
		f.actual = kv.Revision(m.Target.Number(m.Pair))
	}

	operand := m.Value
	if m.Target != kv.TargetValue {
		operand = m.expected().Text
	}
	f.say("The compare ")
	f.code(fmt.Sprintf("%s %v %s", subject, m.Operator, quoteClipped(operand)))
	f.say(" was false: ")
	if m.End != "" && !m.exists() {
		f.say("the range had no keys")
	} else {
		f.code(display(m.Pair.Key, maxShortText))
	}
	m.describeKey(f)
	f.say(". ")
}

// describeKey completes a sentence that begins with the key.
func (m mismatch) describeKey(f *Failure) {
	if !m.exists() && m.End == "" {
		f.say(" did not exist")
	}
	if m.similarKey != "" {
		f.say(" (but ")
		f.code(display(m.similarKey, maxShortText))
		f.say(" did)")
	}

	switch p := m.Pair; {
	case !m.exists() && m.Target == kv.TargetValue:
		f.say(", and comparing a missing key’s value always fails")
	case !m.exists():
		f.say(", so the %s counted as 0", m.Target.FieldName())
	case m.Target == kv.TargetCreate:
		f.say(" already existed, created at revision %d", p.CreateRevision)
	case m.Target == kv.TargetVersion && p.Version == 1:
		f.say(" was created at revision %d and hadn’t been written since", p.ModRevision)
	case m.Target == kv.TargetVersion:
		f.say(" had been written %d times, counting from its creation at revision %d", p.Version, p.CreateRevision)
	case m.Target == kv.TargetLease && p.Lease == 0:
		f.say(" had no lease")
	case m.Target == kv.TargetLease:
		f.say(" was attached to lease %s", ctl.FormatLease(p.Lease))
	case m.Target == kv.TargetValue:
		f.say(" had been set to ")
		f.code(display(p.Value, maxShortText))
		f.say(" at revision %d%s", p.ModRevision, m.orderRemark())
	default:
		f.say(" was last written at revision %d", p.ModRevision)
	}
}

// quoteClipped returns the beginning of a text in double quotes, as in etcdctl's compares.
func quoteClipped(text string) string {
	for i := range text {
		if i >= maxShortText {
			return strconv.Quote(text[:i]) + "…"
		}
	}
	return strconv.Quote(text)
}
