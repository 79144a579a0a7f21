package control

import (
	"fmt"
	"net/textproto"
	"regexp"
	"strings"

	ftpclient "github.com/jlaffaye/ftp"
)

// ReplyMax is the maximum size of a reply, in bytes.
const ReplyMax = 256 << 10

// Events other than commands that the server replies to.
const (
	greeting    = "" // the connection itself
	transferEnd = "end of transfer"
)

// RFC 959 reply codes that the library does not handle.
const (
	statusSuperfluous = 202
	StatusNeedAccount = 332
)

// codes are the reply codes that the client library expects for one command: begun for 1yz, done
// for 2yz, more for 3yz, and refused for 4yz and 5yz if a refusal is harmless.
type codes struct{ begun, done, more, refused int }

var (
	transferCodes = codes{begun: ftpclient.StatusAboutToSend}
	settingCodes  = codes{done: ftpclient.StatusCommandOK}
	factCodes     = codes{done: ftpclient.StatusFile}
	changeCodes   = codes{done: ftpclient.StatusRequestedFileActionOK}
	pathCodes     = codes{done: ftpclient.StatusPathCreated}
	pendingCodes  = codes{more: ftpclient.StatusRequestFilePending}
)

var knownCodes = map[string]codes{
	greeting: {done: ftpclient.StatusReady},
	"AUTH":   {done: ftpclient.StatusAuthOK},
	"USER":   {done: ftpclient.StatusLoggedIn, more: ftpclient.StatusUserOK},
	"PASS":   {done: ftpclient.StatusLoggedIn, more: StatusNeedAccount},
	"ACCT":   {done: ftpclient.StatusLoggedIn},
	"FEAT":   {done: ftpclient.StatusSystem},
	"OPTS":   {done: ftpclient.StatusCommandOK, refused: ftpclient.StatusNotImplementedParameter},
	"TYPE":   settingCodes, "PBSZ": settingCodes, "PROT": settingCodes, "NOOP": settingCodes,
	"EPSV": {done: ftpclient.StatusExtendedPassiveMode},
	"PASV": {done: ftpclient.StatusPassiveMode},
	"RETR": transferCodes, "STOR": transferCodes, "APPE": transferCodes,
	"LIST": transferCodes, "NLST": transferCodes, "MLSD": transferCodes,
	transferEnd: {done: ftpclient.StatusClosingDataConnection},
	"SIZE":      factCodes, "MDTM": factCodes,
	"CWD": changeCodes, "DELE": changeCodes, "RNTO": changeCodes, "MLST": changeCodes,
	"PWD": pathCodes, "MKD": pathCodes,
	"REST": pendingCodes, "RNFR": pendingCodes,
}

// knownCode maps a reply code to the one that the library expects for the command. Servers may
// use any code with the right first digit, and clients must decide by that digit alone (RFC
// 1123, section 4.1.2.11).
func knownCode(command string, code int) int {
	known, usual := knownCodes[command], 0
	switch {
	case code == StatusNeedAccount, code == ftpclient.StatusNotAvailable:
		// These codes mean more than their first digit.
	case code == statusSuperfluous && known.done != ftpclient.StatusCommandOK && known.done != ftpclient.StatusLoggedIn:
		// 202 means "not executed", which counts as success only for a setting or a login.
	case code < 200:
		usual = known.begun
	case code < 300:
		usual = known.done
	case code < 400:
		usual = known.more
	default:
		usual = known.refused
	}
	if usual == 0 {
		return code
	}
	return usual
}

var (
	// passiveAddress matches the address in a PASV reply. The parentheses are only a convention,
	// so a client must scan for the digits (RFC 1123, section 4.1.2.6).
	passiveAddress = regexp.MustCompile(`\d{1,3}(?:,\d{1,3}){5}`)
	// passivePort matches the port in an EPSV reply, between delimiters that the server chooses
	// (RFC 2428, section 3).
	passivePort = regexp.MustCompile(`\(([!-~])([!-~])([!-~])(\d{1,5})([!-~])\)`)
)

// knownText rewrites the text of a reply into the form that the library parses.
func knownText(command, text string) string {
	switch command {
	case "PASV":
		if at := passiveAddress.FindString(text); at != "" {
			return "Entering Passive Mode (" + at + ")"
		}
	case "EPSV":
		m := passivePort.FindStringSubmatch(text)
		if m != nil && m[1] == m[2] && m[2] == m[3] && m[3] == m[5] {
			return "Entering Extended Passive Mode (|||" + m[4] + "|)"
		}
	}
	return text
}

// Reply reads the complete reply to the last command, and normalizes its code and text for the
// library.
func (c *Conn) Reply() (code int, text string, err error) {
	for {
		code, text, err = c.in.ReadResponse(0)
		if err != nil {
			if c.from.N <= 0 {
				err = errReplyTooLong
			}
			return 0, "", err
		}
		repeatable := c.repeatable
		if c.repeatable = ""; repeatable != "" && FormatReply(code, text)+"\r\n" == repeatable {
			continue
		}
		// Skip preliminary replies: "ready soon" (120) before the greeting, and restart markers
		// (110) during a transfer.
		if code >= 200 || c.awaited != greeting && c.awaited != transferEnd {
			break
		}
	}
	if c.awaited == transferEnd && c.transferVerb == "NLST" && code == ftpclient.StatusClosingDataConnection {
		c.repeatable = FormatReply(code, text) + "\r\n"
	}
	if c.Charset != nil {
		text = c.Charset.Decode(text)
	}
	if c.awaited == transferEnd {
		c.transferReply = text
	}
	code = knownCode(c.awaited, code)
	if code < 300 {
		text = knownText(c.awaited, text)
	}
	if code < 200 {
		c.transferVerb, c.awaited = c.awaited, transferEnd
	}
	return code, text, nil
}

// TransferReply returns the text of the reply that ended the last transfer. The library discards it
// if the transfer succeeded.
func (c *Conn) TransferReply() string { return c.transferReply }

// replyOf is like Reply, but treats any code other than want as an error.
func (c *Conn) replyOf(want int) (text string, err error) {
	code, text, err := c.Reply()
	if err == nil && code != want {
		err = &textproto.Error{Code: code, Msg: text}
	}
	return text, err
}

// FormatReply formats a reply for the wire, without the final line ending.
func FormatReply(code int, text string) string {
	lines := strings.Split(text, "\n")
	var b strings.Builder
	for _, line := range lines[:len(lines)-1] {
		fmt.Fprintf(&b, "%03d-%s\r\n", code, line)
	}
	fmt.Fprintf(&b, "%03d %s", code, lines[len(lines)-1])
	return b.String()
}
