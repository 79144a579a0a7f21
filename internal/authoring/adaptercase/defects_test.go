package adaptercase

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// TestMain also acts as the adapters under test. The binary's name selects the defect.
func TestMain(m *testing.M) {
	if os.Getenv(protocol.Cookie) != "" {
		name := strings.TrimPrefix(filepath.Base(os.Args[0]), handler.Prefix)
		sdk.Serve(sdk.Adapter{
			Name: name, Version: "1.0.0", Summary: "A folder, for tests.",
			Receive: sdk.Polled(func(_ context.Context, p properties, _ sdk.Env) (sdk.PolledSource, error) {
				return folder{p, name}, nil
			}),
			Send: sdk.Sends(func(_ context.Context, p properties, _ sdk.Env) (sdk.Sink, error) { return folder{p, name}, nil }),
		})
		return
	}
	os.Exit(m.Run())
}

type properties struct {
	Directory string `json:"directory" jsonschema:"required" jsonschema_description:"Absolute path of the folder."`
}

type folder struct {
	properties
	wrong string
}

func (f folder) List(context.Context) ([]sdk.Item, error) {
	entries, err := os.ReadDir(f.Directory)
	if err != nil {
		return nil, sdk.Disconnected(err)
	}
	var items []sdk.Item
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil {
			continue
		}
		key := fmt.Sprintf("%s|%d|%d", info.Name(), info.Size(), info.ModTime().UnixNano())
		if f.wrong == "keys-of-a-process" {
			key = fmt.Sprintf("%d|%s", os.Getpid(), key)
		}
		items = append(items, sdk.Item{Key: key, Size: info.Size(), Handle: filepath.Join(f.Directory, info.Name())})
	}
	return items, nil
}

func (f folder) Open(_ context.Context, it sdk.Item) (*sdk.Content, error) {
	file, err := os.Open(it.Handle.(string))
	if err != nil {
		return nil, sdk.Gone(err)
	}
	return sdk.Body(file), nil
}

func (f folder) Settle(_ context.Context, it sdk.Item) error { return os.Remove(it.Handle.(string)) }

func (f folder) Send(ctx context.Context, m *sdk.Message) error {
	body, err := m.Body().Open()
	if err != nil {
		return err
	}
	defer body.Close()
	attempt := m.ID
	if strings.Contains(f.wrong, "names") {
		attempt = fmt.Sprintf("%s-%d", m.ID, os.Getpid())
	}
	temporary, err := os.Create(filepath.Join(f.Directory, "."+attempt))
	if err != nil {
		return sdk.Disconnected(err)
	}
	_, err = io.Copy(temporary, body)
	if err = errors.Join(err, temporary.Close(), sdk.CheckLease(ctx)); err != nil {
		return sdk.Disconnected(err)
	}
	name := m.ID
	if f.wrong == "names-of-a-process" {
		name = attempt
	}
	return os.Rename(temporary.Name(), filepath.Join(f.Directory, name))
}

func (f folder) Close() error { return nil }

// These defects show only when a second process takes over.
func TestChecksFindCrossProcessDefects(t *testing.T) {
	c, err := load(t, `
receive: {endpoint: {directory: "${DIR}/in"}, folder: in}
send: {endpoint: {directory: "${DIR}/out"}, folder: out, deduplicates: true}
`)
	if err != nil {
		t.Fatal(err)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	const killed = "is killed at each step and delivers once"
	for wrong, found := range map[string]struct{ check, words string }{
		"nothing":                      {"", ""},
		"keys-of-a-process":            {"keys outlive a restart", "after a restart"},
		"names-of-a-process":           {killed, "arrived 2 times"},
		"temporary-names-of-a-process": {killed, "leftovers at the destination"},
	} {
		t.Run(wrong, func(t *testing.T) {
			t.Parallel()
			path := filepath.Join(t.TempDir(), handler.Prefix+wrong)
			if err := os.Symlink(self, path); err != nil {
				t.Skipf("needs symbolic links: %v", err)
			}
			binary := handler.Inspect(t.Context(), path, nil)
			if binary.Err != nil {
				t.Fatal(binary.Err)
			}
			receive, send := c.Checks(binary)
			for _, check := range append(receive, send...) {
				if check.Name != "keys outlive a restart" && check.Name != killed {
					continue
				}
				o := check.Try(t.Context())
				problems := strings.Join(o.Problems, "\n")
				if (problems != "") != (check.Name == found.check) || !strings.Contains(problems, found.words) && check.Name == found.check {
					t.Errorf("%s: got %q, want %q\n%s", check.Name, problems, found.words, strings.Join(o.Log, "\n"))
				}
			}
		})
	}
}
