package tracking

import (
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// skimmer decodes only what [Entry.addFields] needs. The writer indexes every step, and decoding the facts' JSON
// would cost it several times as much.
type skimmer struct {
	context map[string]string
	receipt apitypes.DeliveryReceipt
	parts   []apitypes.Checksum
}

// skim returns a step that is valid until the next call.
func (s *skimmer) skim(payload []byte) (Entry, error) {
	if s.context == nil {
		s.context = map[string]string{}
	}
	clear(s.context)
	r := reader[string]{rest: string(payload[8:])}
	e := Entry{
		Message: r.bytes(), Location: r.bytes(), Key: r.bytes(), Kind: r.bytes(),
		Node: r.bytes(), Port: r.bytes(), Text: r.bytes(), Name: r.bytes(), Context: s.context,
	}
	_, _ = r.number(), r.number()
	for n := r.number(); n > 0 && !r.bad; n-- {
		switch key, value := r.bytes(), r.bytes(); {
		case key != factsKey:
			s.context[key] = value
		case strings.Contains(value, `\`): // a string has escapes
			return decodeEntry(payload)
		default:
			e.Facts = s.skimFacts(value)
		}
	}
	if r.bad {
		return Entry{}, errDamaged
	}
	return e, nil
}

func (s *skimmer) skimFacts(facts string) Facts {
	s.parts = s.parts[:0]
	for part := range strings.SplitSeq(between(facts, `"parts":[{`, "}]"), "},{") {
		s.parts = append(s.parts, apitypes.Checksum{SHA256: between(part, `"sha256":"`, `"`)})
	}
	s.receipt = apitypes.DeliveryReceipt{Address: between(facts, `"address":"`, `"`), Answer: between(facts, `"answer":"`, `"`), Parts: s.parts}
	if response := between(facts, `"response":{`, "}"); response != "" {
		s.receipt.Response = &apitypes.Checksum{SHA256: between(response, `"sha256":"`, `"`)}
	}
	return Facts{Receipt: &s.receipt}
}

// between returns the text between the first start and the next end, or "".
func between(text, start, end string) string {
	_, rest, _ := strings.Cut(text, start)
	inner, _, _ := strings.Cut(rest, end)
	return inner
}
