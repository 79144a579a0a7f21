package propertyrole

import "testing"

// Adapters from the first release do not declare where suspended items are stored.
func TestUndeclaredPlaceInfersStorage(t *testing.T) {
	for _, test := range []struct {
		name     string
		endpoint map[string]any
		context  map[string]string
		want     string
	}{
		{"a file", map[string]any{"directory": "/in"}, nil, "at its source, untouched: key"},
		{"a mail", map[string]any{"address": "mail.example"}, map[string]string{"mail.uid": "7"}, "in the mailbox, untouched"},
		{"a dead letter", map[string]any{"stream": "S", "dead_letter_subject": "dead"}, nil, "in the dead-letter queue, under the subject dead"},
		{"a stream message", map[string]any{"stream": "S"}, nil, "in stream S; it will not be redelivered"},
		{"something else", map[string]any{"address": "x.example"}, map[string]string{"webdav.name": "a"}, "at its source"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := UndeclaredSuspendedAt(test.endpoint, test.context, "key"); got != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}
