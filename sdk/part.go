package sdk

import (
	"bytes"
	"crypto/sha256"
	"io"
	"os"
)

// open returns a reader of the content, which is in memory or in the runtime's spool.
func (p *MessagePart) open() (io.ReadCloser, error) {
	if p.staged {
		return nil, errNoContent
	}
	if p.path == "" {
		return io.NopCloser(bytes.NewReader(p.inline)), nil
	}
	f, err := os.Open(p.path)
	if err != nil || p.growth == nil {
		return f, err
	}
	return &growingReader{part: p, file: f}, nil
}

// Bytes returns the content if it is in memory. It must not be changed.
func (p *MessagePart) Bytes() (content []byte, inMemory bool) {
	return p.inline, p.path == "" && !p.staged
}

// InlinePart returns a part that holds its content in memory, for [Delivery].Body and for tests of
// sinks.
func InlinePart(name, contentType string, data []byte) MessagePart {
	sum := sha256.Sum256(data)
	return MessagePart{Name: name, ContentType: contentType, Size: int64(len(data)), SHA256: sum[:], inline: data}
}
