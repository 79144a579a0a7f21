package mimebase64

import (
	"encoding/base64"
	"io"
	"slices"
)

// LineBytes is the data in a line of 76 characters, the limit of RFC 2045, 6.8.
const LineBytes = 57

// Append appends data as lines that end in CRLF.
func Append(dst, data []byte) []byte {
	for line := range slices.Chunk(data, LineBytes) {
		dst = append(base64.StdEncoding.AppendEncode(dst, line), "\r\n"...)
	}
	return dst
}

// Copy is like [Append] for a stream.
func Copy(w io.Writer, r io.Reader) error {
	var lines []byte
	for {
		data, err := io.ReadAll(io.LimitReader(r, 512*LineBytes))
		if err != nil || len(data) == 0 {
			return err
		}
		lines = Append(lines[:0], data)
		if _, err := w.Write(lines); err != nil {
			return err
		}
	}
}
