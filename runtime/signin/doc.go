// Package signin authenticates users through OpenID Connect.
//
// Browsers use the authorization code flow with PKCE, and then get a session on this node.
// Programs present an ID token, which the node verifies with the issuer's cached keys. A claim
// in the token determines the user's role.
//
// Only new sign-ins depend on the issuer. The cluster's own tokens and certificates, and
// existing sessions, keep working while it is down.
package signin
