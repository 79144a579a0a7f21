package servers

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

// ObjectAdapters are the adapters for object storage.
var ObjectAdapters = []string{"s3", "azureblob"}

// ObjectStore is an object server with a client that shares no code with the adapters. The client is
// an rclone daemon, because a process per call would be too slow. Keys are in [Bucket].
type ObjectStore struct {
	*Server
	Adapter string

	client  *http.Client
	private string // holds rclone's socket and files in transit
}

// StartObjectStore starts the server for one of [ObjectAdapters].
func StartObjectStore(t testing.TB, adapter string, settings ...string) *ObjectStore {
	t.Helper()
	start := StartSeaweedFS
	if adapter == "azureblob" {
		start = StartAzurite
	}
	return newObjectStore(t, start(t, settings...), adapter)
}

// StartMinIO starts a second kind of server for the s3 adapter. Info is as for [StartSeaweedFS].
func StartMinIO(t testing.TB) *ObjectStore {
	t.Helper()
	return newObjectStore(t, Start(t, "minio", slowStart), "s3")
}

func newObjectStore(t testing.TB, server *Server, adapter string) *ObjectStore {
	t.Helper()
	s := &ObjectStore{Server: server, Adapter: adapter}
	s.private = filepath.Join(s.Dir, "rclone")
	if err := os.Mkdir(s.private, 0o700); err != nil {
		t.Fatal(err)
	}
	socket := filepath.Join(s.private, "socket")
	ctx, cancel := context.WithCancel(context.Background())
	cmd := s.RcloneCommand(ctx, "rcd", "--rc-addr", "unix://"+socket, "--rc-no-auth", "--no-check-dest", "--use-server-modtime", "--inplace",
		"--s3-no-check-bucket", "--s3-no-head", "--azureblob-no-check-container")
	if err := cmd.Start(); err != nil {
		cancel()
		t.Fatal(err)
	}
	t.Cleanup(func() { cancel(); _ = cmd.Wait() })
	s.client = &http.Client{Timeout: commandTimeout, Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", socket)
	}}}
	await.Success(t, await.Limit, func() error { return s.call("rc/noop", fields{}, nil) })
	return s
}

type fields = map[string]any

// call runs one of rclone's remote control commands.
func (s *ObjectStore) call(command string, in fields, out any) error {
	in["_group"] = "test" // otherwise each call gets statistics of its own
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	resp, err := s.client.Post("http://localhost/"+command, "application/json", bytes.NewReader(body))
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	switch body, err = io.ReadAll(resp.Body); {
	case err != nil:
		return err
	case resp.StatusCode == http.StatusNotFound:
		return fmt.Errorf("rclone %s %v: %w", command, in, fs.ErrNotExist)
	case resp.StatusCode != http.StatusOK:
		return fmt.Errorf("rclone %s: %s", command, body)
	case out == nil:
		return nil
	}
	return json.Unmarshal(body, out)
}

// List returns the sorted keys of all objects below a directory.
func (s *ObjectStore) List(dir string) (keys []string, err error) {
	var reply struct{ List []struct{ Path string } }
	options := fields{"recurse": true, "filesOnly": true, "noModTime": true, "noMimeType": true}
	err = s.call("operations/list", fields{"fs": Remote(""), "remote": dir, "opt": options}, &reply)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, o := range reply.List {
		keys = append(keys, o.Path)
	}
	slices.Sort(keys)
	return keys, err
}

// Put creates or replaces an object.
func (s *ObjectStore) Put(key string, content []byte) error {
	f, err := os.CreateTemp(s.private, "")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	_, err = f.Write(content)
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}
	err = s.call("operations/copyfile", fields{"srcFs": s.private, "srcRemote": filepath.Base(f.Name()), "dstFs": Remote(""), "dstRemote": key}, nil)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // a location took the object before rclone could verify it
	}
	return err
}

// Get returns an object's content, or an error that matches [fs.ErrNotExist].
func (s *ObjectStore) Get(key string) ([]byte, error) {
	f, err := os.CreateTemp(s.private, "")
	if err != nil {
		return nil, err
	}
	f.Close()
	defer os.Remove(f.Name())
	if err := s.call("operations/copyfile", fields{"srcFs": Remote(""), "srcRemote": key, "dstFs": s.private, "dstRemote": filepath.Base(f.Name())}, nil); err != nil {
		return nil, err
	}
	return os.ReadFile(f.Name())
}

// Delete removes an object.
func (s *ObjectStore) Delete(key string) error {
	return s.call("operations/deletefile", fields{"fs": Remote(""), "remote": key}, nil)
}

// Take reads an object and removes it.
func (s *ObjectStore) Take(key string) ([]byte, error) {
	content, err := s.Get(key)
	if err != nil {
		return nil, err
	}
	return content, s.Delete(key)
}

// Properties returns the endpoint properties for a directory, at the server's address or a proxy's.
func (s *ObjectStore) Properties(address, dir string) map[string]any {
	if s.Adapter == "s3" {
		return fields{"url": "http://" + address, "bucket": Bucket, "directory": dir, "access_key_id": s.Info["user"], "secret_access_key": s.Info["password"]}
	}
	return fields{"url": "http://" + address + "/" + s.Info["user"], "container": Bucket, "directory": dir, "account_key": s.Info["key"]}
}

// Endpoint returns [ObjectStore.Properties] as a line of YAML without braces.
func (s *ObjectStore) Endpoint(address, dir string) string {
	var pairs []string
	for name, value := range s.Properties(address, dir) {
		pairs = append(pairs, fmt.Sprintf("%s: %q", name, value))
	}
	slices.Sort(pairs)
	return strings.Join(pairs, ", ")
}
