package apitypes

import (
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/internal/lib/errtext"
)

// Match is a field of a message in which a search found a word.
type Match struct {
	// Field is name, id, key, from, subject, written, answer, sha256, error, or the name of a property.
	Field string `json:"field"`
	// Value is the field's whole value, with credentials masked.
	Value string `json:"value"`
}

// masked returns a field as users see it. Matching the stored text would reveal a secret one
// character at a time.
func masked(field string) string { return credential.Declared().Text(mask.Data(field)) }

// contains implements MessageFilter.Text for lowercase text.
func (m *Message) contains(text string) bool {
	in := func(field string) bool { return strings.Contains(strings.ToLower(field), text) }
	return slices.ContainsFunc(m.textFields(), func(field string) bool { return in(field) && in(masked(field)) })
}

// textFields returns the message's names and properties. Scripts resume and discard by
// MessageFilter.Text, so this list must not grow.
func (m *Message) textFields() []string {
	fields := []string{m.ID, m.Name, m.Key, m.From, m.Subject}
	for _, value := range m.Context {
		fields = append(fields, value)
	}
	for _, step := range m.History {
		fields = append(fields, step.Written)
		if step.Kind == StepProcessed {
			fields = append(fields, step.Text)
		}
	}
	return fields
}

// searchFields returns the message's names, properties and errors, masked, both as stored and as displayed.
func (m *Message) searchFields() []string {
	fields := append(m.textFields(), m.Reason)
	for _, attempt := range m.Attempts {
		fields = append(fields, attempt.Error)
	}
	for _, step := range m.History {
		if step.Kind == StepFailed || step.Kind == StepSuspended {
			fields = append(fields, step.Text)
		}
	}
	for i := range fields {
		fields[i] = masked(fields[i])
		if shown := errtext.Readable(fields[i]); shown != fields[i] {
			fields = append(fields, masked(shown))
		}
	}
	return fields
}
