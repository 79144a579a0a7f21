// Package text converts between character sets and UTF-8, as a stream.
//
// Nothing is ever replaced by U+FFFD or a question mark: an invalid byte, or a character that the
// target lacks, is an error with a position.
package text

//go:generate go run gen.go

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/korean"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/traditionalchinese"
)

// Charset is a character set. Safe for concurrent use.
type Charset struct {
	name string
	// unit is the size of a code unit in a Unicode encoding, and 0 in any other.
	unit      int
	bigEndian bool
	// needsBOM is set for UTF-16 and UTF-32, whose names do not give the byte order.
	needsBOM  bool
	table     func() *table     // for single-byte sets
	multibyte encoding.Encoding // for East Asian sets
	// standard is set for EBCDIC; see StandardNewline.
	standard *Charset
	// unchecked is set if content can contradict the character set without an invalid byte.
	unchecked *Charset
}

// UTF8 is the default character set.
var UTF8 = &Charset{name: "UTF-8", unit: 1}

// ASCII is US-ASCII.
var ASCII = singleByte("US-ASCII", decodeASCII)

var (
	utf16LE = &Charset{name: "UTF-16LE", unit: 2}
	utf16BE = &Charset{name: "UTF-16BE", unit: 2, bigEndian: true}
	utf32LE = &Charset{name: "UTF-32LE", unit: 4}
	utf32BE = &Charset{name: "UTF-32BE", unit: 4, bigEndian: true}
)

// Name returns the character set's standard name.
func (c *Charset) Name() string { return c.name }

// DeclaredName returns the name for an XML declaration or a content type. Names with a byte order,
// such as UTF-16LE, imply that the text has no BOM.
func (c *Charset) DeclaredName(bom bool) string {
	if bom && c.unit > 1 {
		return c.name[:len("UTF-16")]
	}
	return c.name
}

// IsUnicode reports whether c is UTF-8, UTF-16 or UTF-32.
func (c *Charset) IsUnicode() bool { return c.unit > 0 }

// IsEBCDIC reports whether c is an EBCDIC code page.
func (c *Charset) IsEBCDIC() bool { return c.standard != nil }

// IsSingleByte reports whether c extends ASCII with one byte per character.
func (c *Charset) IsSingleByte() bool { return c.table != nil && !c.IsEBCDIC() }

func (c *Charset) isISO8859() bool { return strings.HasPrefix(c.name, "ISO-8859-") }

// UncheckedSuffix follows a name to select [Charset.Unchecked].
const UncheckedSuffix = "/unchecked"

// Unchecked returns c for content that is certain to be in c. That content may look like UTF-8, and
// in ISO 8859 it may have the control characters 0x80 to 0x9F.
func (c *Charset) Unchecked() *Charset { return cmp.Or(c.unchecked, c) }

func checked(c *Charset) *Charset {
	strict := *c
	strict.unchecked = c
	if c.isISO8859() {
		strict.table = sync.OnceValue(func() *table {
			t := *c.table()
			for b := 0x80; b < 0xa0; b++ {
				t.runes[b] = undefined
			}
			return &t
		})
	}
	return &strict
}

// StandardNewline returns an EBCDIC code page exactly as iconv has it: 0x25 is LF and 0x15 is
// U+0085. By default, both are read as LF, and LF is written as 0x15, the mainframe's line ending.
// Other character sets are returned unchanged.
func (c *Charset) StandardNewline() *Charset {
	if c.standard == nil {
		return c
	}
	return c.standard
}

// Lookup returns the character set with the given name, such as "utf-8", "latin1", "cp1252" or
// "ibm273". It ignores case and punctuation. The empty name means UTF-8.
func Lookup(name string) (*Charset, error) {
	if name == "" {
		return UTF8, nil
	}
	name, unchecked := strings.CutSuffix(name, UncheckedSuffix)
	c := charsets()[normalize(name)]
	if c == nil {
		c = cmp.Or(byEncoding(ianaindex.IANA.Encoding(name)), byEncoding(htmlindex.Get(name)))
	}
	switch {
	case c != nil && unchecked:
		return c.Unchecked(), nil
	case c != nil:
		return c, nil
	}
	if normalize(name) == "ebcdic" {
		return nil, fmt.Errorf("%q is a family of character sets; name the code page, such as ibm037 (US), ibm273 (Germany) or ibm500 (international)", name)
	}
	return nil, fmt.Errorf("unknown character set %.40q; use a name such as utf-8, utf-16le, windows-1252, iso-8859-1, shift_jis or ibm037", name)
}

// LookupLabel is [Lookup] as in mail clients and browsers, where ISO-8859-1 and ISO-8859-9 stand for
// their Windows supersets. It returns nil for an unknown name.
func LookupLabel(name string) *Charset {
	c, _ := Lookup(name)
	if c != nil && c.isISO8859() {
		return cmp.Or(byEncoding(htmlindex.Get(c.name)), c)
	}
	return c
}

func byEncoding(e encoding.Encoding, err error) *Charset {
	if err != nil || e == nil {
		return nil
	}
	return charsets()[normalize(nameOf(e))]
}

// normalize reduces the many spellings of a code page, such as IBM-037 and cp37, to its number.
func normalize(name string) string {
	name = strings.Map(func(r rune) rune {
		if strings.ContainsRune("-_ ", r) {
			return -1
		}
		return r
	}, strings.ToLower(name))
	for _, prefix := range []string{"", "cp", "ibm", "windows", "win", "ebcdic", "ccsid"} {
		if digits, ok := strings.CutPrefix(name, prefix); ok {
			if n, err := strconv.ParseUint(digits, 10, 16); err == nil {
				return strconv.FormatUint(n, 10)
			}
		}
	}
	return name
}

// nameOf returns an encoding's preferred name, or "" if neither IANA nor browsers know it.
func nameOf(e encoding.Encoding) string {
	name, _ := ianaindex.MIME.Name(e)
	if name == "" {
		name, _ = htmlindex.Name(e)
	}
	return name
}

var aliases = map[string]string{
	"65001": "utf8", "1200": "utf16le", "1201": "utf16be", "ascii": "usascii", "latin1": "iso88591", "latin2": "iso88592",
	"latin9": "iso885915", "sjis": "shiftjis", "932": "shiftjis", "windows31j": "shiftjis", "936": "gbk", "gb2312": "gbk",
	"949": "euckr", "950": "big5", "macroman": "macintosh", "tis620": "874", "iso88598i": "iso88598",
}

// charsets holds all character sets by normalized name.
var charsets = sync.OnceValue(func() map[string]*Charset {
	all := map[string]*Charset{}
	add := func(sets ...*Charset) {
		for _, c := range sets {
			all[normalize(c.name)] = c
		}
	}
	add(UTF8, utf16LE, utf16BE, utf32LE, utf32BE,
		&Charset{name: "UTF-16", unit: 2, needsBOM: true}, &Charset{name: "UTF-32", unit: 4, needsBOM: true}, ASCII)
	for _, e := range charmap.All {
		if m, ok := e.(*charmap.Charmap); ok && nameOf(e) != "" {
			add(checked(fromCharmap(m)))
		}
	}
	for _, e := range []encoding.Encoding{
		japanese.ShiftJIS, japanese.EUCJP, japanese.ISO2022JP, korean.EUCKR,
		simplifiedchinese.GBK, simplifiedchinese.GB18030, simplifiedchinese.HZGB2312, traditionalchinese.Big5,
	} {
		add(checked(&Charset{name: nameOf(e), multibyte: e}))
	}
	for page := range ebcdicTables {
		add(ebcdic(page))
	}
	for alias, name := range aliases {
		all[alias] = all[name]
	}
	return all
})

// undefined marks a byte without a character in a table.
const undefined = utf8.RuneError

// table maps the bytes of a single-byte character set to characters and back.
type table struct {
	runes [256]rune
	// low holds the byte for each character below U+0100, or -1; high holds the others.
	low  [256]int16
	high map[rune]byte
}

func newTable(decode func(byte) rune) *table {
	t := &table{high: map[rune]byte{}}
	for i := range t.low {
		t.low[i] = -1
	}
	for i := range t.runes {
		r := decode(byte(i))
		t.runes[i] = r
		if r < 0x100 {
			t.low[r] = int16(i)
		} else if r != undefined {
			t.high[r] = byte(i)
		}
	}
	return t
}

func (t *table) encode(r rune) (byte, bool) {
	if r < 0x100 {
		return byte(t.low[r]), t.low[r] >= 0
	}
	b, ok := t.high[r]
	return b, ok
}

func singleByte(name string, decode func(byte) rune) *Charset {
	return &Charset{name: name, table: sync.OnceValue(func() *table { return newTable(decode) })}
}

func decodeASCII(b byte) rune {
	if b >= utf8.RuneSelf {
		return undefined
	}
	return rune(b)
}

func fromCharmap(m *charmap.Charmap) *Charset {
	name := nameOf(m)
	return singleByte(name, func(b byte) rune {
		if strings.HasPrefix(name, "ISO-8859-") && b < 0xa0 {
			return rune(b) // x/text omits the C1 control characters from most of these sets
		}
		return m.DecodeByte(b)
	})
}

// ebcdicNL is EBCDIC's "new line" control character.
const ebcdicNL = 0x15

func ebcdic(page int) *Charset {
	name := fmt.Sprintf("IBM%03d", page)
	if page >= 1140 {
		name = fmt.Sprintf("IBM%05d", page) // as registered with IANA
	}
	runes := []rune(ebcdicTables[page])
	standard := singleByte(name, func(b byte) rune { return runes[b] })
	standard.standard = standard
	return &Charset{name: name, standard: standard, table: sync.OnceValue(func() *table {
		t := *standard.table()
		t.runes[ebcdicNL], t.low['\n'] = '\n', ebcdicNL
		return &t
	})}
}
