package netconf

import (
	"crypto/tls"
	"errors"
	"net"
	"strings"
)

// Hint returns the remedy for a TLS error, starting with a semicolon, or "". It matches the error's
// text, because some drivers do not wrap errors.
func Hint(err error) string {
	switch text := err.Error(); {
	case strings.Contains(text, "x509: certificate signed by unknown authority"):
		return "; set ca_file to the CA that signed the server's certificate"
	case strings.Contains(text, "x509: certificate is valid for"), strings.Contains(text, "x509: cannot validate certificate for"):
		return "; connect to a name in the certificate, or set server_name"
	case strings.Contains(text, "x509: certificate has expired"):
		return "; ask the server's administrator to renew it, and check ca_file and this node's clock"
	case errors.As(err, new(*tls.CertificateVerificationError)):
		return "; set ca_file to the CA that signed the server's certificate, or server_name to a name in it"
	case errors.As(err, new(*pinError)):
		return "; this may be a different server; if its administrator confirms the new certificate, add it to tls_pins"
	case errors.As(err, new(tls.RecordHeaderError)):
		return "; the server does not use TLS on this port, so check the address and whether it needs TLS"
	case IsRefusedHandshake(err), strings.Contains(text, "closed by remote after TLS handshake"): // the NATS client's text
		return "; check client_certificate and client_key"
	}
	return ""
}

// IsRefusedHandshake reports whether err is a TLS alert with which a server rejects a client. With
// TLS 1.3 or renegotiation, it arrives after the first write. crypto/tls does not export the type
// of these alerts.
func IsRefusedHandshake(err error) bool {
	var op *net.OpError
	if !errors.As(err, &op) || op.Op != "remote error" {
		return false
	}
	text := op.Err.Error()
	return strings.Contains(text, "certificate") || strings.Contains(text, "handshake failure") || strings.Contains(text, "access denied")
}
