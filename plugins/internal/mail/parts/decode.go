package parts

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"mime/quotedprintable"
	"strings"

	"golang.org/x/text/transform"

	"github.com/fairlead-io/fairlead/plugins/internal/mimebase64"
)

// encodings maps the spellings of transfer encodings (RFC 2045, 6) to decoders. An empty value
// means no encoding.
var encodings = map[string]string{
	"": "", "7bit": "", "8bit": "", "binary": "", "7-bit": "", "8-bit": "", "none": "", "plain": "", "text": "", "ascii": "", "utf-8": "",
	"quoted-printable": "qp", "quoted": "qp", "quotedprintable": "qp", "quoted_printable": "qp",
	"base64": "base64", "base-64": "base64", "x-base64": "base64",
	"x-uuencode": "uu", "uuencode": "uu", "x-uue": "uu", "uue": "uu",
}

func transferEncoding(field string) (string, error) {
	name, _ := parseValue(field)
	encoding, known := encodings[strings.Trim(name, `"'.`)]
	if !known {
		return "", fmt.Errorf("unknown transfer encoding %.40q", Text(field))
	}
	return encoding, nil
}

// decode reverses the part's transfer encoding.
func (p Part) decode(r io.Reader) io.Reader {
	switch p.encoding {
	case "qp":
		return quotedprintable.NewReader(transform.NewReader(r, &quotedRepairer{}))
	case "base64":
		d := mimebase64.NewReader(r)
		d.DropFooter, d.Unpadded = true, !p.unterminated
		return d
	case "uu":
		return &uuReader{r: bufio.NewReaderSize(r, 8<<10)}
	}
	return r
}

// chunkSize is how much is decoded at a time, which saves the caller a write per line.
const chunkSize = 32 << 10

// uuReader decodes uuencoded content, which predates MIME. It ignores any text around the file.
type uuReader struct {
	out         bytes.Buffer
	err         error
	r           *bufio.Reader
	begun, done bool
}

// Read implements [io.Reader].
func (d *uuReader) Read(p []byte) (int, error) {
	for d.err == nil && d.out.Len() < chunkSize {
		d.err = d.step()
	}
	if d.out.Len() == 0 {
		return 0, d.err
	}
	return d.out.Read(p)
}

func (d *uuReader) step() error {
	line, _, err := d.r.ReadLine()
	switch {
	case errors.Is(err, io.EOF) && !d.done:
		return errors.New("uuencode: missing end line")
	case err != nil:
		return err
	}
	return d.line(line)
}

func (d *uuReader) line(line []byte) error {
	text := bytes.TrimRight(line, "\r\n")
	switch {
	case d.done || len(text) == 0:
		return nil
	case !d.begun:
		d.begun = bytes.HasPrefix(text, []byte("begin "))
		return nil
	case string(text) == "end":
		d.done = true
		return nil
	}
	size := int(text[0]-' ') & 63
	for i := 1; size > 0; i += 4 {
		var g [4]byte
		for j := range g {
			if i+j < len(text) { // trailing spaces may have been stripped
				g[j] = (text[i+j] - ' ') & 63
			}
		}
		if i >= len(text)+4 {
			return errors.New("uuencode: truncated line")
		}
		all := [3]byte{g[0]<<2 | g[1]>>4, g[1]<<4 | g[2]>>2, g[2]<<6 | g[3]}
		n := min(size, 3)
		d.out.Write(all[:n])
		size -= n
	}
	return nil
}

// quotedRepairer encodes what mime/quotedprintable would refuse, and what programs and gateways send
// nevertheless: control characters, a row of =, and lines of any length.
type quotedRepairer struct {
	transform.NopResetter
	column int
}

// quotedLineMax keeps lines within the buffer of mime/quotedprintable.
const quotedLineMax = 1000

// Transform implements [transform.Transformer].
func (q *quotedRepairer) Transform(dst, src []byte, atEOF bool) (written, read int, _ error) {
	for ; read < len(src); read++ {
		c, rest := src[read], src[read+1:]
		switch {
		case len(dst)-written < len("=00=\n"):
			return written, read, transform.ErrShortDst
		case len(rest) == 0 && !atEOF:
			return written, read, transform.ErrShortSrc
		}
		out := append(dst[:written], c)
		switch {
		case c == '=' && len(rest) == 0:
			out = append(out, '\n')
		case c == '=' && rest[0] == '=', c == 0x7f, c < ' ' && c != '\t' && c != '\r' && c != '\n':
			out = fmt.Appendf(dst[:written], "=%02X", c)
		case c == '=':
			q.column = min(q.column, quotedLineMax-2) // no break may divide an escape
		case c == '\n':
			q.column = 0
		case q.column >= quotedLineMax && c > ' ':
			out, q.column = append(out, "=\n"...), 0
		}
		q.column += len(out) - written
		written = len(out)
	}
	return written, read, nil
}
