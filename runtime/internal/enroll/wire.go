package enroll

import (
	"context"
	"crypto/ed25519"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/transport"
)

const (
	// askTimeout limits a request for the status, and joinTimeout one for credentials.
	askTimeout  = 5 * time.Second
	joinTimeout = 20 * time.Second
	// maxRequests is the maximum number of requests that a node serves concurrently.
	maxRequests = 128
	// keyIterations slows down guessing the secret from the public key.
	keyIterations = 100_000
)

// Request is the only message that an applicant sends on a connection.
type Request struct {
	// Certificate is a certificate request in PEM. Without it, only the status is returned.
	Certificate string `json:"certificate,omitempty"`
	// Renewal is set by a node whose certificate has expired. If the node has a ledger, LedgerCA has
	// its trusted CAs in PEM, and only their cluster may admit it.
	Renewal  bool   `json:"renewal,omitempty"`
	LedgerCA string `json:"ledger_ca,omitempty"`
}

// Reply is the response to a Request.
type Reply struct {
	Status    Status               `json:"status"`
	Admission *authority.Admission `json:"admission,omitempty"`
	Error     string               `json:"error,omitempty"`
}

var errOtherSecret = errors.New("the peer has a different cluster.secret or cluster.name")

// TLS returns the configuration for both ends of a connection, or nil if there is no secret. Each
// end proves that it has the key pair that is derived from the secret and the cluster's name.
func TLS(cluster config.ClusterSection) (*tls.Config, error) {
	if cluster.Secret == "" {
		return nil, nil
	}
	salt := []byte(transport.EnrollProtocol + " " + cluster.Name)
	seed, err := pbkdf2.Key(sha256.New, cluster.Secret.Reveal(), salt, keyIterations, ed25519.SeedSize)
	if err != nil {
		return nil, fmt.Errorf("derive a key from cluster.secret: %w", err)
	}
	key := ed25519.NewKeyFromSeed(seed)
	public := key.Public().(ed25519.PublicKey)
	blank := &x509.Certificate{} // any client can see it
	der, err := x509.CreateCertificate(rand.Reader, blank, blank, public, key)
	if err != nil {
		return nil, fmt.Errorf("create a certificate from cluster.secret: %w", err)
	}
	return &tls.Config{
		MinVersion:             tls.VersionTLS13,
		NextProtos:             []string{transport.EnrollProtocol},
		Certificates:           []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}},
		ClientAuth:             tls.RequireAnyClientCert,
		SessionTicketsDisabled: true,
		InsecureSkipVerify:     true, //nolint:gosec // VerifyConnection pins the key instead
		VerifyConnection: func(s tls.ConnectionState) error {
			if len(s.PeerCertificates) == 0 || !public.Equal(s.PeerCertificates[0].PublicKey) {
				return errOtherSecret
			}
			return nil
		},
	}, nil
}

// call sends a request to the node at address.
func call(ctx context.Context, secured *tls.Config, address string, r Request) (Reply, error) {
	conn, err := (&tls.Dialer{Config: secured}).DialContext(ctx, "tcp", address)
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "remote error" {
		return Reply{}, fmt.Errorf("%w; check that the node has cluster.secret set", err)
	}
	if err != nil {
		return Reply{}, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if err := json.NewEncoder(conn).Encode(r); err != nil {
		return Reply{}, err
	}
	var reply Reply
	if err := json.NewDecoder(io.LimitReader(conn, authority.MaxJoin)).Decode(&reply); err != nil {
		return Reply{}, err
	}
	if reply.Error != "" {
		return Reply{}, errors.New(reply.Error)
	}
	return reply, nil
}

// Handler answers a request from a node that has the secret.
type Handler func(context.Context, Request) Reply

// Serve answers requests until the listener is closed or ctx is done. The listener's connections
// must use the configuration from TLS.
func Serve(ctx context.Context, l net.Listener, handle Handler) {
	defer context.AfterFunc(ctx, func() { _ = l.Close() })()
	var requests errgroup.Group
	requests.SetLimit(maxRequests)
	for {
		conn, err := l.Accept()
		if err == nil {
			requests.Go(func() error { return serveConn(ctx, conn, handle) })
		} else if errors.Is(err, net.ErrClosed) || !pause.For(ctx, retryInterval) {
			break
		}
	}
	_ = requests.Wait() // each applicant logs its own failure
}

func serveConn(ctx context.Context, conn net.Conn, handle Handler) error {
	defer conn.Close()
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if err := conn.SetReadDeadline(time.Now().Add(askTimeout)); err != nil {
		return err
	}
	var r Request
	if err := json.NewDecoder(io.LimitReader(conn, authority.MaxJoin)).Decode(&r); err != nil {
		return err
	}
	return json.NewEncoder(conn).Encode(handle(ctx, r))
}
