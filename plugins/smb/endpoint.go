package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"

	"github.com/cloudsoda/go-smb2"

	"github.com/fairlead-io/fairlead/plugins/smb/internal/dfs"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

// endpoint is shared by all connections of one receive location or send port.
type endpoint struct {
	props      connection
	host, port string
	dialer     *netconf.Dialer
	kerberos   *kerberos // nil for NTLM
	referrals  dfs.Cache
	log        *slog.Logger
}

func newEndpoint(ctx context.Context, props connection, log *slog.Logger) (*endpoint, error) {
	address, err := props.hostPort()
	if err != nil {
		return nil, err
	}
	e := &endpoint{props: props, log: log}
	if e.host, e.port, err = net.SplitHostPort(address); err != nil {
		return nil, err
	}
	e.dialer = netconf.NewDialer(ctx, netconf.Client{Proxy: props.Proxy}, props.Timeout.D())
	if props.Keytab.Reveal() != "" {
		e.kerberos, err = newKerberos(props)
	}
	return e, err
}

// user describes the login.
func (e *endpoint) user() string {
	if e.kerberos != nil {
		return e.kerberos.principal() + " (Kerberos)"
	}
	return e.props.User
}

// pathOf returns the UNC path of a name in the configured share.
func (e *endpoint) pathOf(name string) dfs.Path {
	p := dfs.Path{e.host, e.props.Share}
	if name = inShare(name); name != "" {
		p = append(p, strings.Split(name, "/")...)
	}
	return p
}

// attemptsPerTimeout is the number of servers that can be tried within the timeout of one
// operation, if they do not respond.
const attemptsPerTimeout = 3

// attempt limits the wait for a server to which there is an alternative.
func (e *endpoint) attempt(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, e.props.Timeout.D()/attemptsPerTimeout)
}

// dialed is a connection with the credentials for its server.
type dialed struct {
	net.Conn
	host  string
	login smb2.Initiator
}

// dial connects to a server or, for the name of a domain, to one of its controllers. A referral has
// no port, so all servers are reached on the port of the address property.
func (e *endpoint) dial(ctx context.Context, server string) (dialed, error) {
	if e.kerberos == nil {
		d, err := e.dialAny(ctx, []string{server})
		d.login = &smb2.NTLMInitiator{User: e.props.User, Password: e.props.Password.Reveal(), Domain: e.props.Domain}
		return d, err
	}
	hosts, err := e.kerberos.servers(ctx, server)
	if err != nil {
		return dialed{}, err
	}
	d, err := e.dialAny(ctx, hosts)
	if err != nil {
		return d, err
	}
	if d.login, err = e.kerberos.initiator(ctx, d.host); err != nil {
		_ = d.Close()
	}
	return d, err
}

func (e *endpoint) dialAny(ctx context.Context, hosts []string) (d dialed, err error) {
	for i, host := range hosts {
		limited, cancel := ctx, context.CancelFunc(func() {})
		if i < len(hosts)-1 {
			limited, cancel = e.attempt(ctx)
		}
		d, err = e.dialHost(limited, host)
		cancel()
		if err == nil {
			break
		}
	}
	return d, err
}

func (e *endpoint) dialHost(ctx context.Context, host string) (dialed, error) {
	address := net.JoinHostPort(host, e.port)
	conn, err := e.dialer.DialContext(ctx, "tcp", address)
	if full := e.qualify(host); full != host && errors.As(err, new(*net.DNSError)) {
		return e.dialHost(ctx, full)
	}
	if err != nil {
		return dialed{}, fmt.Errorf("connect to %s: %w", address, err)
	}
	return dialed{Conn: conn, host: host}, nil
}

// qualify appends the user's DNS domain to a NetBIOS name. Windows puts such names in referrals,
// and a node outside the domain may be unable to resolve them.
func (e *endpoint) qualify(host string) string {
	domain := e.props.Domain
	if e.kerberos != nil {
		domain = e.kerberos.realm
	}
	if strings.ContainsAny(host, ".:") || !strings.Contains(domain, ".") {
		return host
	}
	return host + "." + strings.ToLower(domain)
}

// session is a logged-in connection to a server.
type session struct {
	*smb2.Session
	tcp     net.Conn
	address string
}

// account identifies the login at one server. Another target of a DFS link may still accept it.
func (e *endpoint) account(server string) sdk.Account {
	return sdk.Account{Server: net.JoinHostPort(server, e.port), User: e.user(), Secret: e.props.Password + e.props.Keytab}
}

func (e *endpoint) logIn(ctx context.Context, server string) (*session, error) {
	return sdk.LogIn(ctx, e.account(server), func(ctx context.Context) (*session, error) {
		s, err := e.openSession(ctx, server)
		return s, markRefusal(err)
	})
}

func (e *endpoint) openSession(ctx context.Context, server string) (*session, error) {
	d, err := e.dial(ctx, server)
	if err != nil {
		return nil, err
	}
	client := smb2.Dialer{Negotiator: smb2.Negotiator{RequireMessageSigning: true}, Initiator: d.login}
	s := &session{tcp: d.Conn, address: net.JoinHostPort(d.host, e.port)}
	if s.Session, err = client.DialConn(ctx, d.Conn, d.host); err != nil {
		_ = d.Close()
		return nil, fmt.Errorf("log in to %s as %s: %w", s.address, e.user(), explainLogin(err, e.kerberos != nil))
	}
	return s, nil
}
