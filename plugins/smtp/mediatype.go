package main

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"mime"
	"path"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/transform"

	"github.com/fairlead-io/fairlead/sdk"
)

const (
	mailType   = "message/rfc822"
	binaryType = "application/octet-stream"
	// lineMax is the maximum length of a line, including CRLF (RFC 5322, 2.1.1).
	lineMax = 1000
)

// partType is what an email declares about one part.
type partType struct {
	mediaType string
	params    map[string]string
}

// isMessage reports whether the type forbids a transfer encoding (RFC 2046, 5.2.1).
func (t partType) isMessage() bool { return strings.HasPrefix(t.mediaType, "message/") }

// typeOf returns a part's content type, or guesses it from the name. It reads the content where
// the declaration depends on it.
func (l *email) typeOf(i int) (partType, error) {
	part := &l.m.Parts[i]
	mediaType, params, err := mime.ParseMediaType(part.ContentType)
	guessed := err != nil || !strings.Contains(mediaType, "/") || strings.HasPrefix(mediaType, "multipart/")
	if guessed {
		mediaType, params, err = mime.ParseMediaType(mime.TypeByExtension(path.Ext(l.names[i])))
	}
	t := partType{mediaType, params}
	switch {
	case l.isText(i) && !strings.HasPrefix(mediaType, "text/"):
		t, guessed = partType{"text/plain", map[string]string{}}, true
	case err != nil:
		return partType{binaryType, map[string]string{}}, nil
	}
	switch {
	case t.isMessage():
		plain, err := checkContent(part, func(r io.Reader) (bool, error) { return isSevenBit(r, l.boundary()) })
		if !plain { // base64 preserves every byte, and mail clients open it by its file name
			t = partType{binaryType, map[string]string{}}
		}
		return t, err
	case guessed && strings.HasPrefix(t.mediaType, "text/"):
		valid, err := checkContent(part, isUTF8)
		if t.params["charset"] = "utf-8"; !valid {
			t.params["charset"] = "unknown-8bit" // RFC 1428
		}
		return t, err
	}
	return t, nil
}

func checkContent(part *sdk.MessagePart, check func(io.Reader) (bool, error)) (bool, error) {
	r, err := part.Open()
	if err != nil {
		return false, err
	}
	defer r.Close()
	return check(r)
}

// isSevenBit reports whether content can be sent unencoded and unchanged (RFC 2045, 2.7).
func isSevenBit(r io.Reader, boundary string) (bool, error) {
	lines, delimiter := bufio.NewReaderSize(r, 32<<10), []byte("--"+boundary)
	for {
		line, err := lines.ReadSlice('\n')
		text := bytes.TrimSuffix(line, []byte("\r\n"))
		unsafe := bytes.ContainsFunc(text, func(r rune) bool { return r == 0 || r == '\r' || r == '\n' || r >= utf8.RuneSelf })
		switch {
		case unsafe || len(text)+2 > lineMax || bytes.HasPrefix(line, delimiter):
			return false, nil
		case errors.Is(err, io.EOF):
			return true, nil
		case err != nil:
			return false, err
		}
	}
}

func isUTF8(r io.Reader) (bool, error) {
	_, err := io.Copy(io.Discard, transform.NewReader(r, encoding.UTF8Validator))
	if errors.Is(err, encoding.ErrInvalidUTF8) {
		return false, nil
	}
	return err == nil, err
}

// nameMax is the maximum length of an attachment's name. File systems allow no more, and it keeps
// the encoded name within one line.
const nameMax = 255

// foldWords breaks a header value between its encoded words.
func foldWords(value string) string { return strings.ReplaceAll(value, "?= =?", "?=\r\n =?") }
