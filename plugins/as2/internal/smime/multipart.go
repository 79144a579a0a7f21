package smime

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
)

// maxParts is the most that a signed message or a receipt has.
const maxParts = 3

// Parts returns the parts of a multipart, and whatever follows its closing boundary.
func (e Entity) Parts() (all []Entity, epilogue *io.SectionReader, _ error) {
	delimiter := []byte("--" + e.Header.Boundary())
	r := bufio.NewReaderSize(Open(e.Body), int(min(e.Body.Size()+1, bufferBytes)))
	var offset, partStart int64
	var usesCRLF bool
	for atLineStart := true; len(all) <= maxParts; {
		line, err := r.ReadSlice('\n')
		if len(line) == 0 {
			return nil, nil, fmt.Errorf("a multipart has no closing boundary: %w", err)
		}
		lineStart := offset
		offset += int64(len(line))
		rest, found := bytes.CutPrefix(line, delimiter)
		rest, closes := bytes.CutPrefix(rest, []byte("--"))
		isDelimiter := atLineStart && found && len(bytes.TrimSpace(rest)) == 0
		atLineStart = err == nil
		if !isDelimiter {
			continue
		}
		if partStart > 0 {
			part, err := parseEntity(trimLineEnd(slice(e.Body, partStart, lineStart), usesCRLF))
			if err != nil {
				return nil, nil, err
			}
			all = append(all, part)
		}
		if closes {
			return all, slice(e.Body, offset, e.Body.Size()), nil
		}
		partStart = offset
		usesCRLF = bytes.HasSuffix(line, []byte("\r\n"))
	}
	return nil, nil, errors.New("a multipart has too many parts")
}

// trimLineEnd removes the line ending that belongs to the next boundary. If boundaries end with a
// bare LF, a final CR is content.
func trimLineEnd(part *io.SectionReader, usesCRLF bool) *io.SectionReader {
	end := max(part.Size()-1, 0)
	var last [1]byte
	if n, _ := part.ReadAt(last[:], end-1); n == 1 && usesCRLF && last[0] == '\r' {
		end--
	}
	return slice(part, 0, end)
}

// canonical returns text with every CR, LF or CRLF as CRLF.
func (s *Scratch) canonical(text *io.SectionReader) (*io.SectionReader, error) {
	return s.store(func(to io.Writer) error {
		r, w := bufio.NewReader(Open(text)), bufio.NewWriter(to)
		var previous byte
		for {
			b, err := r.ReadByte()
			switch {
			case errors.Is(err, io.EOF):
				return w.Flush()
			case err != nil:
			case b == '\n' && previous == '\r':
			case b == '\n', b == '\r':
				_, err = w.WriteString("\r\n")
			default:
				err = w.WriteByte(b)
			}
			if err != nil {
				return err
			}
			previous = b
		}
	})
}
