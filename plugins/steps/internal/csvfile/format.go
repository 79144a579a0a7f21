package csvfile

import (
	"cmp"

	"github.com/fairlead-io/fairlead/sdk"
)

// Values of [sdk.Format.Quoting].
const (
	looseQuoting = "loose"
	noQuoting    = "none"
)

// WithFormat returns the settings for reading content as the given kind, such as "csv", if an earlier
// step may have set its format. It keeps Delimiter and Header, which may also apply to the output.
func (s Settings) WithFormat(kind string, f sdk.Format) Settings {
	switch {
	case f.Type == "lines" && !f.Assumed:
		s.SkipLines = 0 // the title is above the file, not above each part
		return s
	case f.Delimiter == "" || kind != "csv":
		return s
	case !f.Assumed:
		// skip_lines with header: false is the way to replace a header's names.
		s.skipHeader = f.Header && !s.HasHeader() && s.SkipLines > 0
		s.SkipLines = f.SkipLines
	case s.SkipLines == 0 && s.HasHeader() && f.Header:
		s.SkipLines = f.SkipLines
	case s.SkipLines != f.SkipLines:
		return s // the other step has read a different section
	}
	if s.known = f; !s.LooseQuotes && !s.LiteralQuotes || !f.Assumed && s.hasKnownDelimiter() {
		s.LooseQuotes, s.LiteralQuotes = f.Quoting == looseQuoting, f.Quoting == noQuoting
	}
	return s
}

// HasNames reports whether the input's columns have names, from a header or from its format.
func (s Settings) HasNames() bool {
	return s.startsWithHeader() || s.HasHeader() && len(s.known.Columns) > 0
}

func (s Settings) startsWithHeader() bool { return s.HasHeader() && (s.known.Header || !s.isWritten()) }

// isWritten reports whether an earlier step has written the input as CSV.
func (s Settings) isWritten() bool { return s.known.Delimiter != "" && !s.known.Assumed }

func (s Settings) inputDelimiter() (rune, error) {
	return ParseDelimiter(cmp.Or(s.Delimiter, s.known.Delimiter))
}

func (s Settings) hasKnownDelimiter() bool {
	delimiter, _ := s.inputDelimiter()
	return string(delimiter) == s.known.Delimiter
}

// Format returns the format of the input.
func (r *Reader) Format() sdk.Format {
	s := r.settings
	f := sdk.Format{Type: "csv", Encoding: s.Encoding, Delimiter: string(r.delimiter), SkipLines: s.SkipLines, Header: s.startsWithHeader()}
	if s.LooseQuotes {
		f.Quoting = looseQuoting
	} else if s.LiteralQuotes {
		f.Quoting = noQuoting
	}
	return f
}

// PartFormat returns the format of content made of raw records, after the raw header if withHeader
// is set.
func (r *Reader) PartFormat(withHeader bool) sdk.Format {
	f := r.Format()
	if f.Encoding, f.SkipLines, f.Header = "UTF-8", 0, f.Header && withHeader; !f.Header {
		f.Columns = r.header.Fields
	}
	return f
}
