package apitypes

import "time"

// Token grants access to the API through a secret or a client certificate.
type Token struct {
	Name string `json:"name"`
	Role string `json:"role"`
	// Scope limits what an operator can manage.
	Scope

	// Queues lists the queues that an application may use: QUEUE, QUEUE:put or QUEUE:get.
	Queues []string `json:"queues,omitempty"`
	// Applications lists the rights of the role limited: NAME:view, NAME:operate or NAME:deploy.
	Applications []string `json:"applications,omitempty"`

	Made time.Time `json:"made"`
	// Expires is nil if the token does not expire.
	Expires *time.Time `json:"expires,omitempty"`
	// Certificate is true if the client authenticates with a certificate instead of a secret.
	Certificate bool `json:"certificate,omitempty"`
}

// TokenRequest is the body of POST /v1/tokens/{name}.
type TokenRequest struct {
	// Role is RoleViewer, RoleOperator, RoleAdmin, RoleLimited or RoleApplication.
	Role string `json:"role" jsonschema:"required"`
	// Hosts, Groups and Locations limit what an operator can manage. By default there is no limit.
	Hosts     []string `json:"hosts,omitempty"`
	Groups    []string `json:"groups,omitempty"`
	Locations []string `json:"locations,omitempty"`
	// Queues is required with RoleApplication, and not allowed with other roles; see Token.
	Queues []string `json:"queues,omitempty"`
	// Applications is required with RoleLimited, and not allowed with other roles; see Token.
	Applications []string `json:"applications,omitempty"`
	// ValidForMS is the token's lifetime in milliseconds; 0 means that it does not expire. A
	// certificate requires a lifetime of at most 366 days.
	ValidForMS int64 `json:"valid_for_ms,omitempty"`
	// CertificateRequest requests a certificate instead of a secret. It is a PEM-encoded PKCS
	// #10 request, of which only the public key is used.
	CertificateRequest string `json:"certificate_request,omitempty"`
}

// MaxCertificate is the maximum lifetime of a client certificate.
const MaxCertificate = 366 * 24 * time.Hour

// NewToken is a token with its secret or certificate.
type NewToken struct {
	Token

	// Secret goes into the header "Authorization: Bearer SECRET". Empty for a certificate.
	Secret string `json:"secret"`
	// PEM holds the client certificate, followed by the CA certificates for verifying the nodes.
	PEM string `json:"pem,omitempty"`
	// Warnings name the applications in the token's rights that are not deployed.
	Warnings []string `json:"warnings,omitempty"`
}
