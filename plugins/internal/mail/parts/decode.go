package parts

import (
	"bufio"
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strings"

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

// decode reverses a transfer encoding.
func decode(encoding string, r io.Reader) io.Reader {
	switch encoding {
	case "qp":
		return &quotedReader{r: bufio.NewReaderSize(r, 8<<10)}
	case "base64":
		d := mimebase64.NewReader(r)
		d.DropFooter = true
		return d
	case "uu":
		return &uuReader{r: bufio.NewReaderSize(r, 8<<10)}
	}
	return r
}

// chunkSize is how much is decoded at a time, which saves the caller a write per line.
const chunkSize = 32 << 10

// chunks collects decoded data.
type chunks struct {
	out  []byte // decoded data
	left []byte // unread part of out
	err  error
}

// read calls step, which appends to out, until a chunk is ready.
func (c *chunks) read(p []byte, step func() error) (int, error) {
	for len(c.left) == 0 {
		if c.err != nil {
			return 0, c.err
		}
		c.out = c.out[:0]
		for c.err == nil && len(c.out) < chunkSize {
			c.err = step()
		}
		c.left = c.out
	}
	n := copy(p, c.left)
	c.left = c.left[n:]
	return n, nil
}

// uuReader decodes uuencoded content, which predates MIME. It ignores any text around the file.
type uuReader struct {
	chunks
	r           *bufio.Reader
	begun, done bool
}

// Read implements [io.Reader].
func (d *uuReader) Read(p []byte) (int, error) { return d.read(p, d.step) }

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
		d.out = append(d.out, all[:n]...)
		size -= n
	}
	return nil
}

// quotedReader decodes quoted-printable. Unlike mime/quotedprintable, it accepts what gateways add
// without encoding it: invalid escapes, such as a row of =, control characters, and lines of any length.
type quotedReader struct {
	chunks
	r *bufio.Reader
}

// Read implements [io.Reader].
func (q *quotedReader) Read(p []byte) (int, error) { return q.read(p, q.step) }

// blanksMax limits the lookahead for detecting trailing whitespace.
const blanksMax = 1 << 10

func (q *quotedReader) step() error {
	c, err := q.r.ReadByte()
	if err != nil {
		return err
	}
	switch c {
	case '=':
		return q.escape()
	case ' ', '\t':
		return q.blanks(c)
	}
	q.out = append(q.out, c)
	return nil
}

// escape decodes what follows "=": two hexadecimal digits or a soft line break.
func (q *quotedReader) escape() error {
	ahead, err := q.r.Peek(2)
	if len(ahead) == 2 {
		if out, invalid := hex.AppendDecode(q.out, ahead); invalid == nil {
			q.out = out
			_, err := q.r.Discard(2)
			return err
		}
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	ahead, _ = q.r.Peek(blanksMax)
	rest := bytes.TrimLeft(ahead, " \t")
	blanks := len(ahead) - len(rest)
	switch {
	case len(rest) == 0 && len(ahead) < blanksMax: // the end of the content
	case bytes.HasPrefix(rest, []byte("\r\n")):
		blanks += 2
	case len(rest) > 0 && rest[0] == '\n':
		blanks++
	default:
		q.out = append(q.out, '=')
		return nil
	}
	_, err = q.r.Discard(blanks)
	return err
}

// blanks outputs a run of whitespace, unless it is at the end of a line.
func (q *quotedReader) blanks(first byte) error {
	ahead, err := q.r.Peek(blanksMax)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	rest := bytes.TrimLeft(ahead, " \t")
	n := len(ahead) - len(rest)
	if ends := len(rest) > 0 && (rest[0] == '\n' || rest[0] == '\r'); !ends {
		q.out = append(append(q.out, first), ahead[:n]...)
	}
	_, err = q.r.Discard(n)
	return err
}
