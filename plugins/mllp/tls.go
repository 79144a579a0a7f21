package main

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"net"
	"os"

	"github.com/fairlead-io/fairlead/sdk"
)

// tlsConfig returns nil if TLS is off.
func (p receiveProperties) tlsConfig() (cfg *tls.Config, err error) {
	if p.Certificate == "" {
		return nil, nil
	}
	cfg = &tls.Config{MinVersion: tls.VersionTLS12}
	if cfg.Certificates, err = keyPair("certificate", p.Certificate, p.Key); err != nil || p.ClientCAFile == "" {
		return cfg, err
	}
	cfg.ClientAuth = tls.RequireAndVerifyClientCert
	cfg.ClientCAs, err = readCAs("client_ca_file", p.ClientCAFile)
	return cfg, err
}

// tlsConfig returns nil if TLS is off.
func (p sendProperties) tlsConfig() (cfg *tls.Config, err error) {
	if p.TLS == none {
		return nil, nil
	}
	host, _, _ := net.SplitHostPort(p.Address) // validated
	cfg = &tls.Config{MinVersion: tls.VersionTLS12, ServerName: cmp.Or(p.ServerName, host)}
	if p.ClientCertificate != "" {
		cfg.Certificates, err = keyPair("client_certificate", p.ClientCertificate, p.ClientKey)
	}
	if err == nil && p.CAFile != "" {
		cfg.RootCAs, err = readCAs("ca_file", p.CAFile)
	}
	return cfg, err
}

func keyPair(property, certificate string, key sdk.Secret) ([]tls.Certificate, error) {
	pair, err := tls.X509KeyPair([]byte(certificate), []byte(key.Reveal()))
	if err != nil {
		return nil, &sdk.PropertyError{Property: property, Problem: "the certificate and its key must be PEM text, not paths: " + err.Error()}
	}
	return []tls.Certificate{pair}, nil
}

func readCAs(property, path string) (*x509.CertPool, error) {
	pem, err := os.ReadFile(path)
	if err != nil {
		return nil, &sdk.PropertyError{Property: property, Problem: err.Error()}
	}
	pool := x509.NewCertPool()
	return pool, problemIf(!pool.AppendCertsFromPEM(pem), property, path+" contains no PEM certificates")
}
