package sdk

import "github.com/fairlead-io/fairlead/internal/contract/itemcontext"

// fileNamePlaceholder is the name of the placeholder {{filename}}. Its value is derived when a
// template is expanded and is never stored, so it also works for messages that older versions
// received, suspended or queued.
const fileNamePlaceholder = "filename"

// fileNameOf returns the value of {{filename}}, which is always a single path element.
func fileNameOf(m *Message) string {
	name := originalName(m)
	if name == "" {
		return m.ID
	}
	return itemcontext.PathElement(name)
}

// originalName returns the name that the item had at its source, or "" if it had none.
func originalName(m *Message) string {
	if len(m.Parts) == 0 {
		return itemcontext.FileName(m.Context, "")
	}
	return itemcontext.FileName(m.Context, m.Body().Name)
}
