//go:build linux

package regression

import (
	"context"
	"crypto/ed25519"
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pkg/sftp"
	"golang.org/x/crypto/ssh"

	"github.com/fairlead-io/fairlead/demo/ftpd"
)

// useFolder moves the endpoint's directories below the run's.
func useFolder(t *testing.T, r *run, e endpoint) {
	t.Helper()
	dir := text(e.properties, "directory")
	if !filepath.IsAbs(dir) {
		dir = filepath.Join(text(r.deployment, "base_directory"), dir)
	}
	e.properties["directory"] = filepath.Join(r.dir, dir)
	for _, key := range []string{"move_to", "temporary_directory"} {
		if other := text(e.properties, key); filepath.IsAbs(other) {
			e.properties[key] = filepath.Join(r.dir, other)
		}
	}
	r.fill(t, e, dir)
}

// fill creates an endpoint's directory, up to its first placeholder, with its input files.
func (r *run) fill(t *testing.T, e endpoint, dir string) {
	t.Helper()
	dir = filepath.Join(r.dir, dir)
	if fixed, _, hasPlaceholder := strings.Cut(dir, "{{"); hasPlaceholder {
		dir = filepath.Dir(fixed)
	}
	must(t, os.MkdirAll(dir, 0o755))
	if e.isPort {
		r.portDirs = append(r.portDirs, dir)
	}
	modified := time.Now().Add(-time.Hour)
	for _, in := range e.inputs {
		file := filepath.Join(dir, in.Name)
		writeFile(t, file, in.Content)
		modified = modified.Add(time.Minute)
		must(t, os.Chtimes(file, modified, modified))
		r.placed[file] = in.Content
		if e.isPort || slices.Contains(r.Stays, in.Endpoint+"/"+in.Name) {
			continue
		}
		r.backlogs = append(r.backlogs, func() (int, error) {
			if exists(file) {
				return 1, nil
			}
			return 0, nil
		})
	}
}

func useFTP(t *testing.T, r *run, e endpoint) {
	t.Helper()
	r.fill(t, e, text(e.properties, "directory"))
	server, err := ftpd.Start(ftpd.Config{Root: r.dir, User: user, Password: password, TLS: ftpd.TLSMode(text(e.properties, "tls"))})
	must(t, err)
	t.Cleanup(func() { server.Stop() })
	e.logIn(server.Addr())
	e.trust(t, server.CertificatePEM())
}

// trust makes the endpoint accept a server's certificate, if the server has one.
func (e endpoint) trust(t *testing.T, certificate []byte) {
	t.Helper()
	if certificate != nil {
		file := filepath.Join(t.TempDir(), "ca.pem")
		writeFile(t, file, string(certificate))
		e.properties["ca_file"] = file
	}
}

func useSFTP(t *testing.T, r *run, e endpoint) {
	t.Helper()
	useFolder(t, r, e)
	_, key, err := ed25519.GenerateKey(nil)
	must(t, err)
	hostKey, err := ssh.NewSignerFromKey(key)
	must(t, err)
	cfg := &ssh.ServerConfig{PasswordCallback: func(_ ssh.ConnMetadata, given []byte) (*ssh.Permissions, error) {
		if string(given) != password {
			return nil, errors.New("wrong password")
		}
		return nil, nil
	}}
	cfg.AddHostKey(hostKey)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	var serving sync.WaitGroup
	t.Cleanup(func() {
		listener.Close()
		serving.Wait()
	})
	serving.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			context.AfterFunc(t.Context(), func() { conn.Close() })
			serving.Go(func() { serveSFTP(conn, cfg, &serving) })
		}
	})
	e.logIn(listener.Addr().String())
	merge(e.properties, object{"private_key": nil, "known_hosts": nil, "host_keys": []any{ssh.FingerprintSHA256(hostKey.PublicKey())}})
}

func serveSFTP(conn net.Conn, cfg *ssh.ServerConfig, serving *sync.WaitGroup) {
	_, sessions, requests, err := ssh.NewServerConn(conn, cfg)
	if err != nil {
		return
	}
	serving.Go(func() { ssh.DiscardRequests(requests) })
	for offer := range sessions {
		session, requests, err := offer.Accept()
		if err != nil {
			return
		}
		serving.Go(func() {
			for request := range requests {
				request.Reply(request.Type == "subsystem", nil)
			}
		})
		serving.Go(func() {
			defer session.Close()
			if server, err := sftp.NewServer(session); err == nil {
				server.Serve()
			}
		})
	}
}
