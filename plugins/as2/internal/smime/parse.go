package smime

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"regexp"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/parts"
)

const maxHeaderBytes = 32 << 10

var (
	// anyField allows fewer names than RFC 5322, by which most lines of EDI and XML would be fields.
	anyField  = regexp.MustCompile(`^[\w.-]+[ \t]*:`)
	mimeField = regexp.MustCompile(`(?im)^(Content-(Type|Transfer-Encoding|Disposition)|MIME-Version)[ \t]*:`)
	// continuation includes a parameter that lacks its indentation.
	continuation = regexp.MustCompile(`(?i)^([ \t]|(name|filename|charset)=)`)
)

// parseEntity splits content into its MIME header and its body. Some partners omit the header, so
// content is all body unless it starts with fields, of which at least one is MIME's.
func parseEntity(whole *io.SectionReader) (Entity, error) {
	start, err := io.ReadAll(slice(whole, 0, maxHeaderBytes))
	if err != nil {
		return Entity{}, err
	}
	head, bodyStart := cutAtEmptyLine(start)
	fields := bytes.TrimPrefix(head, []byte("\ufeff"))
	switch {
	case len(head) == 0: // MIME allows a header without fields
	case !anyField.Match(fields), !mimeField.Match(fields):
		return Entity{Body: Open(whole), Whole: whole}, nil
	case bodyStart == 0, runsIntoBody(fields):
		return Entity{}, errors.New("a MIME header does not end with an empty line")
	}
	return Entity{Header: parts.ParseHeader(fields), Body: slice(whole, int64(bodyStart), whole.Size()), Whole: whole}, nil
}

// cutAtEmptyLine returns the text before the first empty line, and the offset after that line or 0.
func cutAtEmptyLine(text []byte) (before []byte, next int) {
	offset := 0
	for line := range bytes.Lines(text) {
		if string(bytes.TrimLeft(line, "\r")) == "\n" {
			return text[:offset], offset + len(line)
		}
		offset += len(line)
	}
	return text, 0
}

// runsIntoBody reports whether a line after the last MIME field belongs to no field.
func runsIntoBody(head []byte) (stray bool) {
	for line := range bytes.Lines(head) {
		switch {
		case mimeField.Match(line):
			stray = false
		case anyField.Match(line), continuation.Match(line):
		default:
			stray = true
		}
	}
	return stray
}

// checkPlaintext refuses decrypted content that may be random bytes. With a wrong key, one CBC message
// in 256 still has valid padding, and without a header nothing else reveals the failure.
func checkPlaintext(e Entity) error {
	const sampleBytes = 100
	if len(e.Header) > 0 {
		return nil
	}
	sample, err := io.ReadAll(slice(e.Whole, 0, sampleBytes))
	hasEmptyHeader := bytes.HasPrefix(sample, []byte("\r\n"))
	if err != nil || hasEmptyHeader || utf8.Valid(sample) || http.DetectContentType(sample) != "application/octet-stream" {
		return err
	}
	return errors.New("the decrypted content has no MIME header, and is neither text nor a known file format")
}
