package parts

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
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
		return &base64Reader{lines: lines{r: bufio.NewReaderSize(r, 8<<10)}}
	case "uu":
		return &uuReader{lines: lines{r: bufio.NewReaderSize(r, 8<<10)}}
	}
	return r
}

// lines decodes line by line, or in chunks if a line is very long.
type lines struct {
	r    *bufio.Reader
	out  []byte // decoded data
	left []byte // unread part of out
	err  error
}

// chunkSize is how much is decoded at a time, which saves the caller a write per line.
const chunkSize = 32 << 10

// read calls next on further lines until a chunk is ready.
func (l *lines) read(p []byte, next func(line []byte) error, end func() error) (int, error) {
	for len(l.left) == 0 {
		if l.err != nil {
			return 0, l.err
		}
		l.out = l.out[:0]
		for l.err == nil && len(l.out) < chunkSize {
			l.err = l.step(next, end)
		}
		l.left = l.out
	}
	n := copy(p, l.left)
	l.left = l.left[n:]
	return n, nil
}

func (l *lines) step(next func(line []byte) error, end func() error) error {
	line, err := l.r.ReadSlice('\n')
	if errors.Is(err, bufio.ErrBufferFull) {
		err = nil
	}
	if bad := next(line); bad != nil {
		return bad
	}
	if errors.Is(err, io.EOF) {
		if bad := end(); bad != nil {
			return bad
		}
	}
	return err
}

// base64Reader decodes base64. It accepts several concatenated encoded blocks, as when a mailing
// list appends an encoded footer. A footer that is not encoded is dropped.
type base64Reader struct {
	lines
	digits [4]byte
	n      int // number of valid digits
	// width is the longest line so far. ended is set once an encoded block has ended.
	width int
	ended bool
	// foreign is the first invalid byte that was skipped (RFC 2045, 6.8).
	foreign *byte
	// footer is the start of any unencoded trailing text.
	footer string
	// apart is true if the last line was blank and followed encoded text. words holds
	// letter-only lines after a blank line, which may be base64 or the start of a footer such as
	// "Confidential". The lines that follow decide which.
	apart bool
	words [][]byte
}

// wordsMax is the maximum number of lines held in words.
const wordsMax = 3

// Read implements [io.Reader].
func (d *base64Reader) Read(p []byte) (int, error) { return d.read(p, d.line, d.end) }

func (d *base64Reader) line(line []byte) error {
	text := bytes.TrimSpace(line)
	switch {
	case len(text) == 0:
		d.apart = d.width > 0 && d.n == 0
		d.ended = d.ended || d.apart
		return nil
	case d.footer != "" && len(text) >= contentWidth && isBase64(text):
		return fmt.Errorf("base64: unexpected text inside the data: %.80q", d.footer)
	case d.footer != "":
		return nil
	}
	if d.ended && d.n == 0 {
		switch {
		case !isBase64(text):
			text = bytes.Join(append(d.words, text), []byte(" "))
			d.footer, d.words = Text(string(text[:min(len(text), 200)])), nil
			return nil
		case d.apart && isWord(text) && len(d.words) < wordsMax:
			d.words = append(d.words, bytes.Clone(text))
			return nil
		}
	}
	if err := d.accept(); err != nil {
		return err
	}
	return d.text(text)
}

// accept decodes the lines held in words.
func (d *base64Reader) accept() error {
	for _, text := range d.words {
		if err := d.text(text); err != nil {
			return err
		}
	}
	d.words = nil
	return nil
}

// text decodes a line.
func (d *base64Reader) text(text []byte) error {
	d.width, d.apart = max(d.width, len(text)), false
	if d.whole(text) {
		d.ended = d.ended || len(text) < d.width
		return nil
	}
	for _, c := range text {
		if err := d.digit(c); err != nil {
			return err
		}
	}
	d.ended = d.ended || len(text) < d.width
	return nil
}

// whole is the fast path for a line that consists only of complete base64 groups.
func (d *base64Reader) whole(text []byte) bool {
	if d.n > 0 || len(text)%4 != 0 || text[len(text)-1] == '=' {
		return false
	}
	before := len(d.out)
	d.out = slices.Grow(d.out, len(text)/4*3)
	n, err := base64.StdEncoding.Decode(d.out[before:before+len(text)/4*3], text)
	if err != nil || n != len(text)/4*3 {
		return false
	}
	d.out = d.out[:before+n]
	return true
}

// contentWidth is the length from which a line is assumed to be data instead of a footer word.
const contentWidth = 40

// isWord reports whether a line could be a word of a footer.
func isWord(line []byte) bool {
	for _, c := range line {
		if (c|0x20) < 'a' || (c|0x20) > 'z' {
			return false
		}
	}
	return len(line) < contentWidth
}

// isBase64 reports whether a line contains only base64 digits and padding.
func isBase64(line []byte) bool {
	for _, c := range line {
		if base64Digit(c) < 0 && c != '=' {
			return false
		}
	}
	return true
}

func (d *base64Reader) digit(c byte) error {
	if v := base64Digit(c); v >= 0 {
		d.digits[d.n] = byte(v)
		if d.n++; d.n == 4 {
			d.flush()
		}
		return nil
	}
	switch {
	case c == '=':
		if d.n == 1 {
			return errors.New("base64: padding after one digit")
		}
		d.flush()
		d.ended = true
	case c != ' ' && c != '\t' && c != '\r' && c != '\n' && d.foreign == nil:
		d.foreign = &c
	}
	return nil
}

// flush decodes the pending digits.
func (d *base64Reader) flush() {
	g := d.digits
	all := [3]byte{g[0]<<2 | g[1]>>4, g[1]<<4 | g[2]>>2, g[2]<<6 | g[3]}
	if d.n > 1 {
		d.out = append(d.out, all[:d.n-1]...)
	}
	d.n, d.digits = 0, [4]byte{}
}

// end decodes the remainder. Missing padding is tolerated, unless a byte was also skipped: that
// byte was probably a corrupted digit.
func (d *base64Reader) end() error {
	if err := d.accept(); err != nil {
		return err
	}
	switch {
	case d.n > 0 && d.foreign != nil:
		return fmt.Errorf("base64: invalid byte %#02x", *d.foreign)
	case d.n == 1:
		return errors.New("base64: data is truncated")
	}
	d.flush()
	return nil
}

func base64Digit(c byte) int {
	switch {
	case c >= 'A' && c <= 'Z':
		return int(c - 'A')
	case c >= 'a' && c <= 'z':
		return int(c-'a') + 26
	case c >= '0' && c <= '9':
		return int(c-'0') + 52
	case c == '+':
		return 62
	case c == '/':
		return 63
	}
	return -1
}

// uuReader decodes uuencoded content, which predates MIME. It ignores any text around the file.
type uuReader struct {
	lines
	begun, done bool
}

// Read implements [io.Reader].
func (d *uuReader) Read(p []byte) (int, error) { return d.read(p, d.line, d.end) }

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

func (d *uuReader) end() error {
	if !d.done {
		return errors.New("uuencode: missing end line")
	}
	return nil
}

// quotedReader decodes quoted-printable. It leaves invalid escapes unchanged and accepts lines
// of any length.
type quotedReader struct {
	r    *bufio.Reader
	out  []byte // decoded
	left []byte // unread part of out
	err  error
}

// Read implements [io.Reader].
func (q *quotedReader) Read(p []byte) (int, error) {
	for len(q.left) == 0 {
		if q.err != nil {
			return 0, q.err
		}
		q.out = q.out[:0]
		for len(q.out) < chunkSize && q.err == nil {
			q.err = q.step()
		}
		q.left = q.out
	}
	n := copy(p, q.left)
	q.left = q.left[n:]
	return n, nil
}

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
		if high, low := hexDigit(ahead[0]), hexDigit(ahead[1]); high >= 0 && low >= 0 {
			q.out = append(q.out, byte(high<<4|low))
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

func hexDigit(c byte) int {
	switch {
	case c >= '0' && c <= '9':
		return int(c - '0')
	case c >= 'A' && c <= 'F':
		return int(c-'A') + 10
	case c >= 'a' && c <= 'f':
		return int(c-'a') + 10
	}
	return -1
}
