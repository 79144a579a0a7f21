package hl7file

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"
)

// A file that is read to its end must not lose any of its messages' segments.
func FuzzReader(f *testing.F) {
	f.Add("FHS|^~\\&\rBHS|^~\\&\rMSH|^~\\&|A\rPID|1|a\\X41\\^b&c~d\rBTS|1\rFTS|1", "PID-2.1")
	f.Add("\x0bMSH|^|A\nPID|1\n\x1c\rMSH#^~#B\r\nPID#1", "MSH[1]-3[2].1.2")
	f.Fuzz(func(t *testing.T, input, expression string) {
		path, pathErr := ParsePath(expression)
		r, err := NewReader(strings.NewReader(input), nil)
		found := 0
		for err == nil {
			var m *Message
			if m, err = r.Next(); err != nil {
				break
			}
			found += bytes.Count(m.Content, []byte("PID"))
			if m.Properties(); m.Problem == nil && pathErr == nil {
				m.Value(path)
			}
		}
		if want := strings.Count(input, "\rPID"); errors.Is(err, io.EOF) && found < want && !strings.Contains(input, "\x00") {
			t.Errorf("got %d of %d segments", found, want)
		}
	})
}
