package mq

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/oncekey"
)

// Prefixes of item keys: the key contains a message ID or a place.
const (
	keyID    = "id:"
	keyPlace = "at:"
)

// key returns the item key, and the key that earlier versions used if it differs. Senders reuse
// IDs, such as an order number, so an ID is combined with a digest. A message without an ID gets
// a new key on every delivery.
func (s *Source) key(m *Message) (key, former string) {
	if m.Key != "" {
		return m.Key, ""
	}
	if m.Place != "" {
		return keyPlace + m.Place, ""
	}
	id := m.ID
	if s.cfg.IDHeader != "" {
		id = Text(m.Headers[s.cfg.IDHeader])
	}
	sum := digestOf(m)
	if id == "" {
		return oncekey.New(hex.EncodeToString(sum[:])), ""
	}
	former = keyID + validUTF8(id)
	return former + "#" + hex.EncodeToString(sum[:]), former
}

// digest distinguishes messages that have the same ID.
type digest [12]byte

// digestOf hashes the parts of a message that stay the same when it is redelivered or sent again.
// Item keys contain the result, so changing it duplicates messages in flight during an upgrade.
func digestOf(m *Message) digest {
	var fields []byte
	add := func(s string) { fields = append(binary.AppendUvarint(fields, uint64(len(s))), s...) }
	for _, property := range []string{m.ContentType, m.CorrelationID, m.ReplyTo, m.GroupID, m.Type, m.Subject, m.AppID} {
		add(property)
	}
	for _, name := range slices.Sorted(maps.Keys(m.Headers)) {
		if !variesByAttempt(name) {
			add(name)
			add(Text(m.Headers[name]))
		}
	}
	h := sha256.New()
	h.Write(binary.AppendUvarint(nil, uint64(len(fields))))
	h.Write(fields)
	h.Write(m.Body)
	return digest(h.Sum(nil))
}

// variesByAttempt reports whether a broker, a tracer or this adapter may change the header
// between two attempts to send or deliver one message.
func variesByAttempt(header string) bool {
	switch strings.ToLower(header) {
	case "x-death", "x-delivery-count", "x-acquired-count", "x-received-from", "x-shovelled", "timestamp_in_ms",
		"jmsxdeliverycount", "traceparent", "tracestate", "diagnostic-id",
		"fairlead-context-trace.traceparent": // from a port on a node of an earlier version
		return true
	}
	return header == headerRedelivered || header == headerDeadWhy ||
		slices.ContainsFunc([]string{"x-first-death-", "x-last-death-", "x-opt-", "_AMQ"}, func(prefix string) bool {
			return strings.HasPrefix(header, prefix)
		})
}
