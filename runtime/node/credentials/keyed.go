package credentials

import (
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"math/big"
	"time"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/transport"
	"github.com/fairlead-io/fairlead/sdk"
)

// A node without a tls section listens on loopback, where the machine's other users can reach it.
// Its gossip key therefore also protects its cluster port.

// GossipKey returns the key that gossip starts with. It is empty only with tls.insecure.
func GossipKey(file *config.Node) (sdk.Secret, error) {
	if file.Cluster.GossipKey != "" || file.TLS.Insecure {
		return file.Cluster.GossipKey, nil
	}
	if file.IsStandalone() {
		return deriveKey(rand.Text(), "gossip")
	}
	secret, err := userKey()
	switch {
	case err == nil:
		return deriveKey(secret, "gossip of "+file.Cluster.Name)
	case file.Cluster.BootstrapExpect == 1: // a single node must start without a home directory
		return deriveKey(rand.Text(), "gossip")
	}
	return "", fmt.Errorf("cluster.gossip_key is not set, and this user's default key is unavailable: %w; set the same cluster.gossip_key on every node", err)
}

// ClusterTLS returns the TLS configuration for connections between nodes. It is nil only with
// tls.insecure.
func ClusterTLS(file *config.Node) (*tls.Config, error) {
	switch t := file.TLS; {
	case t.Enabled():
		return transport.LoadTLS(t.CA, t.Cert, t.Key)
	case t.Insecure:
		return nil, nil //nolint:nilnil // documented above
	case file.IsStandalone(): // it also rejects nodes that have its cluster.gossip_key
		return keyedTLS(rand.Text())
	}
	key, err := GossipKey(file)
	if err != nil {
		return nil, err
	}
	return keyedTLS(key.Reveal())
}

// keyedName is the name in the certificate of keyedTLS. No node can have this name.
const keyedName = "node.fairlead.invalid"

// keyedTLS returns a configuration that trusts only the holders of the secret. They all derive the
// same certificate, because Ed25519 signatures are deterministic.
func keyedTLS(secret string) (*tls.Config, error) {
	seed, err := deriveKey(secret, "cluster port")
	if err != nil {
		return nil, err
	}
	key := ed25519.NewKeyFromSeed([]byte(seed.Reveal()))
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: keyedName}, DNSNames: []string{keyedName},
		NotBefore: time.Unix(0, 0), NotAfter: time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC),
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, fmt.Errorf("create the certificate of the cluster port: %w", err)
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, fmt.Errorf("parse the certificate of the cluster port: %w", err)
	}
	own := x509.NewCertPool()
	own.AddCert(leaf)
	cert := tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}
	return &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{cert}, RootCAs: own, ServerName: keyedName}, nil
}

func deriveKey(secret, purpose string) (sdk.Secret, error) {
	key, err := hkdf.Key(sha256.New, []byte(secret), nil, "fairlead "+purpose, 32)
	return sdk.Secret(key), err
}
