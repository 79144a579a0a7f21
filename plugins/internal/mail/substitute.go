package mail

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/parts"
	"github.com/fairlead-io/fairlead/sdk"
)

// substituteMax is how much of a suspected substitute's body is read.
const substituteMax = 32 << 10

// errEmpty is retryable, because servers also send nothing for an email that another client has
// just deleted. If it persists, the runtime suspends the email.
var errEmpty = errors.New("the server sent an empty email; check it with a mail client, then resume or discard it")

// RejectSubstitute fails if the server sent something else in place of the email, which would
// otherwise be deleted unread. It returns a reader of the whole email, or closes r. listedSize
// is the email's size in the listing.
func RejectSubstitute(r io.ReadCloser, listedSize int64) (io.ReadCloser, error) {
	br := bufio.NewReaderSize(r, 32<<10)
	start, err := readHead(br)
	notice := bytes.Contains(start, []byte(exchangeSender)) && isExchangeNotice(parts.ParseHeader(start))
	if err == nil && (notice || len(bytes.TrimSpace(start)) == 0) {
		var body []byte
		body, err = io.ReadAll(io.LimitReader(br, substituteMax))
		start = append(start, body...)
		switch {
		case err != nil:
		case notice:
			err = noticeError(body)
		case len(start) == 0, len(bytes.TrimSpace(start)) == 0 && int64(len(start)) != listedSize:
			return nil, cmp.Or(r.Close(), errEmpty) // the server may explain it afterward
		}
	}
	if err != nil {
		_ = r.Close() // it has nothing to add
		return nil, err
	}
	return readCloser{io.MultiReader(bytes.NewReader(start), br), r}, nil
}

type readCloser struct {
	io.Reader
	io.Closer
}

// noticeError quotes the sender and subject of the real email from the notice.
func noticeError(body []byte) error {
	about := ""
	if lines := originalFields.FindAll(body, 2); len(lines) > 0 {
		about = " (" + fieldText(string(bytes.Join(lines, []byte(", "))), "") + ")"
	}
	return sdk.Permanent(fmt.Errorf("the Exchange server cannot convert this email%s and sent an error notice instead; "+
		"open it in Outlook, then discard this message", about))
}

const exchangeSender = "Microsoft Exchange Server"

var originalFields = regexp.MustCompile(`(?m)^(Subject|From): [^\r\n]*`)

// isExchangeNotice recognizes the notice in any language. A real email with such a sender has
// passed through a mail server, which added a Received field.
func isExchangeNotice(h parts.Header) bool {
	subject := parts.Text(h.Get("Subject"))
	return strings.HasPrefix(strings.TrimLeft(h.Get("From"), `"`), exchangeSender) && h.Get("Received") == "" &&
		(strings.Contains(subject, "IMAP") || strings.Contains(subject, "POP"))
}
