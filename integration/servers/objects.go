package servers

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
)

// Bucket is the bucket or container that an object server starts with.
const Bucket = "test"

// slowStart allows for a busy machine.
const slowStart = "START_TIMEOUT=300"

// StartSeaweedFS starts an S3 server. Info holds its endpoint, the access key as user, and the
// secret key as password.
func StartSeaweedFS(t testing.TB, settings ...string) *Server {
	t.Helper()
	port, release, err := freeport.Take(4) // it needs more ports than one reservation holds
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	s := Start(t, "seaweedfs", append([]string{slowStart, "GRPC_PORT=" + strconv.Itoa(port)}, settings...)...)
	t.Cleanup(func() {
		s.Kill(t) // a clean shutdown is slow
		for i, service := range []string{"master", "volume", "filer", "s3"} {
			os.Remove(fmt.Sprintf("/tmp/seaweedfs-%s-grpc-%d.sock", service, port+i)) // the path is compiled in
		}
	})
	return s
}

// StartAzurite starts a Blob Storage emulator. Info holds its endpoint, the account name as user,
// and the account's key.
func StartAzurite(t testing.TB, settings ...string) *Server {
	t.Helper()
	s := Start(t, "azurite", append([]string{slowStart}, settings...)...)
	t.Cleanup(func() { s.Kill(t) }) // a clean shutdown waits for open connections
	return s
}

// Remote returns rclone's name for a key or prefix in [Bucket].
func Remote(key string) string { return "store:" + Bucket + "/" + key }

// RcloneCommand returns an rclone command whose remote "store" is this object server.
func (s *Server) RcloneCommand(ctx context.Context, args ...string) *exec.Cmd {
	options := []string{"--config", filepath.Join(s.Dir, "etc", "rclone.conf"), "--ca-cert", s.Info["cert"]}
	cmd := exec.CommandContext(ctx, filepath.Join(root(), "rclone", "bin", "rclone"), append(options, args...)...)
	cmd.Env = []string{"HOME=" + s.Dir} // ignore the user's cloud settings
	return cmd
}

// Rclone runs rclone against this object server and returns its standard output.
func (s *Server) Rclone(t testing.TB, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	var stderr bytes.Buffer
	cmd := s.RcloneCommand(ctx, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("rclone %s: %v\n%s", strings.Join(args, " "), err, &stderr)
	}
	return string(out)
}
