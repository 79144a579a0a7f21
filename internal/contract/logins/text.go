package logins

import (
	"regexp"
	"sync"
)

// The patterns are compiled on first use, because every adapter links this package.
var (
	temporaryText = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)temporar|try (again )?later|unavailable|maintenance|internal (server )?error|` +
			`(starting|booting) up|(shutting|going) down|restarting|not ready|\bbusy\b`)
	})
	limitText = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)already (logged|connected|in use)|(connection|session|client|user)s? limit|` +
			`(concurrent|simultaneous|another) (log[io]n|connection|session)|` +
			`(too many|\bmax|maximum|only one)\b.{0,30}\b(connection|session|client|user)`)
	})
	lockoutText = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)\b(account|user)\b.{0,30}\b(b?locked|disabled)|password.{0,20}expired|` +
			`(too many|\bmax|maximum) (\w+ ){0,3}(fail|attempts)`)
	})
)

// SaysTemporary reports whether a reply to a login names a limit or a passing fault. Many servers
// send those with the code for a wrong password. A temporary lockout does not count, because further
// logins prolong it.
func SaysTemporary(reply string) bool {
	passing := temporaryText().MatchString(reply) && !lockoutText().MatchString(reply)
	return passing || SaysLimit(reply)
}

// SaysLimit reports whether a reply to a login names a limit on sessions.
func SaysLimit(reply string) bool {
	return limitText().MatchString(reply) && !lockoutText().MatchString(reply)
}
