package netconf

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"strconv"
	"time"

	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/internal/contract/partnercerts"
	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/sdk"
)

// ServerTLS holds the TLS properties of a listener.
type ServerTLS struct {
	TLS          *KeyPair `json:"tls,omitempty" jsonschema_extras:"x-fairlead-listener=tls" jsonschema_description:"Server certificate and key. Setting them enables TLS, which all or none of the locations on an address must use. The value none allows callers to send passwords and tokens unencrypted."`
	ClientCA     string   `json:"client_ca,omitempty" jsonschema_description:"CA certificates in PEM format. Every client then needs a certificate from one of them. This is the text itself, not a path; use a reference such as ${secret:NAME}."`
	ClientCAFile string   `json:"client_ca_file,omitempty" local:"true" jsonschema_description:"Path to a PEM file, as an alternative to client_ca. A change applies within a second, also to open connections."`
}

// KeyPair holds a server's certificate.
type KeyPair struct {
	Certificate string     `json:"certificate" jsonschema:"required,minLength=1" jsonschema_description:"Server certificate and its chain in PEM format. This is the certificate itself, not a path; use a reference such as ${file:/etc/fairlead/edi.crt}."`
	Key         sdk.Secret `json:"key" jsonschema:"required" jsonschema_description:"Private key of the certificate in PEM format."`

	none bool // the property is tls: none
}

// JSONSchemaExtend allows the value none.
func (KeyPair) JSONSchemaExtend(s *jsonschema.Schema) {
	s.Type = ""
	s.Pattern = "^" + TLSNone + "$"
	s.Extras = map[string]any{"type": []string{"object", "string"}}
}

// UnmarshalJSON implements [json.Unmarshaler].
func (k *KeyPair) UnmarshalJSON(data []byte) error {
	k.none = string(data) == strconv.Quote(TLSNone)
	if k.none {
		return nil
	}
	type fields KeyPair
	d := json.NewDecoder(bytes.NewReader(data))
	d.DisallowUnknownFields()
	return d.Decode((*fields)(k))
}

func (s ServerTLS) enabled() bool { return s.TLS != nil && !s.TLS.none }

func (k KeyPair) parse() (tls.Certificate, error) {
	pair, err := tls.X509KeyPair(certificates.CleanPEM(k.Certificate), certificates.CleanPEM(k.Key.Reveal()))
	if err != nil {
		err = sdk.PropertyErrorf("tls", "certificate and key must be a matching pair in PEM format, not paths; use ${file:/path} to read a file (%v)", err)
	}
	return pair, err
}

// VerifiesClients reports whether clients need a certificate.
func (s ServerTLS) VerifiesClients() bool { return s.ClientCA != "" || s.ClientCAFile != "" }

// Problems returns the errors in the combination of properties. It parses no certificates.
func (s ServerTLS) Problems() (errs []error) {
	if s.VerifiesClients() && !s.enabled() {
		errs = append(errs, sdk.PropertyErrorf("tls", "is required with client_ca or client_ca_file"))
	}
	if s.ClientCA != "" && s.ClientCAFile != "" {
		errs = append(errs, sdk.PropertyErrorf("client_ca_file", "cannot be combined with client_ca; remove one of them"))
	}
	return errs
}

// CertificateProblems returns the errors in the certificates that are given as text.
func (s ServerTLS) CertificateProblems() (errs []error) {
	if s.enabled() {
		if _, err := s.TLS.parse(); err != nil {
			errs = append(errs, err)
		}
	}
	if _, _, err := (ServerTLS{ClientCA: s.ClientCA}).clientBundle(); err != nil {
		errs = append(errs, err)
	}
	return errs
}

// clientBundle returns the issuers of client certificates, or nil, and the property that sets them.
func (s ServerTLS) clientBundle() (property string, b *bundle, err error) {
	switch {
	case s.ClientCAFile != "":
		b, err = readBundle("client_ca_file", s.ClientCAFile)
		return "client_ca_file", b, err
	case s.ClientCA != "":
		if b = parseBundle([]byte(s.ClientCA)); len(b.certificates) == 0 {
			err = sdk.PropertyErrorf("client_ca", "has no certificate in PEM format; to read a file, set client_ca_file instead")
		}
	}
	return "client_ca", b, err
}

// Server is the TLS side of one receive location. It is safe for concurrent use.
type Server struct {
	props       ServerTLS
	certificate tls.Certificate
	initialCAs  *bundle // nil if clients need no certificate
	partners    *partnercerts.Tracker
}

// OpenServer loads the certificates and watches them for expiry. It returns nil if TLS is off. ctx
// must be the context of the endpoint's open function.
func OpenServer(ctx context.Context, props ServerTLS) (*Server, error) {
	if errs := props.Problems(); len(errs) > 0 {
		return nil, errs[0]
	}
	if !props.enabled() {
		return nil, nil
	}
	pair, err := props.TLS.parse()
	if err != nil {
		return nil, err
	}
	_, issuers, err := props.clientBundle()
	if err != nil {
		return nil, err
	}
	sdk.Watch(ctx, "server certificates", func() string { return props.ExpiryWarning(time.Now()) })
	return &Server{props: props, certificate: pair, initialCAs: issuers, partners: watchPartners(ctx)}, nil
}

// Leaf returns the server's certificate.
func (s *Server) Leaf() *x509.Certificate { return s.certificate.Leaf }

// clientCAs returns the current issuers of client certificates. If their file cannot be read, no
// client is trusted, and the expiry check raises an alert.
func (s *Server) clientCAs() *bundle {
	if s.props.ClientCAFile == "" && s.initialCAs != nil {
		return s.initialCAs
	}
	if _, b, _ := s.props.clientBundle(); b != nil {
		return b
	}
	return parseBundle(nil)
}

// Config returns the configuration of a port that only this server uses. The handshake verifies the
// client's certificate.
func (s *Server) Config() *tls.Config {
	return &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		cfg := SharedConfig(s)
		if s.props.VerifiesClients() {
			cfg.ClientAuth = tls.RequireAndVerifyClientCert
			cfg.VerifyConnection = func(state tls.ConnectionState) error {
				s.recordClient(state.VerifiedChains)
				return nil
			}
		}
		return cfg, nil
	}}
}

// SharedConfig returns the configuration for one connection to a port that several servers share.
// The first certificate that suits the client is used. The handshake only proves that the client
// has the key of its certificate, so call [Server.VerifyClient] once the server is known.
func SharedConfig(servers ...*Server) *tls.Config {
	cfg := &tls.Config{MinVersion: tls.VersionTLS12, ClientCAs: x509.NewCertPool()}
	for _, s := range servers {
		cfg.Certificates = append(cfg.Certificates, s.certificate)
		if !s.props.VerifiesClients() {
			continue
		}
		for _, c := range s.clientCAs().certificates {
			cfg.ClientCAs.AddCert(c)
		}
		// A resumed session may be from a time with other CAs, or with none.
		cfg.ClientAuth = tls.RequestClientCert
		cfg.SessionTicketsDisabled = true
	}
	return cfg
}

// ClientTrustTime is how long a listener should rely on [Server.VerifyClient] for an open connection.
// The certificate may be removed from client_ca_file, or expire.
const ClientTrustTime = time.Second

// VerifyClient verifies a client's certificate, given the intermediate CAs that it sent.
func (s *Server) VerifyClient(leaf *x509.Certificate, intermediates []*x509.Certificate) error {
	options := x509.VerifyOptions{Roots: s.clientCAs().pool, Intermediates: x509.NewCertPool(), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
	for _, c := range intermediates {
		options.Intermediates.AddCert(c)
	}
	chains, err := leaf.Verify(options)
	s.recordClient(chains)
	return err
}
