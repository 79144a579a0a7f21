package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"

	"github.com/fairlead-io/fairlead/internal/contract/logins"
	"github.com/fairlead-io/fairlead/plugins/internal/dirsync"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// endpoint is shared by all connections of one receive location or send port.
type endpoint struct {
	props connection
	// channels is the maximum number of SFTP channels per connection. another means that the
	// server may be asked for one more.
	channels int
	another  atomic.Bool
	addr     string
	check    ssh.HostKeyCallback
	keys     []ssh.Signer // from private_key
	dial     *netconf.Dialer
	// hostKeys are the host key algorithms to offer, in order of preference.
	hostKeys atomic.Pointer[[]string]
}

func newEndpoint(ctx context.Context, props connection, channels int) (*endpoint, error) {
	addr, err := props.hostPort()
	if err != nil {
		return nil, sdk.PropertyErrorf("address", "%v", err)
	}
	e := &endpoint{props: props, channels: channels, addr: addr}
	e.another.Store(true)
	algorithms := props.HostKeyAlgorithms
	if len(algorithms) == 0 {
		algorithms = ssh.SupportedAlgorithms().HostKeys
	}
	e.hostKeys.Store(&algorithms)
	e.dial = netconf.NewDialer(ctx, netconf.Client{Proxy: props.Proxy}, props.Timeout.D())
	if e.check, err = props.checkHostKey(); err != nil {
		return nil, err
	}
	if props.PrivateKey.Reveal() != "" {
		signer, err := props.signer()
		if err != nil {
			return nil, err
		}
		e.keys = append(e.keys, signer)
	}
	return e, nil
}

// connect dials, verifies the host key and logs in. A server with several host keys presents the
// one for the first algorithm that it supports. If that key is not configured, connect retries
// with the remaining key types.
func (e *endpoint) connect(ctx context.Context) (files.FileSystem, error) {
	algorithms := *e.hostKeys.Load()
	l, err := e.connectWith(ctx, algorithms)
	wrong := err
	for other := (*unknownHostKeyError)(nil); errors.As(err, &other); {
		if algorithms = withoutKind(algorithms, other.key.Type()); len(algorithms) == 0 {
			break
		}
		if l, err = e.connectWith(ctx, algorithms); err == nil {
			e.hostKeys.Store(&algorithms)
		}
	}
	var none *ssh.AlgorithmNegotiationError
	if errors.As(err, &none) {
		err = wrong
	}
	if err != nil {
		return nil, e.explain(err)
	}
	return l, nil
}

func (e *endpoint) connectWith(ctx context.Context, hostKeys []string) (*link, error) {
	tcp, err := e.dial.DialContext(ctx, "tcp", e.addr)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", e.addr, err)
	}
	l := &link{end: e, wire: &deadlineConn{Conn: tcp, timeout: e.props.Timeout.D()}}
	l.dirs = dirsync.New(l.openDirectory)
	defer context.AfterFunc(ctx, func() { _ = l.Close() })() // closing unblocks every call
	// Bound the whole handshake, because a server could prolong it byte by byte.
	defer time.AfterFunc(e.props.Timeout.D(), func() { _ = l.Close() }).Stop()
	if err := e.logIn(l, hostKeys); err != nil {
		_ = l.Close()
		return nil, err
	}
	return l, nil
}

func (e *endpoint) logIn(l *link, hostKeys []string) error {
	var attempt loginAttempt
	methods, done := e.methods(&attempt)
	defer done()
	check := func(host string, remote net.Addr, key ssh.PublicKey) error {
		attempt.sawHostKey = true
		return e.check(host, remote, key)
	}
	conn, channels, requests, err := ssh.NewClientConn(l.wire, e.addr, &ssh.ClientConfig{
		Config:            e.props.algorithms(),
		User:              e.props.User,
		Auth:              methods,
		HostKeyCallback:   check,
		HostKeyAlgorithms: hostKeys,
		BannerCallback:    attempt.noteBanner,
		ClientVersion:     "SSH-2.0-Fairlead",
	})
	if err != nil {
		return e.markRefusal(fmt.Errorf("log in to %s: %w", e.addr, err), attempt)
	}
	l.conn = ssh.NewClient(conn, channels, requests)
	first, err := openChannel(l.conn, l.wire)
	if err != nil {
		return fmt.Errorf("open SFTP channel to %s: %w", e.addr, err)
	}
	l.channels = []*channel{{Client: first}}
	return nil
}

// methods returns the login methods in the order in which they are tried. done releases their
// resources.
func (e *endpoint) methods(attempt *loginAttempt) (methods []ssh.AuthMethod, done func()) {
	done = func() {}
	signers := func() ([]ssh.Signer, error) { return e.keys, nil }
	if e.props.Agent != "" {
		var conn net.Conn
		done = func() {
			if conn != nil {
				_ = conn.Close()
			}
		}
		signers = func() ([]ssh.Signer, error) {
			var err error
			d := net.Dialer{Timeout: e.props.Timeout.D()}
			if conn, err = d.Dial("unix", e.props.Agent); err != nil {
				return nil, fmt.Errorf("agent: %w", err)
			}
			_ = conn.SetDeadline(time.Now().Add(e.props.Timeout.D()))
			held, err := agent.NewClient(conn).Signers()
			if err != nil {
				return nil, fmt.Errorf("agent: %w", err)
			}
			return append(held, e.keys...), nil
		}
	}
	if len(e.keys) > 0 || e.props.Agent != "" {
		methods = append(methods, ssh.PublicKeysCallback(signers))
	}
	if password := e.props.Password.Reveal(); password != "" {
		offer := func() (string, error) {
			attempt.notePassword()
			return password, nil
		}
		methods = append(methods, ssh.PasswordCallback(offer), ssh.KeyboardInteractive(
			// A single hidden prompt is assumed to ask for the password. Other prompts cannot be
			// answered.
			func(_, _ string, questions []string, echos []bool) ([]string, error) {
				answers := make([]string, len(questions))
				for i := range questions {
					if echos[i] || len(questions) > 1 {
						return nil, fmt.Errorf("cannot answer the server's prompt %q: only a single password prompt is supported", questions[i])
					}
					answers[i] = password
					attempt.notePassword()
				}
				return answers, nil
			}))
	}
	return methods, done
}

// explain adds the remedy.
func (e *endpoint) explain(err error) error {
	text := err.Error()
	hint := e.props.negotiationHint(err)
	switch {
	case errors.Is(err, errHostKey):
		hint = "; this may be a different server; if its administrator confirms the new key, add it to host_keys"
	case strings.Contains(text, "unable to authenticate"):
		hint = "; check user, password and private_key, and which login methods the server allows"
	case errors.Is(err, errNoSubsystem):
		hint = "; the server does not offer SFTP to this user"
	}
	if !logins.IsRefused(err) { // a refusal is already redacted, and must keep its mark
		err = e.hidePassword(err)
	}
	if connectionLimitText.MatchString(text) {
		return fmt.Errorf("%w: %w; lower connections", files.ErrTooManyClients, err)
	}
	return fmt.Errorf("%w%s", err, hint)
}
