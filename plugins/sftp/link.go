package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/pkg/sftp"
	"golang.org/x/crypto/ssh"

	"github.com/fairlead-io/fairlead/plugins/internal/dirsync"
)

// link is an SSH connection, shared by several operations.
type link struct {
	end  *endpoint
	conn *ssh.Client
	wire *deadlineConn
	dirs *dirsync.Syncer

	mu       sync.Mutex
	channels []*channel
}

// channel is one SFTP channel of a link. OpenSSH runs a process for each channel, which carries out
// one request at a time.
type channel struct {
	*sftp.Client
	users int // guarded by the link's lock
}

// Close implements [files.FileSystem].
func (l *link) Close() error { return l.wire.Close() }

// enter returns an unused channel, or opens another if possible, or shares one. The caller must
// call leave with it.
func (l *link) enter(ctx context.Context) *channel {
	l.mu.Lock()
	c := slices.MinFunc(l.channels, func(a, b *channel) int { return cmp.Compare(a.users, b.users) })
	another := c.users > 0 && len(l.channels) < l.end.channels && l.end.another.CompareAndSwap(true, false)
	if !another {
		c.users++
	}
	l.mu.Unlock()
	if !another {
		return c
	}
	// Only one operation at a time requests another channel. No more are requested if the server
	// refuses, or drops the connection in response, as some do.
	client, err := l.openAnother()
	if err == nil || ctx.Err() != nil { // a canceled request says nothing about the server
		l.end.another.Store(true)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if err == nil {
		c = &channel{Client: client}
		l.channels = append(l.channels, c)
	}
	c.users++
	return c
}

func (l *link) leave(c *channel) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c.users--
}

func (l *link) openAnother() (*sftp.Client, error) {
	defer time.AfterFunc(l.wire.timeout, func() { _ = l.Close() }).Stop() // closing unblocks openChannel
	return openChannel(l.conn, l.wire)
}

// Describe implements [files.Describer].
func (l *link) Describe(context.Context) (string, error) {
	about := fmt.Sprintf("%s as %s; %s", l.end.addr, l.end.props.User, l.conn.ServerVersion())
	if proxy := l.end.props.Proxy.Proxy; proxy != "" {
		about += "; via " + proxy
	}
	return about, nil
}
