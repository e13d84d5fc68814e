package monitor

import (
	"fmt"
	"reflect"

	"github.com/castaway-kv/castaway/raft"
)

// codecInterval is how many of the frequent messages are received for each one that is encoded.
const codecInterval = 32

// checkCodec checks that the received message would survive a real network, and that damage to it would be noticed.
func (m *monitor) checkCodec() {
	m.received++
	interval := 4
	if kind := raft.KindOf(m.message); kind == raft.KindAppendEntries || kind == raft.KindAppendEntriesReply {
		interval = codecInterval
	}
	if m.received%interval != 0 {
		return
	}

	// The prefix checks that the encoding does not depend on what the buffer already holds.
	const prefix = "earlier message"
	b := raft.AppendMessage([]byte(prefix), m.from, m.ID(), m.message)[len(prefix):]
	got, err := raft.DecodeMessage(b, m.ID())
	// DeepEqual is fast, but tells empty slices from nil.
	isSame := reflect.DeepEqual(got.Message, m.message) ||
		fmt.Sprintf("%+v", got.Message) == fmt.Sprintf("%+v", m.message)
	if err != nil || got.From != m.from || !isSame {
		m.fail(messages, "encodes %+v, and decodes it as %+v with the error %v", m.message, got.Message, err)
	}

	// Sometimes flip a bit, truncate the message or misdeliver it. The clock serves as a random position.
	receiver := m.ID()
	at := int(m.now/1000) % len(b)
	switch m.received / codecInterval % 8 { // the kinds of damage take turns
	case 0:
		b[at] ^= 1 << m.choose(8)
	case 1:
		b = b[:at]
	case 2:
		receiver++
	default:
		return
	}
	if _, err := raft.DecodeMessage(b, receiver); err == nil {
		m.fail(messages, "decodes a message that is damaged, or for another member")
	}
}
