package logins

import (
	"regexp"
	"sync"
)

// The patterns are compiled on first use, because every adapter links this package.
var (
	temporaryText = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)temporar|try (again )?later|unavailable|maintenance|internal (server )?error|` +
			`already (logged|connected)|(too many|maximum|only one)\b.{0,30}\b(connection|session|client|user)`)
	})
	lockoutText = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)\b(account|user)\b.{0,30}\b(b?locked|disabled)|too many (\w+ )?(fail|attempts)`)
	})
)

// SaysTemporary reports whether a reply to a login names a limit or a passing fault. Many servers
// send those with the code for a wrong password. A temporary lockout does not count, because further
// logins prolong it.
func SaysTemporary(reply string) bool {
	return temporaryText().MatchString(reply) && !lockoutText().MatchString(reply)
}
