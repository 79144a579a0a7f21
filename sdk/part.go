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
	if err == nil && p.call != nil {
		p.call.watchFile(f)
	}
	if err != nil || p.growth == nil {
		return f, err
	}
	return &growingReader{part: p, file: f}, nil
}

// Bytes returns the content if it is in memory. The caller must not modify it.
func (p *MessagePart) Bytes() (content []byte, inMemory bool) {
	return p.inline, p.path == "" && !p.staged
}

// InlinePart returns a part with in-memory content. Use it for [Delivery].Body and in sink tests.
func InlinePart(name, contentType string, data []byte) MessagePart {
	sum := sha256.Sum256(data)
	return MessagePart{Name: name, ContentType: contentType, Size: int64(len(data)), SHA256: sum[:], inline: data}
}

// Format returns the format that a step has set for the content, or the zero value.
func (p *MessagePart) Format() Format {
	if p.format == nil {
		return Format{}
	}
	return *p.format
}
