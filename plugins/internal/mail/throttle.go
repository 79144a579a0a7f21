package mail

import (
	"regexp"
	"strconv"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// Large providers report throttling and lost logins without a response code, so only the text
// distinguishes them from a problem with one email.
var (
	overloadText = regexp.MustCompile(`(?i)throttl|rate.?limit|bandwidth limit|server (is )?(unavailable|(too )?busy)|` +
		`too many (\w+ )?(connections|requests|commands|logins|sessions)`)
	lostLoginText = regexp.MustCompile(`(?i)authenticated but not connected|token ?(has |is )?expired|session (invalidated|expired)`)
	backoffText   = regexp.MustCompile(`(?i)backoff time: (\d{1,9}) milliseconds`)
)

// IsOverload reports whether an IMAP or POP3 response says that the server is throttling or overloaded.
func IsOverload(response string) bool { return overloadText.MatchString(response) }

// IsLostLogin reports whether an IMAP or POP3 response says that the session needs a new login.
func IsLostLogin(response string) bool { return lostLoginText.MatchString(response) }

// Unavailable marks err as a problem with the server rather than with one email. If the error
// quotes a delay that the server asked for, the endpoint pauses that long.
func Unavailable(err error) error {
	if match := backoffText.FindStringSubmatch(err.Error()); match != nil {
		ms, _ := strconv.Atoi(match[1]) // at most nine digits
		return sdk.Throttled(err, time.Duration(ms)*time.Millisecond)
	}
	return sdk.Disconnected(err)
}
