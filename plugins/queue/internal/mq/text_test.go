package mq

import (
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func declaring(encoding, name string) string {
	return `<?xml version='1.0' encoding='` + encoding + `'?><a>` + name + `</a>`
}

var textAsBytes = map[string]string{
	declaring("ISO-8859-1", "Müller"):        declaring("UTF-8", "Müller"),
	declaring("ISO-8859-1", "Miller"):        declaring("ISO-8859-1", "Miller"),
	declaring("utf-16", "Miller"):            declaring("UTF-8", "Miller"),
	declaring("IBM037", "Miller"):            declaring("UTF-8", "Miller"),
	declaring("utf-8", "Müller"):             declaring("utf-8", "Müller"),
	"\uFEFF" + declaring("utf-16", "Müller"): "\uFEFF" + declaring("UTF-8", "Müller"),
	"\uFEFFencoding='latin1' ü":              "\uFEFFencoding='latin1' ü",
}

func TestDeclarationAgreesWithTheBytes(t *testing.T) {
	for text, want := range textAsBytes {
		m := &Message{Body: []byte(text)}
		if m.TextToBytes(); string(m.Body) != want {
			t.Errorf("%q became %q, want %q", text, m.Body, want)
		}
	}
}

func FuzzTextStaysTheSame(f *testing.F) {
	for text := range textAsBytes {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		m := &Message{Body: []byte(text)}
		m.TextToBytes()
		m.origin = &sdk.Message{Context: m.Properties}
		if m.BytesToText(); string(m.Body) != text {
			t.Errorf("%q came back as %q", text, m.Body)
		}
		changed := declaring("UTF-8", text)
		m.Body = []byte("\uFEFF" + changed)
		if m.BytesToText(); string(m.Body) != changed {
			t.Errorf("changed content became %q, want %q", m.Body, changed)
		}
	})
}
