package compat

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/await"
	"github.com/fairlead-io/fairlead/internal/freeport"
)

var (
	pathLiteral = regexp.MustCompile(`"(?:GET |POST )?(/[\w/{}$-]*)"`)
	wildcard    = regexp.MustCompile(`\{\w+\}`)
)

// candidatePaths returns the paths that appear in the server's source. A path such as
// "/v1/hosts/{name}/" is a prefix, which the server completes with verbs.
func candidatePaths(t *testing.T, source string, verbs []string) (paths []string) {
	t.Helper()
	for _, file := range sourceFiles(t, source, "runtime/api/*.go", "runtime/api/internal/routes/*.go", "runtime/web/*.go") {
		for _, m := range pathLiteral.FindAllStringSubmatch(readFile(t, file), -1) {
			if strings.HasSuffix(m[1], "}/") {
				for _, verb := range verbs {
					paths = append(paths, m[1]+verb)
				}
			} else if !strings.HasSuffix(m[1], "/") {
				paths = append(paths, m[1])
			}
		}
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// routes returns the methods and paths that a running node serves.
func routes(t *testing.T, fairlead string, paths []string) (lines []string) {
	t.Helper()
	client := startNode(t, fairlead)
	request := func(method, path string) (status int, body string) {
		req, err := http.NewRequestWithContext(t.Context(), method, "http://localhost"+path, strings.NewReader("not JSON"))
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Content-Type", "application/json")
		resp, err := client.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		data, err := io.ReadAll(resp.Body)
		if err != nil {
			t.Fatal(err)
		}
		return resp.StatusCode, strings.ReplaceAll(string(data), path, "")
	}
	for _, method := range []string{http.MethodGet, http.MethodPost} {
		_, unknown := request(method, "/no/such/route")
		for _, path := range paths {
			status, body := request(method, wildcard.ReplaceAllString(strings.TrimSuffix(path, "{$}"), "999"))
			if status != http.StatusMethodNotAllowed && body != unknown {
				lines = append(lines, "route "+method+" "+wildcard.ReplaceAllString(path, "{}"))
			}
		}
	}
	return lines
}

// startNode starts an empty cluster of one and returns a client for its socket.
func startNode(t *testing.T, fairlead string) *http.Client {
	t.Helper()
	port, release, err := freeport.Take(3)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	dir, err := os.MkdirTemp("", "fl") // t.TempDir can be too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	socket, file := filepath.Join(dir, "s"), filepath.Join(dir, "node.yaml")
	settings := fmt.Sprintf(`node: {name: a, data_dir: %q}
listen: {gossip: "127.0.0.1:%d", cluster: "127.0.0.1:%d", http: "127.0.0.1:%d", socket: %q}
cluster: {name: compat, bootstrap_expect: 1, profile: local}
`, filepath.Join(dir, "data"), port, port+1, port+2, socket)
	if err := os.WriteFile(file, []byte(settings), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), fairlead, "run", "--no-guardian", "-c", file)
	cmd.Stderr = t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test's context kills it
	client := &http.Client{Timeout: 30 * time.Second, Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "unix", socket)
		},
	}}
	await.Until(t, "the node is ready", func() bool {
		resp, err := client.Get("http://localhost/readyz")
		if err != nil {
			return false
		}
		resp.Body.Close()
		return resp.StatusCode == http.StatusOK
	})
	return client
}
