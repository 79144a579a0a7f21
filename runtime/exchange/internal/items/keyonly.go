package items

import adapterpb "github.com/fairlead-io/fairlead/sdk/proto"

// emptyFingerprint is the start of the SHA-256 of nothing. Every release of the SDK sends it for a
// request without a fingerprint.
const emptyFingerprint = 0xe3b0c44298fc1c14

// LacksFingerprint reports whether only its content can show that a request with a known key is a repeat.
func LacksFingerprint(item *adapterpb.Item) bool {
	return item.GetRequest().GetFingerprint() == emptyFingerprint
}
