//go:build linux

package combinations

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"net"
	"sync"

	"github.com/pkg/sftp"
	"golang.org/x/crypto/ssh"
)

// sftpPassword is random, because the server does not confine its clients to their directory.
var sftpPassword = rand.Text()

// newSFTPServer starts a server whose login directory is root.
func newSFTPServer(root string, a *account) (*tcpServer, error) {
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		return nil, err
	}
	signer, err := ssh.NewSignerFromKey(key)
	if err != nil {
		return nil, err
	}
	cfg := &ssh.ServerConfig{PasswordCallback: func(_ ssh.ConnMetadata, given []byte) (*ssh.Permissions, error) {
		return nil, a.logIn(string(given))
	}}
	cfg.AddHostKey(signer)
	return newTCPServer(func(_ context.Context, conn net.Conn) {
		a.serve(func() { serveSFTP(conn, cfg, root) })
	})
}

func serveSFTP(conn net.Conn, cfg *ssh.ServerConfig, root string) {
	_, channels, requests, err := ssh.NewServerConn(conn, cfg)
	if err != nil {
		return
	}
	var sessions sync.WaitGroup
	defer sessions.Wait()
	sessions.Go(func() { ssh.DiscardRequests(requests) })
	for offered := range channels {
		channel, requests, err := offered.Accept()
		if err != nil {
			continue
		}
		sessions.Go(func() {
			for r := range requests {
				_ = r.Reply(r.Type == "subsystem", nil)
			}
		})
		sessions.Go(func() {
			defer channel.Close()
			if s, err := sftp.NewServer(channel, sftp.WithServerWorkingDirectory(root)); err == nil {
				_ = s.Serve()
			}
		})
	}
}
