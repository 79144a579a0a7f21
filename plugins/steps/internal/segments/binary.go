package segments

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"slices"
	"strconv"

	"github.com/fairlead-io/fairlead/internal/lib/text"
)

// binaryKey returns the key of a segment's binary data, such as BIN02_base64.
func (s *Standard) binaryKey(tag string) string { return s.elementName(tag, s.Binary[tag]) + "_base64" }

func (s *Standard) isBinaryKey(tag, key string) bool {
	return s.Binary[tag] > 0 && key == s.binaryKey(tag)
}

func (m *Message) addBinary(s *Segment, n node) error {
	data, err := base64.StdEncoding.DecodeString(n.text)
	if err != nil || len(data) == 0 || s.binary != nil {
		return fmt.Errorf("%s must be one Base64 string that is not empty", n.name)
	}
	s.binary = data
	return nil
}

// writeBinary writes a segment that ends with the length of its data, and the data.
func (w *Writer) writeBinary(m *Message, s *Segment, style Style) error {
	element := w.standard.Binary[s.Tag]
	length := At(element - 1)
	if slices.ContainsFunc(s.values, func(v value) bool { return v.compare(length) > 0 }) {
		return fmt.Errorf("%s has other values after its length; keep only %s", s.Tag, w.standard.binaryKey(s.Tag))
	}
	if !extendsASCII(w.Charset) {
		return fmt.Errorf("%s has binary data, which cannot be written in %s; change output_encoding", s.Tag, w.Charset.Name())
	}
	s.Set(length, strconv.Itoa(len(s.binary)))
	start, err := m.format(s, style)
	if err != nil {
		return err
	}
	terminator := []byte(m.Separators[Terminator])
	start = append(bytes.TrimSuffix(start, terminator), m.Separators[Element]...)
	if err := w.emit(s.Tag, start); err != nil {
		return err
	}
	// The data bypasses the conversion to the output's character set.
	if err := w.out.Close(); err != nil {
		return err
	}
	if _, err := w.target.Write(s.binary); err != nil {
		return err
	}
	w.out = text.NewWriter(w.target, w.Charset, false)
	return w.emit(s.Tag, terminator)
}
