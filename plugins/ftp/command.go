package main

import (
	"fmt"
	"net/textproto"
	"strings"
)

// command sends a command that the library lacks and returns the reply. Like the library, it
// returns a [textproto.Error] for a refusal.
//
// The session must be in sync, so that the library's reader has nothing buffered and the next
// data on the connection is this reply. For the same reason, a pipelined batch must send either
// all or none of its commands through command.
func (s *session) command(format string, args ...any) (code int, text string, err error) {
	line := fmt.Sprintf(format, args...)
	if unsendable(line) {
		return 0, "", replyErrorf("a command must not contain a line break or a NUL: %q", line)
	}
	// Bypass Write, because the caller may be the interceptor that Write invokes.
	if err := s.control.Send([]byte(line + "\r\n")); err != nil {
		return 0, "", fmt.Errorf("send command: %w", err)
	}
	code, text, err = s.control.Reply()
	if err != nil {
		return 0, "", fmt.Errorf("read reply: %w", err)
	}
	if code < 200 {
		// Another reply will follow at an unknown time.
		return 0, "", fmt.Errorf("the server answered %q with %d %q, as if starting a transfer", line, code, text)
	}
	if code >= 400 {
		return code, text, &textproto.Error{Code: code, Msg: text}
	}
	return code, text, nil
}

// unsendable reports whether a name cannot appear in a command. Such a file is listed without
// querying the server, so it does not block other files; reading it returns an error that
// explains why.
func unsendable(text string) bool { return strings.ContainsAny(text, "\r\n\x00") }
