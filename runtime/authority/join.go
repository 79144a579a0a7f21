package authority

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"
)

// JoinPath is where a member takes a JoinRequest, as a POST in JSON.
const JoinPath = "/join"

// MaxJoin bounds a request and its answer, in bytes.
const MaxJoin = 64 << 10

// JoinRequest asks for a node's admission.
type JoinRequest struct {
	Token string `json:"token"`
	// Certificate is the request for the node's certificate, in PEM.
	Certificate string `json:"certificate"`
}

// Admission is what a node needs to be a member.
type Admission struct {
	Cluster string `json:"cluster"`
	Profile string `json:"profile"`
	// Certificate is the node's, with the authority's behind it; CA has all authorities.
	Certificate string `json:"certificate"`
	CA          string `json:"ca"`
	GossipKey   string `json:"gossip_key"`
	// Join has the gossip addresses of the members.
	Join []string `json:"join"`
	// ConfineCommands is secrets.confine_commands of the admitting node.
	ConfineCommands bool `json:"confine_commands,omitempty"`
	// Error says why the node is not admitted.
	Error string `json:"error,omitempty"`
}

// Applicant is a node that asks to be admitted.
type Applicant struct {
	Node string
	// Host is the node's address for other nodes. Empty: the address from which the request comes.
	Host string
	// Protocol is the ALPN name by which members know an applicant.
	Protocol string
}

// ErrForeign says that a server does not belong to the cluster that made the token.
var ErrForeign = errors.New("the node there does not belong to the cluster that made the token")

// joinTimeout bounds the connection.
const joinTimeout = 10 * time.Second

// Join asks the member at the address to admit the applicant. The secret of the token is sent to
// a member of the cluster that made the token, and to nobody else. It also returns the host of
// the applicant and the certificate's key, in PEM.
func (a Applicant) Join(ctx context.Context, address string, token Token) (admitted *Admission, host string, key []byte, err error) {
	conn, err := (&tls.Dialer{
		NetDialer: &net.Dialer{Timeout: joinTimeout},
		Config: &tls.Config{
			MinVersion: tls.VersionTLS13, NextProtos: []string{a.Protocol},
			InsecureSkipVerify: true, //nolint:gosec // VerifyConnection checks the authority by the token instead
			VerifyConnection:   func(s tls.ConnectionState) error { return token.Pin.verify(s.PeerCertificates) },
		},
	}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, "", nil, fmt.Errorf("connect to %s: %w", address, err)
	}
	defer conn.Close()
	if host = a.Host; host == "" {
		if host, _, err = net.SplitHostPort(conn.LocalAddr().String()); err != nil {
			return nil, "", nil, err
		}
	}
	key, request, err := NewRequest(a.Node, host)
	if err != nil {
		return nil, "", nil, err
	}
	admitted, err = sendJoinRequest(ctx, conn, JoinRequest{Token: token.Secret, Certificate: string(request)})
	return admitted, host, key, err
}

// verify fails unless one of the certificates is the pinned authority's, and has signed the first.
func (p Pin) verify(chain []*x509.Certificate) error {
	for _, ca := range chain[1:] {
		if pinOf(ca) != p {
			continue
		}
		roots := x509.NewCertPool()
		roots.AddCert(ca)
		_, err := chain[0].Verify(x509.VerifyOptions{Roots: roots, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}})
		return err
	}
	return ErrForeign
}

// sendJoinRequest sends the request over the connection, which serves nothing else.
func sendJoinRequest(ctx context.Context, conn net.Conn, r JoinRequest) (*Admission, error) {
	body, err := json.Marshal(r)
	if err != nil {
		return nil, err
	}
	client := &http.Client{Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext:       func(context.Context, string, string) (net.Conn, error) { return conn, nil },
	}}
	// The URL is http because the connection is encrypted already.
	q, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://member"+JoinPath, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	q.Header.Set("Content-Type", "application/json")
	answer, err := client.Do(q)
	if err != nil {
		return nil, fmt.Errorf("ask to be admitted: %w", err)
	}
	defer answer.Body.Close()
	var admitted Admission
	if err := json.NewDecoder(io.LimitReader(answer.Body, MaxJoin)).Decode(&admitted); err != nil {
		return nil, fmt.Errorf("answer of the member: %w", err)
	}
	if admitted.Error != "" {
		return nil, errors.New(admitted.Error)
	}
	return &admitted, nil
}
