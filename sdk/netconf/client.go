package netconf

import (
	"crypto/tls"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/sdk"
)

// ClientTLS holds the TLS properties of outgoing connections.
type ClientTLS struct {
	CAFile             string     `json:"ca_file,omitempty" local:"true" jsonschema_description:"Path to a PEM file with the CA certificates to trust instead of the system's. It is reread for every connection."`
	ServerName         string     `json:"server_name,omitempty" jsonschema_description:"Host name to verify in the server's certificate. Default: the host in each server's address."`
	InsecureSkipVerify bool       `json:"insecure_skip_verify" jsonschema:"default=false" jsonschema_description:"Skip verification of the server's certificate. For testing only: anyone on the network path can intercept messages and credentials."`
	ClientCertificate  string     `json:"client_certificate,omitempty" jsonschema_description:"Client certificate and its chain in PEM format. This is the certificate itself, not a path; use a reference such as ${file:/etc/fairlead/partner.crt}."`
	ClientKey          sdk.Secret `json:"client_key,omitempty" jsonschema_description:"Private key for client_certificate in PEM format. This is the key itself, not a path; use a reference such as ${file:/etc/fairlead/partner.key}."`
	TLSPins            []string   `json:"tls_pins,omitempty" jsonschema_description:"SHA-256 fingerprints of the accepted server certificates, as SHA256: followed by hex (colons optional) or base64. Without ca_file, a matching certificate is accepted even if it is self-signed, expired or for another name. With ca_file, it must also pass normal verification."`
}

// TLSProperties returns the names of the properties that are set, in alphabetical order.
func (c ClientTLS) TLSProperties() []string {
	return namesOf(map[string]bool{
		"ca_file": c.CAFile != "", "server_name": c.ServerName != "", "insecure_skip_verify": c.InsecureSkipVerify,
		"client_certificate": c.ClientCertificate != "", "client_key": c.ClientKey != "", "tls_pins": len(c.TLSPins) > 0,
	})
}

func namesOf(set map[string]bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(set)), func(name string) bool { return !set[name] })
}

// ProblemsWithoutTLS returns the additional errors of an endpoint that has tls: none.
func (c ClientTLS) ProblemsWithoutTLS() (errs []error) {
	for _, name := range c.TLSProperties() {
		errs = append(errs, sdk.PropertyErrorf(name, "has no effect with tls: none; set tls: required, or remove it"))
	}
	return errs
}

// Problems returns the errors that the schema cannot express.
func (c ClientTLS) Problems() (errs []error) {
	if _, err := c.pins(); err != nil {
		errs = append(errs, err)
	}
	if _, err := c.certificate(); err != nil {
		errs = append(errs, err)
	}
	if len(c.TLSPins) > 0 && c.InsecureSkipVerify {
		errs = append(errs, sdk.PropertyErrorf("insecure_skip_verify", "conflicts with tls_pins; remove it"))
	}
	return errs
}

// certificate returns the client certificate, or nil if none is configured.
func (c ClientTLS) certificate() (*tls.Certificate, error) {
	chain := c.ClientCertificate
	key := c.ClientKey.Reveal()
	switch {
	case chain == "" && key == "":
		return nil, nil
	case chain == "":
		return nil, sdk.PropertyErrorf("client_certificate", "is missing; client_key has no effect without it")
	case key == "":
		return nil, sdk.PropertyErrorf("client_key", "is missing; client_certificate requires its private key; for both, use the file's content, such as ${file:/etc/fairlead/partner.key}")
	case !strings.Contains(chain, "-----BEGIN"):
		return nil, sdk.PropertyErrorf("client_certificate", "does not contain a PEM certificate; use the file's content, such as ${file:/etc/fairlead/partner.crt}")
	case strings.Contains(key, "BEGIN ENCRYPTED"), strings.Contains(key, "DEK-Info:"):
		return nil, sdk.PropertyErrorf("client_key", "is encrypted; decrypt it with openssl pkey -in KEY -out PLAIN")
	}
	pair, err := tls.X509KeyPair(certificates.CleanPEM(chain), certificates.CleanPEM(key))
	if err != nil {
		return nil, sdk.PropertyErrorf("client_key", "cannot be used with client_certificate: %v", err)
	}
	return &pair, nil
}

// TLSConfig returns a new configuration for a connection to host. Call it for every connection, so
// that a changed CA file takes effect.
func (c ClientTLS) TLSConfig(host string) (*tls.Config, error) {
	if c.ServerName != "" {
		host = c.ServerName
	}
	cfg := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: host, InsecureSkipVerify: c.InsecureSkipVerify}
	own, err := c.certificate()
	if err != nil {
		return nil, err
	}
	if own != nil {
		cfg.Certificates = []tls.Certificate{*own}
		// Send it even if the server lists other CAs, so that the server's log names the cause.
		cfg.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return own, nil }
	}
	pins, err := c.pins()
	if err != nil {
		return nil, err
	}
	if len(pins) > 0 {
		cfg.InsecureSkipVerify = c.CAFile == "" // the pins replace CA verification
	}
	var trusted *bundle
	if c.CAFile != "" {
		if trusted, err = readBundle("ca_file", c.CAFile); err != nil {
			return nil, err
		}
		cfg.RootCAs = trusted.pool
	}
	cfg.VerifyConnection = func(state tls.ConnectionState) error { // also called for resumed sessions
		if trusted != nil {
			trusted.noteUse(state)
		}
		return checkPins(pins, state)
	}
	return cfg, nil
}
