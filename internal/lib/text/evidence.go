package text

import (
	"unicode"
	"unicode/utf8"
)

const (
	// maxRun is how many bytes of a run are examined.
	maxRun = 24
	// maxCredit limits how much earlier text counts, so that an appended UTF-8 file is noticed.
	maxCredit = 16
)

// evidence notices UTF-8 in text that should be in a legacy character set, where it would decode
// without an error. It examines each run of bytes beyond ASCII. The text is refuted if at least as
// many runs are typical of UTF-8 as are invalid in it.
type evidence struct {
	run    []byte
	before byte // the ASCII character before run
	credit int
	mixed  bool // some run is invalid
}

// add examines more text. at is the offset of its first typical run, which may be negative.
func (e *evidence) add(c *Charset, text []byte, atEnd bool) (at int, refuted bool) {
	for i := 0; i < len(text) || i == len(text) && atEnd; i++ {
		var b byte
		if i < len(text) {
			b = text[i]
		}
		if b >= utf8.RuneSelf {
			e.run = append(e.run[:min(len(e.run), maxRun)], b)
			continue
		}
		if len(e.run) > 0 && e.endRun(c, b) && !refuted {
			at, refuted = i-len(e.run), true
		}
		e.run, e.before = e.run[:0], b
	}
	return at, refuted && e.credit <= 0
}

// endRun counts the current run, and reports whether it is typical of UTF-8.
func (e *evidence) endRun(c *Charset, after byte) bool {
	run := e.run
	if len(run) > maxRun {
		run = run[:wholeRunes(run[:maxRun])]
	}
	if !utf8.Valid(run) {
		e.credit, e.mixed = min(e.credit+1, maxCredit), true
		return false
	}
	// Validity is not enough: CAFÉ’S in Windows-1252, SPÓŁKA in ISO 8859-2 and 模式 in GBK are valid.
	r, size := utf8.DecodeRune(run)
	var typical bool
	switch {
	case c.multibyte != nil:
		typical = size < len(run) && len(run) == 3*utf8.RuneCount(run) // an East Asian word
	case size < len(run):
		typical = true
	case r <= 'ſ': // Latin, unless c reads it as capitals in a word of capitals, such as ORĂŞTIE
		typical = !unicode.IsUpper(c.table().runes[run[1]]) || unicode.IsLower(rune(e.before)) || unicode.IsLower(rune(after))
	default:
		typical = r >= 'Ș' && r <= 'ț' || r >= '\u2000' && r <= '™' || r == '\ufeff' || size == utf8.UTFMax
	}
	if typical {
		e.credit--
	}
	return typical
}
