package kafka

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/fairlead-io/fairlead/internal/contract/logins"
)

// SASL mechanisms for Config.Mechanism.
const (
	Scram512    = "SCRAM-SHA-512"
	Scram256    = "SCRAM-SHA-256"
	Plain       = "PLAIN"
	OAuthBearer = "OAUTHBEARER"
)

// TokenSource provides OAuth 2.0 access tokens.
type TokenSource interface {
	// AccessToken returns a token for one login.
	AccessToken(ctx context.Context) (string, error)
	// TokenRefused reports that the broker rejected the last token.
	TokenRefused()
}

// logins returns the logins to try, in order. Within each, the client uses the first mechanism that
// the broker offers. More than one is needed because a broker stores SCRAM credentials per
// mechanism, so it may offer one that this user lacks.
func (b *broker) logins() [][]sasl.Mechanism {
	cfg := b.cfg
	if cfg.Tokens != nil {
		return [][]sasl.Mechanism{{oauth.Oauth(func(ctx context.Context) (oauth.Auth, error) {
			token, err := cfg.Tokens.AccessToken(ctx)
			return oauth.Auth{Token: token, Extensions: cfg.Extensions}, err
		})}}
	}
	if cfg.User == "" {
		return [][]sasl.Mechanism{nil}
	}
	user := scram.Auth{User: cfg.User, Pass: cfg.Password}
	all := []sasl.Mechanism{user.AsSha512Mechanism(), user.AsSha256Mechanism(), plain.Auth{User: cfg.User, Pass: cfg.Password}.AsMechanism()}
	if i := slices.IndexFunc(all, func(m sasl.Mechanism) bool { return m.Name() == cfg.Mechanism }); i >= 0 {
		return [][]sasl.Mechanism{{all[i]}}
	}
	logins := [][]sasl.Mechanism{all, {all[1]}}
	if cfg.Servers.TLS { // a failed SCRAM login must not put the password on the wire in the clear
		logins = append(logins, all[2:])
	}
	return logins
}

// loginError is a login that failed after the broker had accepted its mechanism.
type loginError struct {
	mechanism string
	err       error
}

func (e *loginError) Error() string { return e.mechanism + " login: " + e.err.Error() }
func (e *loginError) Unwrap() error { return e.err }

// loginFailed returns the error for the logins that were tried.
func (b *broker) loginFailed(failed []*loginError) error {
	if b.cfg.Tokens != nil {
		b.cfg.Tokens.TokenRefused()
		return fmt.Errorf("%w; check the token's issuer, audience and expiry", failed[0])
	}
	var names []string
	for _, one := range failed {
		names = append(names, one.mechanism)
	}
	cause := failed[0].err
	if errors.Is(cause, kerr.SaslAuthenticationFailed) {
		cause = logins.Refused(cause, len(failed))
	} else if isHangup(cause) {
		cause = errors.New("the broker closed the connection")
	}
	return fmt.Errorf("log in as %q with %s: %w; check user, password and sasl_mechanism", b.cfg.User, strings.Join(names, " and "), cause)
}

// relogins pauses the logins that a connected client makes on its own. Each server has its own pause,
// because one that is restarting must not hold up the others. A nil value does nothing.
type relogins struct {
	life context.Context
	cfg  *Config
}

func (r *relogins) account(address string) logins.Account {
	return logins.Inherited().Account(address, r.cfg.User, r.cfg.Password, r.cfg.Mechanism)
}

func (r *relogins) paused(address string) error {
	if r == nil {
		return nil
	}
	return r.account(address).Paused(r.life)
}

func (r *relogins) record(address string, err error) {
	if r == nil {
		return
	}
	if errors.Is(err, kerr.SaslAuthenticationFailed) {
		err = logins.Refused(err, 1)
	}
	_ = r.account(address).Record(r.life, err) // the next dial reports the pause
}

// observedMechanism tells a monitor that a login has started.
type observedMechanism struct {
	sasl.Mechanism
	monitor *monitor
}

// Authenticate implements sasl.Mechanism.
func (m observedMechanism) Authenticate(ctx context.Context, host string) (sasl.Session, []byte, error) {
	m.monitor.loginStarted(host, m.Name())
	return m.Mechanism.Authenticate(ctx, host)
}
