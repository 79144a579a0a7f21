package main

import (
	"fmt"
	"net/textproto"

	"github.com/fairlead-io/fairlead/plugins/ftp/internal/control"
)

// logIn sends USER or PASS on the library's behalf, followed by ACCT if the server asks for an
// account, and returns the last reply. It returns a refusal as an error, because the library
// would drop some reply codes.
func (s *session) logIn(line string) (reply string, err error) {
	code, text, err := s.command("%s", line)
	if err != nil {
		return "", err
	}
	if code != control.StatusNeedAccount {
		return control.FormatReply(code, text), nil
	}
	account := s.end.props.Account.Reveal()
	if account == "" {
		return "", fmt.Errorf("%w; the server requires an account: set account", &textproto.Error{Code: code, Msg: text})
	}
	code, text, err = s.command("ACCT %s", account)
	if err != nil {
		return "", fmt.Errorf("account refused: %w", err)
	}
	return control.FormatReply(code, text), nil
}
