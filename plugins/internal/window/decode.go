package window

import (
	"bytes"
	"errors"
	"io"

	"github.com/fairlead-io/fairlead/internal/lib/text"
)

const headBytes = 256

// Decode converts r to UTF-8 without a byte order mark. If the content does not reveal a Unicode
// encoding, fallback chooses the character set from the first bytes. UTF-8 passes through
// unchecked, so that parsers can report an invalid byte with its line.
func Decode(r io.Reader, fallback func(head []byte) (*text.Charset, error)) (io.Reader, error) {
	head, err := io.ReadAll(io.LimitReader(r, headBytes))
	if err != nil {
		return nil, err
	}
	if bytes.HasPrefix(head, []byte("PK\x03\x04")) || bytes.HasPrefix(head, []byte("\x1f\x8b")) {
		return nil, errors.New("the message is compressed; add a decompress step before this step")
	}
	charset, bomSize := text.Detect(head)
	if charset == nil {
		if charset, err = fallback(head); err != nil {
			return nil, err
		}
	}
	if charset == nil || charset == text.UTF8 {
		return io.MultiReader(bytes.NewReader(head[bomSize:]), r), nil
	}
	return text.NewReader(io.MultiReader(bytes.NewReader(head), r), charset), nil
}
