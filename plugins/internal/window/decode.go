package window

import (
	"bytes"
	"errors"
	"io"

	"github.com/fairlead-io/fairlead/internal/lib/text"
)

// Decode converts r to UTF-8 without a byte order mark, and returns the decoder that source chose.
// UTF-8 passes through unchecked, so that parsers can report an invalid byte with its line.
func Decode(r io.Reader, source text.Source) (io.Reader, *text.Decoder, error) {
	head, err := io.ReadAll(io.LimitReader(r, text.HeadBytes))
	if err != nil {
		return nil, nil, err
	}
	if bytes.HasPrefix(head, []byte("PK\x03\x04")) || bytes.HasPrefix(head, []byte("\x1f\x8b")) {
		return nil, nil, errors.New("the message is compressed; add a decompress step before this step")
	}
	d, err := source.Choose(head)
	if d.Charset == text.UTF8 {
		return io.MultiReader(bytes.NewReader(head[d.BOMSize:]), r), d, err
	}
	return source.NewReader(io.MultiReader(bytes.NewReader(head), r)), d, err
}
