package certificates

import (
	"encoding/base64"

	"github.com/fairlead-io/fairlead/internal/lib/bom"
)

// AsText returns a binary certificate file, such as a .cer, .p7b or .pfx, in Base64, and any other
// file without its byte order mark. Secrets and properties can hold only text.
func AsText(file []byte) string {
	// An ASN.1 sequence with a long or indefinite length. No UTF-8 text starts like that.
	if len(file) > 2 && file[0] == 0x30 && file[1] >= 0x80 && file[1] <= 0x84 {
		return base64.StdEncoding.EncodeToString(file)
	}
	return string(bom.Strip(file))
}
