package secrets

import (
	"regexp"
	"strings"
)

// Authority is the name of the secret that holds the CA for node certificates.
const Authority = ".authority"

// Credentials is the name of the secret that holds the trusted CAs and the gossip keys.
const Credentials = ".credentials"

// Own reports whether a secret is internal to the cluster. Users cannot see or set such secrets,
// and deployments cannot refer to them.
func Own(name string) bool { return strings.HasPrefix(name, ".") }

var name = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$`)

// ValidName reports whether s is a valid secret name.
func ValidName(s string) bool { return name.MatchString(s) }

// NameRemedy describes valid names, for error messages.
const NameRemedy = "use at most 100 letters, digits, dots, dashes and underscores"
