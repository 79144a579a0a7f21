package text

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/lib/errtext"
)

// chunkSize is the number of bytes that are converted at a time.
const chunkSize = 8 << 10

// Reader decodes text to UTF-8, without a byte order mark (BOM).
//
// It returns all text before an invalid byte, and then an error that has the byte's offset as its
// position (see [errtext.PositionError]) and wraps an [*InvalidError].
type Reader struct {
	known   Source
	source  io.Reader
	decoder *Decoder

	buffer  []byte
	raw     []byte // undecoded part of buffer
	fresh   int    // number of bytes at the end of raw that the decoder has not seen
	offset  int64  // of raw in the source
	readErr error  // from the source, including io.EOF

	decoded []byte
	next    int   // first unread byte in decoded
	err     error // returned after decoded
}

// NewReader is [Source.NewReader] for text without a declaration. given may be nil.
func NewReader(r io.Reader, given *Charset) *Reader { return Source{Given: given}.NewReader(r) }

// NewReader returns a reader for the text in r.
func (s Source) NewReader(r io.Reader) *Reader { return &Reader{known: s, source: r} }

// Charset returns the character set that is being decoded. It may read the first bytes.
func (t *Reader) Charset() *Charset {
	if t.decoder == nil {
		t.start()
	}
	return t.decoder.Charset
}

func (t *Reader) start() {
	t.buffer = make([]byte, chunkSize)
	t.fill()
	t.decoder, t.err = t.known.Choose(t.raw[:min(len(t.raw), HeadBytes)])
	t.raw, t.offset = t.raw[t.decoder.BOMSize:], int64(t.decoder.BOMSize)
	t.fresh = len(t.raw)
}

func (t *Reader) Read(p []byte) (int, error) {
	if t.decoder == nil {
		t.start()
	}
	for t.next == len(t.decoded) {
		if t.err != nil {
			return 0, t.err
		}
		t.decodeChunk()
	}
	n := copy(p, t.decoded[t.next:])
	t.next += n
	return n, nil
}

// fill fills the buffer after raw, so that results do not depend on the size of the source's reads.
func (t *Reader) fill() {
	kept := copy(t.buffer, t.raw)
	for t.fresh = 0; kept+t.fresh < len(t.buffer) && t.readErr == nil; {
		n, err := t.source.Read(t.buffer[kept+t.fresh:])
		t.fresh, t.readErr = t.fresh+n, err
	}
	t.raw = t.buffer[:kept+t.fresh]
}

func (t *Reader) decodeChunk() {
	decoded, n, invalid := t.decoder.next(t.decoded[:0], t.raw, t.fresh, errors.Is(t.readErr, io.EOF))
	t.decoded, t.next = decoded, 0
	t.raw, t.offset = t.raw[n:], t.offset+int64(n)
	switch {
	case invalid != nil:
		t.err = &errtext.PositionError{Position: fmt.Sprintf("byte offset %d", t.offset), Err: invalid}
	case t.readErr == nil:
		t.fill()
	default:
		t.err = t.readErr
	}
}

// Decoder decodes one text, or the values in it. See [Source.Choose].
type Decoder struct {
	Charset *Charset
	BOMSize int
	// Detected means that the content's first bytes have determined Charset.
	Detected bool

	setting  string
	lenient  bool
	decode   decoder
	evidence evidence
}

// Decode converts one value to UTF-8. Its error is an [*InvalidError].
func (d *Decoder) Decode(value []byte) (string, error) {
	if d.Charset == UTF8 && utf8.Valid(value) {
		return string(value), nil
	}
	decoded, _, err := d.next(make([]byte, 0, len(value)), value, len(value), true)
	if err != nil {
		return "", err
	}
	return string(decoded), nil
}

// next appends the UTF-8 form of src[:n] to dst. The last fresh bytes of src are new to d.
func (d *Decoder) next(dst, src []byte, fresh int, atEnd bool) (_ []byte, n int, _ error) {
	if d.Charset.unchecked != nil {
		if at, refuted := d.evidence.add(d.Charset, src[len(src)-fresh:], atEnd); refuted {
			return dst, max(len(src)-fresh+at, 0), d.mislabeled()
		}
	}
	for {
		decoded, size, valid := d.decode(dst, src[n:])
		dst, n = decoded, n+size
		switch {
		case n == len(src), valid && !atEnd:
			return dst, n, nil
		case !d.lenient:
			return dst, n, d.invalid(src[n], valid)
		}
		dst, n = append(dst, src[n]), n+1
	}
}

// windowsPages has the Windows code page that senders confuse with a part of ISO 8859.
var windowsPages = map[string]string{
	"ISO-8859-2": "1250", "ISO-8859-4": "1257", "ISO-8859-5": "1251", "ISO-8859-6": "1256", "ISO-8859-7": "1253",
	"ISO-8859-8": "1255", "ISO-8859-9": "1254", "ISO-8859-13": "1257", "ISO-8859-16": "1250",
}

func (d *Decoder) invalid(b byte, truncated bool) error {
	c := d.Charset
	remedy := "check that " + d.setting + " names the content's character set"
	switch {
	case d.Detected:
		remedy = "the content starts as " + c.name + ", so it is damaged or mixes character sets; ask the sender for a new copy"
	case c == UTF8, c.isISO8859():
		remedy = "set " + d.setting + " to the content's character set, such as windows-" + cmp.Or(windowsPages[c.name], "1252")
	}
	if truncated {
		remedy = "the content may be truncated; otherwise " + remedy
	}
	return &InvalidError{fmt.Sprintf("byte 0x%02X is not valid %s", b, c.name), remedy}
}

func (d *Decoder) mislabeled() error {
	name := d.Charset.name
	problem, remedy := "the content is UTF-8, not "+name, "set "+d.setting+" to utf-8"
	if d.evidence.mixed {
		problem, remedy = "the content mixes "+name+" and UTF-8", "ask the sender to use one character set"
	}
	return &InvalidError{problem, remedy + ", or use " + name + UncheckedSuffix + " if it only looks like UTF-8"}
}

// InvalidError reports content that contradicts its character set.
type InvalidError struct{ Problem, Remedy string }

func (e *InvalidError) Error() string { return e.Problem + "; " + e.Remedy }
