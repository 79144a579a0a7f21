package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"

	"github.com/fairlead-io/fairlead/plugins/internal/dirsync"
	"github.com/fairlead-io/fairlead/plugins/smb/internal/dfs"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// mounts holds the sessions and shares of one pooled connection, and opens them on demand. Without
// DFS, there is one of each.
type mounts struct {
	*endpoint
	// dialing serializes logins and referral requests for each server.
	dialing files.KeyedMutex

	mu        sync.Mutex
	sessions  map[string]*session    // by lowercase server name
	referrers map[string]*dfs.Client // likewise
	shares    map[string]*share      // by the key of their path
	closed    bool
}

func newMounts(e *endpoint) *mounts {
	return &mounts{endpoint: e, sessions: map[string]*session{}, referrers: map[string]*dfs.Client{}, shares: map[string]*share{}}
}

func lookUp[T any](m *mounts, in map[string]*T, key string) *T {
	m.mu.Lock()
	defer m.mu.Unlock()
	return in[key]
}

// register stores a new connection, or closes it if Close was called in the meantime.
func register[T any](m *mounts, in map[string]*T, key string, value *T, conn io.Closer) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		_ = conn.Close()
		return net.ErrClosed
	}
	in[key] = value
	return nil
}

func discard[T any](m *mounts, in map[string]*T, key string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(in, key)
}

// mount returns the share that contains p.
func (m *mounts) mount(ctx context.Context, p dfs.Path) (*share, error) {
	key, server := p.Root().Key(), strings.ToLower(p.Server())
	if s := lookUp(m, m.shares, key); s != nil {
		return s, nil
	}
	unlock, err := m.dialing.Lock(ctx, server)
	if err != nil {
		return nil, err
	}
	defer unlock()
	if s := lookUp(m, m.shares, key); s != nil {
		return s, nil
	}
	on := lookUp(m, m.sessions, server)
	if on == nil {
		if on, err = m.logIn(ctx, p.Server()); err != nil {
			return nil, err
		}
		if err := register(m, m.sessions, server, on, on.tcp); err != nil {
			return nil, err
		}
	}
	mounted, err := on.WithContext(ctx).Mount(p.Share())
	if err != nil {
		return nil, fmt.Errorf("open share %s on %s: %w", p.Share(), on.address, explain(err))
	}
	s := &share{Share: mounted, tcp: on.tcp, about: fmt.Sprintf("%s as %s, share %s", on.address, m.user(), p.Share())}
	s.dirs = dirsync.New(s.openDirectory)
	return s, register(m, m.shares, key, s, s)
}

// referral asks the server of p for a referral.
func (m *mounts) referral(ctx context.Context, p dfs.Path) (dfs.Referral, error) {
	server := strings.ToLower(p.Server())
	unlock, err := m.dialing.Lock(ctx, server)
	if err != nil {
		return dfs.Referral{}, err
	}
	defer unlock()
	if client := lookUp(m, m.referrers, server); client != nil {
		if r, err := client.Referral(ctx, p); err == nil || errors.Is(err, dfs.ErrNoReferral) {
			return r, err
		}
		// The server may have closed the idle connection or expired its session.
		client.Close()
		discard(m, m.referrers, server)
	}
	client, err := sdk.LogIn(ctx, m.account(server), func(ctx context.Context) (*dfs.Client, error) {
		d, err := m.dial(ctx, p.Server())
		if err != nil {
			return nil, markRefusal(err)
		}
		client, err := dfs.Connect(ctx, d.Conn, d.host, d.login)
		if err != nil {
			return nil, markRefusal(err)
		}
		return client, register(m, m.referrers, server, client, d.Conn)
	})
	if err != nil {
		return dfs.Referral{}, err
	}
	return client.Referral(ctx, p)
}

// Close implements [files.FileSystem].
func (m *mounts) Close() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.closed = true
	var errs []error
	for _, s := range m.sessions {
		errs = append(errs, s.tcp.Close())
	}
	for _, client := range m.referrers {
		client.Close()
	}
	return errors.Join(errs...)
}
