package mail

import (
	"fmt"
	"strings"
)

// LoginError adds the properties to check to a refused login. Dovecot also refuses a client
// certificate at this point, and not in the TLS handshake.
func (s Server) LoginError(err error, properties string) error {
	switch {
	case strings.Contains(strings.ToLower(err.Error()), "certificate"):
		properties = "client_certificate and client_key"
	case s.UsesToken():
		properties = "user, and that the access token is valid and has the scope for this mailbox"
	}
	return fmt.Errorf("%w; check %s", err, properties)
}
