package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/internal/mail"
)

const (
	// lineMax is the maximum length of a response line, excluding email content. RFC 2449 allows
	// 512.
	lineMax = 8 << 10
	// linesMax is the maximum number of lines in a listing.
	linesMax = 2_000_000
	// uidlMax is the maximum length of a UIDL. RFC 1939 allows 70.
	uidlMax = 512
)

// refusal is a -ERR response.
type refusal struct {
	// code is the response code (RFC 2449, RFC 3206) in upper case, such as IN-USE,
	// or empty.
	code string
	text string
}

func (r *refusal) Error() string {
	if r.code != "" {
		return fmt.Sprintf("server replied [%s] %s", r.code, r.text)
	}
	if r.text == "" {
		return "server replied -ERR without a reason"
	}
	return "server replied " + r.text
}

// locked reports whether another session holds the maildrop. For servers without response codes,
// it matches the text.
func (r *refusal) locked() bool {
	text := strings.ToLower(r.text)
	return r.code == "IN-USE" || r.code == "" && (strings.Contains(text, "lock") || strings.Contains(text, "in use"))
}

// temporary reports whether the failure concerns the server or the login (RFC 3206, RFC 2449, 8).
func (r *refusal) temporary() bool {
	return r.code == "SYS/TEMP" || strings.HasPrefix(r.code, "SYS/TEMP/") || r.code == "IN-USE" || r.code == "LOGIN-DELAY" || r.code == "AUTH" ||
		mail.IsOverload(r.text) || mail.IsLostLogin(r.text)
}

// markTemporary makes temporary server failures pause the endpoint, because the requested email is
// not at fault.
func markTemporary(err error) error {
	var r *refusal
	if errors.As(err, &r) && r.temporary() {
		return mail.Unavailable(err)
	}
	return err
}

// isRefusal reports whether err is a -ERR response, which leaves the connection usable.
func isRefusal(err error) bool {
	var r *refusal
	return errors.As(err, &r)
}

// parseReply parses a status line. It returns a *refusal for -ERR, and another error for a
// malformed line.
func parseReply(line string) (text string, err error) {
	switch {
	case line == "+OK" || strings.HasPrefix(line, "+OK "):
		return strings.TrimPrefix(line[3:], " "), nil
	case line == "-ERR" || strings.HasPrefix(line, "-ERR "):
		r := &refusal{text: strings.TrimSpace(line[4:])}
		if rest, ok := strings.CutPrefix(r.text, "["); ok {
			if code, text, ok := strings.Cut(rest, "]"); ok {
				r.code, r.text = strings.ToUpper(strings.TrimSpace(code)), strings.TrimSpace(text)
			}
		}
		return "", r
	}
	return "", fmt.Errorf("invalid POP3 response: %.80q", line)
}

// readLine reads a line of at most lineMax bytes and strips the line ending.
func readLine(r *bufio.Reader) (string, error) {
	line, err := r.ReadSlice('\n')
	switch {
	case errors.Is(err, bufio.ErrBufferFull):
		return "", fmt.Errorf("response line is longer than %d bytes", lineMax)
	case errors.Is(err, io.EOF):
		return "", io.ErrUnexpectedEOF
	case err != nil:
		return "", err
	}
	return strings.TrimSuffix(strings.TrimSuffix(string(line), "\n"), "\r"), nil
}

// readLines reads the lines of a multi-line response that follow the status line.
func readLines(r *bufio.Reader, each func(line string) error) error {
	for range linesMax {
		line, err := readLine(r)
		if err != nil {
			return err
		}
		if line == "." {
			return nil
		}
		if err := each(strings.TrimPrefix(line, ".")); err != nil {
			return err
		}
	}
	return fmt.Errorf("response has more than %d lines", linesMax)
}

// parseEntry parses a line of a LIST or UIDL response.
func parseEntry(line string) (number int, value string, err error) {
	first := line
	if end := strings.IndexAny(line, " \t"); end >= 0 {
		first, value = line[:end], strings.TrimSpace(line[end:])
	}
	number, err = strconv.Atoi(first)
	if err != nil || number < 1 || value == "" {
		return 0, "", fmt.Errorf("invalid line in listing: %.80q", line)
	}
	return number, value, nil
}

// checkUIDL returns an error if uidl cannot serve as a key. It allows spaces, which RFC 1939
// forbids but some servers use.
func checkUIDL(uidl string) error {
	if len(uidl) > uidlMax {
		return fmt.Errorf("UIDL is too long (%d bytes)", len(uidl))
	}
	for i := range len(uidl) {
		if uidl[i] < ' ' || uidl[i] > '~' {
			return fmt.Errorf("UIDL %.80q has characters that RFC 1939 forbids", uidl)
		}
	}
	return nil
}

// mailReader reverses dot-stuffing and preserves every other byte, including bare CRs and LFs.
// Only "\r\n" ends a line, because a more lenient parser would let an email's content terminate
// the response early.
type mailReader struct {
	r *bufio.Reader
	// state is the position within the current line.
	state lineState
	// done is set once the terminating line was read.
	done bool
}

type lineState int

const (
	lineBegin lineState = iota // at the beginning of a line
	lineInner
	lineCR    // after a CR
	lineDot   // after a leading dot, which is withheld
	lineDotCR // after a leading dot and a CR, both withheld
)

func (m *mailReader) Read(p []byte) (int, error) {
	n := 0
	for n < len(p) && !m.done {
		// Return what we have instead of blocking for more.
		if n > 0 && m.r.Buffered() == 0 {
			break
		}
		if m.state == lineInner {
			if inner := m.inner(p[n:]); inner > 0 {
				n += inner
				continue
			}
		}
		c, err := m.r.ReadByte()
		if errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF
		}
		if err != nil {
			return n, err
		}
		switch m.state {
		case lineDotCR:
			if c == '\n' {
				m.done = true
				continue
			}
			// Not the terminator: the CR and c both belong to the line.
			p[n] = '\r'
			n++
			m.state = lineCR
			_ = m.r.UnreadByte()
			continue
		case lineBegin:
			if c == '.' {
				m.state = lineDot
				continue
			}
		case lineDot:
			if c == '\r' {
				m.state = lineDotCR
				continue
			}
		}
		p[n] = c
		n++
		m.state = m.after(c)
	}
	if m.done && n == 0 && len(p) > 0 {
		return 0, io.EOF
	}
	return n, nil
}

// inner copies buffered bytes up to the next CR.
func (m *mailReader) inner(p []byte) int {
	there, _ := m.r.Peek(min(m.r.Buffered(), len(p))) // does not read, so it cannot fail
	if end := bytes.IndexByte(there, '\r'); end >= 0 {
		there = there[:end]
	}
	copy(p, there)
	_, _ = m.r.Discard(len(there))
	return len(there)
}

// after returns the state that follows the output byte c.
func (m *mailReader) after(c byte) lineState {
	switch {
	case c == '\r':
		return lineCR
	case c == '\n' && m.state == lineCR:
		return lineBegin
	}
	return lineInner
}
