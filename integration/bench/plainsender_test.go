package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"sync"
	"time"

	"github.com/jlaffaye/ftp"
	"github.com/pkg/sftp"
	"golang.org/x/crypto/ssh"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
)

// plainSender is a plain program that sends the files of a directory with the client libraries of
// the adapters. Each file gets its final name when it is complete, and is durably removed from the
// directory before the next file. A crash in between sends the file twice.
type plainSender struct {
	from        string
	connections int
	dial        func() (uploader, error)
}

func sendPlainly(ctx context.Context, c *carrier) error {
	dial := dialFTP(c.address, c.remote)
	if c.adapter == "sftp" {
		dial = dialSFTP(c.server, c.address, c.remote)
	}
	return plainSender{c.from, c.parallel(), dial}.run(ctx)
}

// uploader is a connection.
type uploader interface {
	// upload returns when the server has the whole file, under its final name.
	upload(name string, content io.Reader) error
	close()
}

func (p plainSender) run(ctx context.Context) error {
	entries, err := os.ReadDir(p.from)
	if err != nil {
		return err
	}
	names := make(chan string, len(entries))
	for _, e := range entries {
		names <- e.Name()
	}
	close(names)
	errs := make([]error, p.connections)
	var sending sync.WaitGroup
	for i := range errs {
		sending.Go(func() {
			var on uploader
			if on, errs[i] = p.dial(); errs[i] != nil {
				return
			}
			defer on.close()
			for name := range names {
				if errs[i] = errors.Join(errs[i], ctx.Err()); errs[i] == nil {
					errs[i] = p.send(on, name)
				}
			}
		})
	}
	sending.Wait()
	return errors.Join(errs...)
}

func (p plainSender) send(on uploader, name string) error {
	f, err := os.Open(filepath.Join(p.from, name))
	if err != nil {
		return err
	}
	err = on.upload(name, f)
	if err = errors.Join(err, f.Close()); err != nil {
		return fmt.Errorf("send %s: %w", name, err)
	}
	return errors.Join(os.Remove(f.Name()), syncFolder(p.from))
}

type ftpUploader struct{ *ftp.ServerConn }

func dialFTP(address, directory string) func() (uploader, error) {
	return func() (uploader, error) {
		c, err := ftp.Dial(address, ftp.DialWithTimeout(5*time.Second))
		if err != nil {
			return nil, err
		}
		return ftpUploader{c}, errors.Join(c.Login("tester", "secret"), c.ChangeDir(directory))
	}
}

func (u ftpUploader) upload(name string, content io.Reader) error {
	if err := u.Stor(name+".part", content); err != nil {
		return err
	}
	return u.Rename(name+".part", name)
}

func (u ftpUploader) close() { _ = u.Quit() }

type sftpUploader struct {
	*sftp.Client
	conn      *ssh.Client
	directory string
}

func dialSFTP(s *testserver.Server, address, directory string) func() (uploader, error) {
	return func() (uploader, error) {
		key, err := os.ReadFile(s.Info["key"])
		if err != nil {
			return nil, err
		}
		signer, err := ssh.ParsePrivateKey(key)
		if err != nil {
			return nil, err
		}
		conn, err := ssh.Dial("tcp", address, &ssh.ClientConfig{
			User: s.Info["user"], Auth: []ssh.AuthMethod{ssh.PublicKeys(signer)}, HostKeyCallback: ssh.InsecureIgnoreHostKey(),
		})
		if err != nil {
			return nil, err
		}
		client, err := sftp.NewClient(conn, sftp.UseConcurrentWrites(true))
		return sftpUploader{client, conn, directory}, err
	}
}

// upload also makes the server fsync the file, as the adapter does.
func (u sftpUploader) upload(name string, content io.Reader) error {
	to := path.Join(u.directory, name)
	f, err := u.Create(to + ".part")
	if err != nil {
		return err
	}
	_, err = f.ReadFrom(content)
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	return u.PosixRename(to+".part", to)
}

func (u sftpUploader) close() { _ = u.conn.Close() }
