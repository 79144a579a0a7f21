package mail

import "github.com/fairlead-io/fairlead/plugins/internal/oauth"

// Tokens holds the properties for OAuth 2.0 access tokens, which replace the password.
type Tokens = oauth.Tokens
