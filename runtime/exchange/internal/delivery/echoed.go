package delivery

import (
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
)

// maskedError replaces the text of an error and keeps its kind.
type maskedError struct {
	text string
	err  error
}

func (e *maskedError) Error() string { return e.text }
func (e *maskedError) Unwrap() error { return e.err }

// hideEchoed masks the credentials among a message's properties in a port's error, which may quote
// the destination. Adapters cannot do that for the names that the user has added.
func hideEchoed(err error, properties map[string]string, hide func(map[string]string) map[string]string) error {
	if err == nil {
		return nil
	}
	if mask := echoMask(properties, hide); mask != nil {
		return &maskedError{mask.Replace(err.Error()), err}
	}
	return err
}

// echoMask returns a replacer for the credentials among a message's properties, or nil if there are none.
func echoMask(properties map[string]string, hide func(map[string]string) map[string]string) *strings.Replacer {
	if hide == nil {
		return nil
	}
	var pairs []string
	values := credential.Echoable(properties, hide(properties))
	if len(values) == 0 {
		return nil
	}
	for _, spelling := range credential.Spellings(values) {
		pairs = append(pairs, spelling, credential.Mask)
	}
	return strings.NewReplacer(pairs...)
}
