package sdk

import (
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
)

// withoutMessageValues prepares an outage's error for the port's state and the log. The destination
// may have echoed a credential, and only the runtime knows the names that the user has declared.
// An outage does not depend on the message, so every header, parameter and custom value is hidden.
func withoutMessageValues(err error, m *Message) error {
	if err == nil || !IsDisconnected(err) {
		return err
	}
	shown := make(map[string]string, len(m.Context))
	for name, value := range m.Context {
		shown[name] = credential.Names(nil).Property(name, value)
		if shown[name] != value {
			continue // already masked
		}
		headerOrParameter := strings.Contains(name, ".header.") || strings.Contains(name, ".query.")
		if headerOrParameter || strings.HasPrefix(name, "custom.") {
			shown[name] = credential.Withheld
		}
	}
	if text := credential.Hide(err.Error(), credential.Echoable(m.Context, shown)...); text != err.Error() {
		return &maskedError{text, err}
	}
	return err
}

// maskedError replaces the text of an error and keeps its kind.
type maskedError struct {
	text string
	err  error
}

func (e *maskedError) Error() string { return e.text }
func (e *maskedError) Unwrap() error { return e.err }
