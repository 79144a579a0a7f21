package adapter

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/kafka"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// kafkaLogin holds the authentication properties that only Kafka supports.
type kafkaLogin struct {
	SASLMechanism  string            `json:"sasl_mechanism,omitempty" jsonschema:"enum=SCRAM-SHA-512,enum=SCRAM-SHA-256,enum=PLAIN,enum=OAUTHBEARER" jsonschema_description:"SASL mechanism. By default, a token uses OAUTHBEARER, and a user tries SCRAM-SHA-512, SCRAM-SHA-256 and PLAIN in turn. Without TLS, PLAIN is tried only if the broker has no SCRAM. Kafka only."`
	SASLExtensions map[string]string `json:"sasl_extensions,omitempty" jsonschema_description:"Extensions to send with an OAUTHBEARER token, such as logicalCluster and identityPoolId for Confluent Cloud. Kafka only."`
	netconf.Tokens
}

// given returns a non-empty value for each property that is set.
func (l kafkaLogin) given() map[string]string {
	return map[string]string{
		"sasl_mechanism": l.SASLMechanism, "sasl_extensions": strings.Join(slices.Collect(maps.Keys(l.SASLExtensions)), ","),
		"client_auth": l.ClientAuth, "token_parameters": strings.Join(slices.Collect(maps.Keys(l.TokenParameters)), ","),
		"token_file": l.TokenFile, "token_command": strings.Join(l.TokenCommand, " "), "token_url": l.TokenURL,
		"client_id": l.ClientID, "client_secret": l.ClientSecret.Reveal(), "scope": l.Scope,
	}
}

// The syntax of an extension is from RFC 7628, section 3.1.
var extensionName, extensionValue = regexp.MustCompile(`^[A-Za-z]+$`), regexp.MustCompile(`^[ -~\t\r\n]+$`)

func kafkaLoginProblems(c connection) []error {
	errs := c.Tokens.Problems()
	switch token := c.UsesToken(); {
	case c.Token != "":
		errs = append(errs, sdk.PropertyErrorf("token", "is not supported by Kafka, whose tokens expire; use token_file, token_command or token_url"))
	case token && c.User != "":
		errs = append(errs, sdk.PropertyErrorf("user", "cannot be used with a token; remove one of them"))
	case token && c.SASLMechanism != "" && c.SASLMechanism != kafka.OAuthBearer:
		errs = append(errs, sdk.PropertyErrorf("sasl_mechanism", "is %s, but a token requires OAUTHBEARER", c.SASLMechanism))
	case !token && c.SASLMechanism == kafka.OAuthBearer:
		errs = append(errs, sdk.PropertyErrorf("sasl_mechanism", "OAUTHBEARER requires token_file, token_command or token_url"))
	case !token && c.SASLMechanism != "" && c.User == "":
		errs = append(errs, sdk.PropertyErrorf("sasl_mechanism", "%s requires user and password", c.SASLMechanism))
	case !token && len(c.SASLExtensions) > 0:
		errs = append(errs, sdk.PropertyErrorf("sasl_extensions", "has no effect without token_file, token_command or token_url"))
	}
	for _, name := range slices.Sorted(maps.Keys(c.SASLExtensions)) {
		if name == "auth" || !extensionName.MatchString(name) || !extensionValue.MatchString(c.SASLExtensions[name]) {
			errs = append(errs, sdk.PropertyErrorf("sasl_extensions", "%q is invalid: use a name of letters other than auth, and a value of printable ASCII", name))
		}
	}
	return errs
}

// apply adds the login to the driver's configuration.
func (l kafkaLogin) apply(cfg *kafka.Config) {
	cfg.Mechanism, cfg.Extensions = l.SASLMechanism, l.SASLExtensions
	if l.UsesToken() {
		l.UseDialer(cfg.Servers.Dialer)
		cfg.Tokens = l.Tokens
	}
}
