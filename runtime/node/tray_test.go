package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/sdk"
)

// trayAdapter reads the files of a folder, and appends their names to a file. It can neither stage
// nor probe, so every interrupted send is in doubt. It logs each endpoint that it opens.
var trayAdapter = sdk.Adapter{
	Name: "tray", Version: "1.0.0", Summary: "Lists file names.",
	Receive: sdk.Polled(func(_ context.Context, p tray, env sdk.Env) (sdk.PolledSource, error) { return p, p.opened(env) }),
	Send:    sdk.Sends(func(_ context.Context, p tray, env sdk.Env) (sdk.Sink, error) { return p, p.opened(env) }),
}

type tray struct {
	Root  string `json:"root" source:"true"`
	Name  string `json:"name"`
	Tag   string `json:"tag"`
	Hangs bool   `json:"hangs"` // in Close

	// Directory makes grants apply to the tray.
	Directory string `json:"directory" local:"true"`
}

// ringAdapter is like trayAdapter, but declares that a location reads the port with the same name.
var ringAdapter = sdk.Adapter{
	Name: "ring", Version: "1.0.0", Summary: trayAdapter.Summary,
	Receive: sdk.Polled(func(_ context.Context, p ring, _ sdk.Env) (sdk.PolledSource, error) { return p, nil }),
	Send:    sdk.Sends(func(_ context.Context, p ring, _ sdk.Env) (sdk.Sink, error) { return p, nil }),
}

type ring struct{ tray }

func (ring) Reads() sdk.Reads   { return sdk.Reads{Topic: "name"} }
func (ring) Writes() sdk.Writes { return sdk.Writes{Topic: "name"} }

func appendLine(file, line string) error {
	f, err := os.OpenFile(file, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString(line + "\n")
	return errors.Join(err, f.Close())
}

func (p tray) opened(env sdk.Env) error {
	return appendLine(filepath.Join(p.Root, "opened"), env.Endpoint)
}

func (p tray) List(context.Context) (items []sdk.Item, _ error) {
	if p.Tag == "crashes" || os.Getenv(buildVariable) == "crashes" {
		os.Exit(2)
	}
	files, err := filepath.Glob(filepath.Join(p.Root, p.Name+"-*"))
	for _, file := range files {
		items = append(items, sdk.Item{Key: filepath.Base(file), Context: map[string]string{"tray.name": filepath.Base(file)}})
	}
	return items, err
}

func (p tray) Open(_ context.Context, item sdk.Item) (*sdk.Content, error) {
	f, err := os.Open(filepath.Join(p.Root, item.Key))
	if err != nil {
		return nil, err
	}
	return sdk.Body(f), nil
}

func (p tray) Settle(_ context.Context, item sdk.Item) error {
	return os.RemoveAll(filepath.Join(p.Root, item.Key))
}

// Send takes effect first and returns later, so that an interruption in between causes a duplicate.
func (p tray) Send(ctx context.Context, m *sdk.Message) error {
	if p.Tag == "broken" {
		return errors.New("wrong password")
	}
	err := appendLine(filepath.Join(p.Root, p.Name), m.Context["tray.name"]+m.Context["custom.stamps"]+os.Getenv(buildVariable))
	pause.For(ctx, 10*time.Millisecond)
	return errors.Join(err, ctx.Err())
}

func (p tray) Close() error {
	if p.Hangs {
		select {}
	}
	return nil
}

// trays is a cluster whose only adapter is trayAdapter.
type trays struct {
	t     *testing.T
	root  string
	nodes []*Node
	count int // number of items
}

func startTrays(t *testing.T, nodes int) *trays {
	t.Helper()
	t.Parallel()
	dir := withAdapter(t, "tray")
	c := &trays{t: t, root: t.TempDir()}
	c.nodes = startPrepared(t, func(n *Node) { n.cfg.File.Node.AdapterDirs = []string{dir} }, slices.Repeat([]string{longLease}, nodes)...)
	until(t, "every node has a lease", func() bool {
		return !slices.ContainsFunc(c.nodes, func(n *Node) bool { return !n.leaseHolder.Lease().Valid() })
	})
	return c
}

// deploy returns what is pending. In the source, @x begins the properties of the tray named x.
func (c *trays) deploy(source string) []string {
	c.t.Helper()
	reply, err := c.nodes[0].backend.Deploy(c.t.Context(), api.DeployRequest{Source: c.expand(source)})
	if err != nil {
		c.t.Fatal(err)
	}
	return reply.Pending
}

func (c *trays) expand(source string) string {
	return strings.ReplaceAll(source, "@", fmt.Sprintf("adapter: tray, endpoint: {root: %q, name: ", c.root))
}

func (c *trays) setSecret(value string) {
	c.t.Helper()
	until(c.t, "the secret is set", func() bool { return c.nodes[0].backend.SetSecret(c.t.Context(), "word", value) == nil })
}

// put adds items to a tray and returns their names.
func (c *trays) put(tray string, n int) (names []string) {
	c.t.Helper()
	for range n {
		c.count++
		names = append(names, fmt.Sprintf("%s-%05d", tray, c.count))
		if err := os.WriteFile(filepath.Join(c.root, names[len(names)-1]), nil, 0o600); err != nil {
			c.t.Fatal(err)
		}
	}
	return names
}

func (c *trays) lines(file string) []string {
	data, _ := os.ReadFile(filepath.Join(c.root, file))
	return strings.Fields(string(data))
}

// passes sends an item from one tray to another.
func (c *trays) passes(from, to string) {
	c.t.Helper()
	name := c.put(from, 1)[0]
	until(c.t, name+" arrives in "+to, func() bool { return slices.Contains(c.lines(to), name) })
}
