package fixedfile

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"
)

// lastTwoDigitYear is the last year that yy stands for in the .NET Framework.
const lastTwoDigitYear = 2029

var (
	// isoLayouts holds the form of dates and times in JSON and XML, by type.
	isoLayouts = map[string]string{"date": time.DateOnly, "time": "15:04:05.999999999", "datetime": "2006-01-02T15:04:05.999999999"}

	timeToken  = regexp.MustCompile(`(?s)y+|M+|d+|H+|m+|s+|\.f+|.`)
	timeTokens = map[string]string{
		"yyyy": "2006", "yy": "06", "MMM": "Jan", "MM": "01", "M": "1", "dd": "02", "d": "2", "HH": "15", "mm": "04", "ss": "05", ".fff": ".000",
		"T": "T", " ": " ", "-": "-", "/": "/", ".": ".", ":": ":", ",": ",",
	}
	utcSuffix = regexp.MustCompile(`(?:[Zz]|[+-]00:00)$`)
)

// IsTime reports whether the field holds a date, a time or both.
func (f Field) IsTime() bool { return isoLayouts[f.Type] != "" }

// TimeFormat converts a field's dates or times to and from ISO 8601. Its errors continue a sentence
// that starts with the field's name.
type TimeFormat struct {
	// BizTalk selects that product's two-digit years, and lets a format leave out part of a value.
	BizTalk bool

	kind, format, layout string
}

// TimeFormat compiles a format such as yyyyMMdd. The empty format is ISO 8601.
func (f Field) TimeFormat(format string) (TimeFormat, error) {
	layout := ""
	for _, token := range timeToken.FindAllString(format, -1) {
		if timeTokens[token] == "" {
			return TimeFormat{}, errors.New("must consist of yyyy, yy, MMM, MM, M, dd, d, HH, mm, ss, .fff, T, spaces and the separators - / . : and comma")
		}
		layout += timeTokens[token]
	}
	return TimeFormat{kind: f.Type, format: cmp.Or(format, "ISO 8601"), layout: cmp.Or(layout, isoLayouts[f.Type])}, nil
}

// Parse converts a file's text to ISO 8601.
func (f TimeFormat) Parse(text string) (string, error) {
	t, err := time.Parse(f.layout, text)
	if f.BizTalk && t.Year() > lastTwoDigitYear && !strings.Contains(f.format, "yyyy") {
		t = t.AddDate(-100, 0, 0)
	}
	value := t.Format(isoLayouts[f.kind])
	if back, _ := time.Parse(isoLayouts[f.kind], value); err != nil || !back.Equal(t) {
		return "", fmt.Errorf("is not a %s in the format %s; correct the value, or the field's type and format", f.kind, f.format)
	}
	return value, nil
}

// Format is the reverse of Parse. It refuses offsets other than UTC, because the file cannot say
// which zone it uses.
func (f TimeFormat) Format(value string) (string, error) {
	if !f.BizTalk { // BizTalk's result may depend on its server's time zone
		value = utcSuffix.ReplaceAllString(value, "")
	}
	t, err := time.Parse(isoLayouts[f.kind], value)
	if err != nil {
		return "", fmt.Errorf("is not an ISO 8601 %s, or has an unsupported time zone; correct the value, or convert it to local time with strftime in a transform step", f.kind)
	}
	text := t.Format(f.layout)
	if back, _ := time.Parse(f.layout, text); !back.Equal(t) && !f.BizTalk {
		return "", fmt.Errorf("is a valid %s, but the format %s cannot hold it; correct the value, or shorten it with strftime in a transform step", f.kind, f.format)
	}
	return text, nil
}
