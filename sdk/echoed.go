package sdk

import (
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
)

// withoutMessageValues redacts a Disconnected error before it is logged and shown as the port's
// state. The destination may have echoed a credential from the message's properties. Only the
// runtime knows which properties the user has declared sensitive, so all headers, query parameters
// and custom properties are hidden. They are not needed to diagnose an outage.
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
