package sdk

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"

	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// Digest identifies one version of a mutable item; see [Item].Mutable. Zero means unknown.
type Digest uint64

// NewDigest returns the digest of data. scheme describes what data consists of, such as a list of
// columns, so that a change of the location's settings is not mistaken for a change of the item.
func NewDigest(scheme string, data []byte) Digest {
	schemeSum := sha256.Sum256([]byte(scheme))
	dataSum := sha256.Sum256(data)
	schemeBits := binary.BigEndian.Uint64(schemeSum[:]) & protocol.DigestScheme
	dataBits := binary.BigEndian.Uint64(dataSum[:]) &^ protocol.DigestScheme
	return Digest(max(1, schemeBits|dataBits)) // 0 would mean unknown
}

// Differs reports whether both digests are known, have the same scheme, and identify different versions.
func (d Digest) Differs(other Digest) bool { return protocol.DigestsDiffer(uint64(d), uint64(other)) }

// ErrStillListed is returned by [PolledSource].Settle for a mutable item that was settled, but that
// List will still return. The runtime raises an alert instead of delivering it again.
var ErrStillListed = errors.New("the item is still listed after it was settled")
