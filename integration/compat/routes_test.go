package compat

import (
	"context"
	"io"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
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
	// Unlike Start, Launch also runs under -short.
	c, err := testcluster.Launch(testcluster.Build{Binary: fairlead, Adapters: t.TempDir()}, testcluster.TempDir(t), 1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	n := c.Nodes[0]
	testcluster.LogOnFailure(t, n.LogFile())
	c.AwaitReady(t, n)
	return &http.Client{Timeout: await.Limit, Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "unix", n.Socket())
		},
	}}
}
