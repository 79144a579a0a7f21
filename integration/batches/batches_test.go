package batches

import (
	"archive/zip"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/openapitest"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// site is a single node, whose directory takes the place of /srv/edi.
type site struct {
	testcluster.CLI
	t       testing.TB
	cluster *testcluster.Cluster
}

func newSite(t testing.TB) *site {
	c := testcluster.Start(t, 1, testcluster.OpenConsole, testcluster.QueueServers, testcluster.Adapters(t, "fairlead-batch", "file", "steps"))
	s := &site{c.CLI(t, c.Nodes[0]), t, c}
	s.must(os.Mkdir(s.path("in"), 0o700))
	s.must(os.Mkdir(s.path("out"), 0o700))
	return s
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) path(name string) string { return filepath.Join(s.cluster.Dir, name) }

func (s *site) put(name, content string) {
	s.must(testcluster.PutFile(s.path(name), []byte(content), 0o600))
}

// app writes a deployment file and returns its name.
func (s *site) app(source string) string {
	s.put("app.yaml", strings.ReplaceAll(source, "/srv/edi", s.cluster.Dir))
	return "app.yaml"
}

func (s *site) refuses(why string, args ...string) {
	s.t.Helper()
	if out, err := s.Try(args...); err == nil || !strings.Contains(strings.Join(strings.Fields(out), " "), why) {
		s.t.Fatalf("%v: want a refusal with %q, got %v: %s", args, why, err, out)
	}
}

// awaitBatches waits for batches with the given numbers of messages.
func (s *site) awaitBatches(want ...int) []apitypes.Batch {
	s.t.Helper()
	var list apitypes.BatchList
	await.Success(s.t, await.Limit, func() error {
		s.must(json.Unmarshal([]byte(s.AwaitSuccess("port", "batch", "list", "-o", "json")), &list))
		if !slices.EqualFunc(list.Batches, want, func(b apitypes.Batch, n int) bool { return b.Messages == n }) {
			return fmt.Errorf("batches: %+v, want %v messages", list, want)
		}
		return nil
	})
	return list.Batches
}

func (s *site) awaitFile(pattern string) string {
	s.t.Helper()
	var found []string
	await.Until(s.t, "one file "+pattern, func() bool { found, _ = filepath.Glob(s.path(pattern)); return len(found) == 1 })
	data, err := os.ReadFile(found[0])
	s.must(err)
	return string(data)
}

func (s *site) awaitMessage(filter ...string) string {
	s.t.Helper()
	var list []apitypes.Message
	await.Success(s.t, await.Limit, func() error {
		s.must(json.Unmarshal([]byte(s.Run(append([]string{"message", "list", "-o", "json"}, filter...)...)), &list))
		if len(list) != 1 {
			return fmt.Errorf("%v: %+v, want one message", filter, list)
		}
		return nil
	})
	return list[0].ID
}

func TestDailyFileRecipe(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	recipe, err := os.ReadFile("../../docs/recipes/daily-file.md")
	s.must(err)
	_, app, _ := strings.Cut(string(recipe), "```yaml\n")
	app, _, _ = strings.Cut(app, "```")
	app = strings.Replace(app, "0 18 * * *", "0 18 29 2 *", 1) // so that the batch does not close during the test
	var want []string
	for i := 100; i < 200; i++ {
		s.put(fmt.Sprintf("in/%d.json", i), fmt.Sprintf(`{"id": %d, "qty": 5}`, i))
		want = append(want, fmt.Sprint(i, ",5"))
	}
	s.put("in/142.json", `{"qty": 5, "id": 142}`)
	s.put("in/000.json", `{"id": 1, "price": 5}`)
	s.AwaitSuccess("deploy", s.app(app))
	batch := s.awaitBatches(100)[0].ID
	s.AwaitOutput("does not match the batch's columns", "message", "show", s.awaitMessage("--state", "suspended"))
	s.AwaitOutput("batch "+batch, "message", "show", s.awaitMessage("--find", "142.json"))
	s.AwaitOutput("open until", "port", "batch", "list", "daily")

	s.Run("port", "batch", "close", "daily")
	lines := strings.Fields(s.awaitFile("out/orders-*-02-29.csv"))
	if slices.Sort(lines[1:]); lines[0] != "id,qty" || !slices.Equal(lines[1:], want) {
		t.Errorf("the file has %q", lines)
	}
	s.AwaitOutput("-02-29.csv", "message", "show", s.awaitMessage("--location", "daily-batches", "--find", batch))
	s.AwaitOutput("batch-closed", "events")
	s.awaitBatches()
}

const plainApp = `
hosts: {h: {clustered: true}}
receive_locations:
  in: {host: h, adapter: file, endpoint: {directory: /srv/edi/in, stable_for: 0s}, schedule: {every: 100ms}, to: [first]}
send_ports:
  first:
    host: h
    adapter: file
    retry: {attempts: 0}
    endpoint: {directory: /srv/edi/out, name: all, if_exists: fail}
`

func TestOperations(t *testing.T) {
	t.Parallel()
	s := newSite(t)

	// A message that already waits for the port joins its first batch.
	s.AwaitSuccess("deploy", s.app(plainApp))
	s.Run("port", "stop", "first")
	s.put("in/a", "1")
	s.awaitMessage()
	s.AwaitSuccess("deploy", s.app(plainApp+"    batch: {format: zip, group_by: file.size}"))
	s.Run("port", "start", "first")
	first := s.awaitBatches(1)[0].ID

	// An open batch survives a rename and a restart.
	renamed := strings.ReplaceAll(plainApp, "first", "second")
	s.refuses("batch close first", "deploy", s.app(plainApp))
	s.refuses("store: first", "deploy", s.app(renamed+"    batch: {format: json}"))
	s.Run("deploy", s.app(renamed+"    batch: {format: zip, group_by: file.size, store: first}"))
	s.cluster.Restart(t, s.cluster.Nodes[0])
	s.put("in/b", strings.Repeat("b", 1<<20))
	s.put("in/c", strings.Repeat("c", 1<<20))
	s.awaitBatches(1, 2)
	s.refuses("no open batch", "port", "batch", "close", "second", "*")
	s.refuses("only copies", "location", "release", "second-batches", "--as", "delivered", "--yes")

	c := openapitest.NewClient(t, s.cluster.Nodes[0].Socket())
	c.Must("GET /v1/batches", "")
	c.Must("GET /v1/ports/second/batches", "")
	s.Run("port", "stop", "second")
	c.Must("POST /v1/ports/second/batches/close", `{"id": "`+first+`"}`)
	s.AwaitOutput("closed by operator", "port", "batch", "list")
	s.AwaitOutput("stopped", "port", "show", "second-send")
	s.Run("port", "start", "second")
	if got := s.awaitFile("out/all"); strings.Count(got, "PK\x03\x04") != 1 {
		t.Errorf("the first batch is %q", got)
	}
	s.awaitBatches(2)

	// The name is taken, so the next batches are suspended.
	s.Run("port", "batch", "close", "second")
	suspended := s.awaitMessage("--state", "suspended")
	s.put("in/d", "d")
	last := s.awaitBatches(2, 1)[1].ID
	s.Run("port", "batch", "close", "second", last)
	s.Run("message", "discard", s.awaitMessage("--state", "suspended", "--find", last), "--yes")
	s.awaitBatches(2)
	s.must(os.Remove(s.path("out/all")))
	s.Run("message", "resume", suspended)
	data := s.awaitFile("out/all")
	archive, err := zip.NewReader(strings.NewReader(data), int64(len(data)))
	if s.must(err); len(archive.File) != 2 || archive.File[0].UncompressedSize64+archive.File[1].UncompressedSize64 != 2<<20 {
		t.Errorf("the archive has %+v", archive.File)
	}
	s.awaitBatches()
	s.Run("deploy", s.app(renamed))
}

func TestWaitingMessageOfARenamedPortDoesNotBypassTheBatch(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.must(os.Remove(s.path("out")))
	s.put("in/a", "1")
	s.AwaitSuccess("deploy", s.app(plainApp))
	id := s.awaitMessage()
	s.AwaitSuccess("deploy", s.app(strings.ReplaceAll(plainApp, "first", "second")+"    batch: {format: json, max_messages: 1}"))
	s.must(os.Mkdir(s.path("out"), 0o700))
	s.awaitMessage("--state", "suspended")
	s.Run("message", "resume", id, "--to", "second")
	if got := s.awaitFile("out/all"); got != "[\n1\n]\n" {
		t.Errorf("the file is %q", got)
	}
}

func TestApplicationsHaveTheirOwnBatches(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	for _, name := range []string{"default", "hr"} {
		s.must(os.Mkdir(s.path(name), 0o700))
		s.put(name+"/a", name)
		app := strings.NewReplacer("edi/in", "edi/"+name, "name: all", "name: "+name).Replace(plainApp)
		s.AwaitSuccess("deploy", s.app("application: "+name+app+"    batch: {format: lines}"))
	}
	s.awaitBatches(1, 1)
	s.refuses("batch close hr.first", "application", "remove", "hr", "--yes")

	var token struct{ Secret string }
	s.must(json.Unmarshal([]byte(s.Run("token", "create", "team", "--applications", "hr:operate", "-o", "json")), &token))
	asTeam := func(args ...string) []string {
		return append(args, "--address", s.cluster.Nodes[0].Console(), "--token", token.Secret)
	}
	if out := s.Run(asTeam("port", "batch", "list")...); strings.Count(out, "first") != 1 || !strings.Contains(out, "hr.first") {
		t.Errorf("the team of hr sees:\n%s", out)
	}
	s.refuses("needs the right", asTeam("port", "batch", "close", "other.first")...)
	s.Run(asTeam("port", "batch", "close", "first")...) // its own port, not that of default
	if got := s.awaitFile("out/hr"); got != "hr\n" {
		t.Errorf("the file is %q", got)
	}
	s.awaitBatches(1)
	s.Run("application", "remove", "hr", "--yes")
}

func TestMembersKeepTheirProofWhenThePortIsRenamed(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	for i, port := range []string{"first", "second", "third"} {
		s.AwaitSuccess("deploy", s.app(strings.ReplaceAll(plainApp, "first", port)+"    batch: {format: lines, store: first}"))
		s.put("in/via-"+port, port)
		s.awaitBatches(i + 1)
	}
	s.Run("port", "batch", "close", "third")
	s.awaitFile("out/all")
	for _, name := range []string{"via-third", "via-second", "via-first"} {
		s.awaitMessage("--find", name, "--outcome", "delivered")
		s.AwaitOutput(name, "message", "export", "--port", "third")
	}
}
