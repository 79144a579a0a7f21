package apitypes

import (
	"maps"
	"regexp"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/internal/lib/search"
	"github.com/fairlead-io/fairlead/runtime/internal/searchable"
)

// Match is a field of a message in which a search found a word.
type Match struct {
	// Field is name, id, key, from, subject, written, address, answer, sha256, remark, error, or the name of a property.
	Field string `json:"field"`
	// Value is the field's whole value, with credentials masked.
	Value string `json:"value"`
}

// masked returns a field as users see it. Matching the stored text would reveal a secret one
// character at a time.
func masked(field string) string { return credential.Declared().Text(mask.Data(field)) }

// Matched returns the fields in which the filter's Text and Search are found, for Message.Matched. The message
// must include its context and history.
func (m *MessageMatcher) Matched(msg *Message) (matched []Match) {
	found, _ := m.findText(msg)
	return matchesOf(found)
}

// MatchedExactly is like Matched, but Text and each word of Search must be a whole value. ok is false if they are not.
func (m *MessageMatcher) MatchedExactly(msg *Message) (matched []Match, ok bool) {
	if !m.Filter.HasText() {
		return nil, true
	}
	fields := maskFields(msg.fields())
	text, hasText := m.exactText.Find(fields)
	words, hasWords := m.exactSearch.Find(fields)
	return matchesOf(append(text, words...)), hasText && hasWords
}

func matchesOf(found []search.Field) (matched []Match) {
	for _, f := range found {
		if match := (Match{f.Name, f.Value}); !slices.Contains(matched, match) {
			matched = append(matched, match)
		}
	}
	return matched
}

// findText returns the masked fields that match Text and Search. ok is false if either does not match.
func (m *MessageMatcher) findText(msg *Message) (found []search.Field, ok bool) {
	if !m.Filter.HasText() {
		return nil, true
	}
	fields := msg.fields()
	if m.Filter.Text != "" {
		// The stored value must match too, or the mask itself would select messages.
		stored := slices.DeleteFunc(slices.Clone(fields), func(f search.Field) bool { return !m.text.Matches([]search.Field{f}) })
		if found, ok = m.text.Find(maskFields(stored)); !ok {
			return nil, false
		}
	}
	if m.Filter.Search == "" {
		return found, true
	}
	words, ok := m.search.Find(maskFields(append(fields, msg.errors()...)))
	return append(found, words...), ok
}

func maskFields(fields []search.Field) []search.Field {
	for i := range fields {
		fields[i].Value = masked(fields[i].Value)
	}
	return fields
}

// fields returns the fields that MessageFilter.Text searches, the most familiar first.
func (m *Message) fields() (fields searchable.Fields) {
	fields.Identity(m.ID, m.Name, m.Key)
	fields.Sender(m.From, m.Subject)
	for _, name := range slices.Sorted(maps.Keys(m.Context)) {
		fields.Property(name, m.Context[name])
	}
	for _, step := range m.History {
		fields.Delivery(step.Written, "")
		if step.Kind == StepProcessed {
			addProcessed(&fields, step.Text)
		}
		if step.Kind == StepDropped || step.Kind == StepDiscarded || step.Kind == StepAcknowledged {
			fields.Remark(step.Text)
		}
	}
	for _, port := range m.Ports {
		for _, r := range port.Receipts {
			fields.Delivery(r.Name, r.Answer)
			fields.Address(r.Address)
			if r.Response != nil {
				fields.Checksum(r.Response.SHA256)
			}
		}
	}
	for _, sum := range m.checksums() {
		fields.Checksum(sum)
	}
	return fields
}

// checksums returns the SHA-256 of each part that was received or sent.
func (m *Message) checksums() (sums []string) {
	parts := slices.Clip(m.Parts)
	for _, port := range m.Ports {
		for _, r := range port.Receipts {
			parts = append(parts, r.Parts...)
		}
	}
	for _, part := range parts {
		sums = append(sums, part.SHA256)
	}
	return sums
}

// processedName matches the start of a property in the text of a processed step.
var processedName = regexp.MustCompile(`(?:^|, )([\w-]+\.[^\s=,]+)=`)

func addProcessed(fields *searchable.Fields, text string) {
	for _, at := range slices.Backward(processedName.FindAllStringSubmatchIndex(text, -1)) {
		fields.Property(text[at[2]:at[3]], text[at[1]:])
		text = text[:at[0]]
	}
}

// errors returns the further fields that MessageFilter.Search searches. Displaying an error unescapes it, so it is
// masked before as well as after.
func (m *Message) errors() (fields searchable.Fields) {
	fields.Error(masked(m.Reason))
	for _, attempt := range m.Attempts {
		fields.Error(masked(attempt.Error))
	}
	for _, step := range m.History {
		if step.Kind == StepFailed || step.Kind == StepSuspended {
			fields.Error(masked(step.Text))
		}
	}
	return fields
}
