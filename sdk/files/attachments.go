package files

import (
	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/lib/filename"
	"github.com/fairlead-io/fairlead/sdk"
)

// AttachmentNaming is the part of [Placement] that names the files of email attachments.
type AttachmentNaming struct {
	// NameUnset means that the name property is the default, and not the user's choice.
	NameUnset bool `json:"-" unset:"name"`
}

// WithAttachmentName returns the final name for a message, given the expanded name property. The sender
// of the email chooses the attachment's name, so it is changed as needed to be valid on any system.
func (a AttachmentNaming) WithAttachmentName(name string, m *sdk.Message) string {
	isAttachment := m.Context["mail.attachment"] != ""
	if !a.NameUnset || !isAttachment {
		return name
	}
	name += "-" + itemcontext.PathElement(itemcontext.FileName(m.Context, ""))
	return windowsName(insertMark(name, "", filename.Ext(name), nameMax-sidecarMax))
}
