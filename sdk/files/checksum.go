package files

import (
	"bytes"
	"crypto/md5"  // for receivers that know no other
	"crypto/sha1" // for servers that know no other
	"crypto/sha256"
	"crypto/sha512"
	"encoding/hex"
	"fmt"
	"hash"
	"hash/crc32"
	"io"
	"slices"

	"github.com/fairlead-io/fairlead/sdk"
)

// Checksum algorithms. SumSHA1 and SumCRC32 are used only for server-side hashes; the others are
// values of the checksum property.
const (
	SumNone   = "none"
	SumSHA256 = "sha256"
	SumSHA512 = "sha512"
	SumMD5    = "md5"
	SumSHA1   = "sha1"
	SumCRC32  = "crc32"
	// sidecarMax is the length of the longest checksum file suffix.
	sidecarMax = len(".sha512")
)

var hashes = map[string]func() hash.Hash{
	SumSHA256: sha256.New, SumSHA512: sha512.New,
	SumMD5:   md5.New,
	SumSHA1:  sha1.New,
	SumCRC32: func() hash.Hash { return crc32.NewIEEE() },
}

// Sums computes checksums of the data written to it. By default these include SHA-256, which
// messages carry.
type Sums struct {
	size int64
	by   map[string]hash.Hash
}

// NewSums returns Sums with the named checksums and SHA-256; "" and "none" are ignored.
//
// Deprecated: For Fairlead's own use.
func NewSums(algorithms ...string) *Sums {
	s := &Sums{by: map[string]hash.Hash{SumSHA256: sha256.New()}}
	for _, a := range algorithms {
		if make := hashes[a]; make != nil && s.by[a] == nil {
			s.by[a] = make()
		}
	}
	return s
}

// SumsOf returns Sums with the named checksums for a part that is being sent. It omits SHA-256
// for a part that is still growing: those bytes come from memory and were just hashed, and
// hashing them again would cost as much as sending them.
func SumsOf(part *sdk.MessagePart, algorithms ...string) *Sums {
	s := NewSums(algorithms...)
	if part.Growing() && !slices.Contains(algorithms, SumSHA256) {
		delete(s.by, SumSHA256)
	}
	return s
}

// Write implements io.Writer; it never fails.
func (s *Sums) Write(p []byte) (int, error) {
	for _, h := range s.by {
		h.Write(p)
	}
	s.size += int64(len(p))
	return len(p), nil
}

// Size returns the number of bytes written.
func (s *Sums) Size() int64 { return s.size }

// Sum returns the checksum of the data written, or nil if the algorithm was not requested.
func (s *Sums) Sum(algorithm string) []byte {
	if h := s.by[algorithm]; h != nil {
		return h.Sum(nil)
	}
	return nil
}

// Check compares the data written with the part's size and checksum.
func (s *Sums) Check(part *sdk.MessagePart) error {
	if s.size != part.Size {
		return fmt.Errorf("content has %d bytes, expected %d", s.size, part.Size)
	}
	if sum := s.Sum(SumSHA256); sum != nil && len(part.SHA256) == sha256.Size && !bytes.Equal(sum, part.SHA256) {
		return fmt.Errorf("content of %d bytes is corrupt: checksum mismatch", s.size)
	}
	return nil
}

// CheckContent reads a part and verifies its size and checksum. Call it before a write that
// cannot be undone. A mismatch is [sdk.Permanent]; other errors are [sdk.Disconnected].
//
// Deprecated: For Fairlead's own use.
func CheckContent(part *sdk.MessagePart) error {
	content, err := part.Open()
	if err != nil {
		return sdk.Disconnected(fmt.Errorf("open content: %w", err))
	}
	defer content.Close()
	sums := NewSums()
	if _, err := io.Copy(sums, content); err != nil {
		return sdk.Disconnected(fmt.Errorf("read content: %w", err))
	}
	return sdk.Permanent(sums.Check(part))
}

// SidecarName returns the name of the checksum file for name, or "" if checksums are disabled.
func (p Placement) SidecarName(name string) string {
	if p.Checksum == "" || p.Checksum == SumNone {
		return ""
	}
	return name + "." + p.Checksum
}

// Sidecar returns the content of the checksum file, in the format of sha256sum and similar
// tools. Final names never contain characters that those tools escape.
func (p Placement) Sidecar(name string, sums *Sums) []byte {
	return sidecarLine(name, sums.Sum(p.Checksum))
}

func sidecarLine(name string, sum []byte) []byte {
	return fmt.Appendf(nil, "%s  %s\n", hex.EncodeToString(sum), name)
}
