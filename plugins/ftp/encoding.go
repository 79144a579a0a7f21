package main

import (
	"bytes"
	"io"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/sdk"
)

// nameCodec converts file names for a server that does not use UTF-8. The zero value passes all
// bytes through.
type nameCodec struct{ charset *text.Charset }

// names returns the codec for the encoding property.
func (c connection) names() (nameCodec, error) {
	if c.Encoding == "" {
		return nameCodec{}, nil
	}
	charset := text.LookupLabel(c.Encoding)
	if charset == text.ASCII { // as in browsers
		charset = text.LookupLabel("windows-1252")
	}
	if charset == nil {
		return nameCodec{}, sdk.PropertyErrorf("encoding", "%q is not a known character set; use a name such as windows-1252 or Shift_JIS", c.Encoding)
	}
	if charset == text.UTF8 {
		return nameCodec{}, nil
	}
	return nameCodec{charset}, nil
}

// Encode converts a command to the server's character set. ok is false if some characters cannot
// be represented; the command then stays UTF-8, and the server will not find the file.
func (n nameCodec) Encode(command []byte) (encoded []byte, ok bool) {
	if n.charset == nil {
		return command, true
	}
	var out bytes.Buffer
	for len(command) > 0 {
		valid := validPrefix(command)
		w := text.NewWriter(&out, n.charset, false)
		if _, _ = w.Write(command[:valid]); w.Close() != nil { // Close repeats the error
			return command, false
		}
		rest := min(valid+1, len(command))
		out.Write(command[valid:rest])
		command = command[rest:]
	}
	return out.Bytes(), true
}

func validPrefix(b []byte) (n int) {
	for n < len(b) {
		r, size := utf8.DecodeRune(b[n:])
		if r == utf8.RuneError && size == 1 {
			break
		}
		n += size
	}
	return n
}

// Decode converts a reply to UTF-8.
func (n nameCodec) Decode(reply string) string {
	if n.charset == nil {
		return reply
	}
	d, _ := n.source().Choose(nil) // a lenient source has no errors
	decoded, _ := d.Decode([]byte(reply))
	return decoded
}

// listing converts a listing to UTF-8.
func (n nameCodec) listing(r io.Reader) io.Reader { return n.source().NewReader(r) }

// source keeps invalid bytes, which Encode passes back, so that such a file can still be read.
func (n nameCodec) source() text.Source { return text.Source{Given: n.charset, Lenient: true} }
