package credential

import (
	"slices"
	"strings"
)

// These subsets of [IsParameter] affect delivery, so unlike the definition they must not grow:
// deployments route by, and forward, the headers that are not listed.
var (
	withheldWords         = []string{"authorization", "cookie", "signature", "hmac", "secret", "password", "api-key", "apikey", "subscription-key"}
	authenticationHeaders = []string{"set-cookie", "authorization", "www-authenticate", "authentication-info", "proxy-authenticate", "proxy-authentication-info"}
)

// IsWithheldHeader reports whether a request's header never becomes a message property.
func IsWithheldHeader(name string) bool {
	name = strings.ToLower(name)
	return slices.ContainsFunc(withheldWords, func(word string) bool { return strings.Contains(name, word) }) ||
		strings.HasSuffix(name, "token") && !strings.Contains(name, "idempotency")
}

// IsAuthenticationHeader reports whether a response's header never becomes a message property.
func IsAuthenticationHeader(name string) bool {
	return slices.ContainsFunc(authenticationHeaders, func(header string) bool { return strings.EqualFold(header, name) })
}

// LoginHeaders returns the headers that commonly decide whether a request gets 401, by precedence.
func LoginHeaders() []string {
	return []string{"Authorization", "X-Api-Key", "Api-Key", "X-Auth-Token"}
}
