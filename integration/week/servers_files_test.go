//go:build linux

package week

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/sas"
	"golang.org/x/crypto/ssh/knownhosts"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
)

func connectFile(t *testing.T, e *endpoint) {
	e.disk = e.app.localDisk(t)
	dir := filepath.Join(e.disk.Dir, e.property("directory"))
	e.values["directory"] = dir
	dir, _, templated := strings.Cut(dir, "{{")
	e.useFolder(t, dir)
	if templated {
		return // the port would create a missing directory
	}
	if e.Properties["create_directories"] == true { // the port cannot replace a dangling link
		link := dir
		dir += ".share"
		must(t, errors.Join(os.Rename(link, dir), os.Symlink(dir, link), e.sync()))
	}
	e.setDown = func(down bool) {
		from, to := dir+".unmounted", dir
		if down {
			from, to = to, from
		}
		if err := errors.Join(os.Rename(from, to), e.sync()); err != nil {
			t.Error(err)
		}
	}
}

func connectFTP(t *testing.T, e *endpoint) {
	s := servers.Start(t, "proftpd", "FTPS=explicit") // vsftpd would lock a file during its upload
	e.values["address"] = s.Address(0)
	e.usePassword(t, s)
	e.useFolder(t, filepath.Join(s.Data, e.property("directory")))
}

func connectSMB(t *testing.T, e *endpoint) {
	s := servers.Start(t, "samba")
	e.moveToDisk(t, s)
	e.values["address"] = s.Address(0)
	e.values["share"] = s.Info["share"]
	e.usePassword(t, s)
	e.useFolder(t, filepath.Join(s.Data, e.property("directory")))
}

func connectSFTP(t *testing.T, e *endpoint) {
	s := servers.Start(t, "sshd")
	e.moveToDisk(t, s)
	address := e.via(t, s.Address(0))
	e.values["address"] = address
	e.useFolder(t, filepath.Join(s.Data, e.property("directory")))

	hostKey := strings.TrimSpace(readFile(t, s.Info["host_key"]))
	if e.property("known_hosts") == "" {
		e.values["host_keys"] = []string{hostKey}
	} else {
		file := filepath.Join(s.Dir, "known_hosts")
		must(t, os.WriteFile(file, []byte(knownhosts.Normalize(address)+" "+hostKey+"\n"), 0o644))
		e.values["known_hosts"] = file
	}

	if e.property("password") != "" {
		e.usePassword(t, s)
		return
	}
	e.values["user"] = s.Info["user"]
	e.useSecret("private_key", readFile(t, s.Info["key"]))
	e.changePassword = func(t *testing.T) string {
		s.Stop(t)
		must(t, os.Remove(s.Info["key"]))
		s.Restart(t) // creates another key
		return readFile(t, s.Info["key"])
	}
}

// useFolder acts as a partner who writes files in place, or as a consumer who removes them.
func (e *endpoint) useFolder(t *testing.T, dir string) {
	must(t, os.MkdirAll(dir, 0o755))
	must(t, testserver.Chown(dir))
	must(t, e.sync())
	e.pauses, e.versions = true, true
	e.take = func() ([]arrival, error) {
		taken, err := takeFiles(dir)
		if len(taken) > 0 {
			err = errors.Join(err, e.sync())
		}
		return taken, err
	}
	e.put = func(it *item) error {
		file := filepath.Join(dir, it.name)
		if err := os.WriteFile(file, nil, 0o666); err != nil {
			return err
		}
		return errors.Join(testserver.Chown(file), upload(reopenedFile(file), it), e.sync())
	}
}

// reopenedFile is the path of a file that is closed after each write, as with >> in a script.
type reopenedFile string

func (path reopenedFile) Write(p []byte) (int, error) {
	f, err := os.OpenFile(string(path), os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return 0, err
	}
	n, err := f.Write(p)
	return n, errors.Join(err, f.Close())
}

// upload writes an item in three pieces, with its pause between them.
func upload(w io.Writer, it *item) error {
	var pause time.Duration
	for piece := range slices.Chunk([]byte(it.content), len(it.content)/3+1) {
		time.Sleep(pause)
		if _, err := w.Write(piece); err != nil {
			return err
		}
		pause = it.pause
	}
	return nil
}

func takeFiles(dir string) (taken []arrival, err error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil // an outage
	}
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		switch {
		case strings.HasPrefix(entry.Name(), "."):
		case entry.IsDir():
			below, failure := takeFiles(path)
			taken, err = append(taken, below...), errors.Join(err, failure)
		default:
			var stat syscall.Stat_t // the change time is that of the final rename
			content, failure := os.ReadFile(path)
			err = errors.Join(err, failure, syscall.Stat(path, &stat), os.Remove(path))
			taken = append(taken, arrival{content: string(content), at: time.Unix(stat.Ctim.Unix()), name: entry.Name()})
		}
	}
	return taken, err
}

func connectS3(t *testing.T, e *endpoint) {
	s := servers.StartObjectStore(t, "s3")
	e.app.week.trust(t, readFile(t, s.Info["cert"]))
	e.values["url"] = "https://" + e.via(t, s.Address(1))
	e.values["bucket"] = servers.Bucket
	e.useSecret("access_key_id", s.Info["user"])
	e.useSecret("secret_access_key", s.Info["password"])
	e.take = func() (taken []arrival, err error) {
		keys, err := s.List("")
		// Of two objects with the same name, the later one has a suffix.
		slices.SortFunc(keys, func(a, b string) int { return len(a) - len(b) })
		for _, key := range keys {
			if !strings.Contains("/"+key, "/.") {
				content, failure := s.Take(key)
				taken, err = append(taken, arrival{content: string(content), at: time.Now(), name: key}), errors.Join(err, failure)
			}
		}
		return taken, err
	}
}

func connectAzureBlob(t *testing.T, e *endpoint) {
	s := servers.StartObjectStore(t, "azureblob") // with TLS, Azurite cannot copy a blob
	e.values["url"] = s.Info["endpoint"]
	e.values["container"] = servers.Bucket
	key, err := container.NewSharedKeyCredential(s.Info["user"], s.Info["key"])
	must(t, err)
	grant := sas.BlobSignatureValues{ContainerName: servers.Bucket, Permissions: "rcwdl", ExpiryTime: time.Now().UTC().Add(24 * time.Hour)}
	token, err := grant.SignWithSharedKey(key)
	must(t, err)
	e.useSecret("sas_token", token.Encode())
	e.versions = true
	e.put = func(it *item) error { return s.Put(e.property("directory")+"/"+it.name, []byte(it.content)) }
}
