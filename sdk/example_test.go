package sdk_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// outboxProperties are the settings under `endpoint:` in a deployment.
type outboxProperties struct {
	Directory string       `json:"directory" jsonschema:"required" source:"true" destination:"path" jsonschema_description:"Absolute path of the folder."`
	StableFor sdk.Duration `json:"stable_for" jsonschema:"default=2s" jsonschema_description:"How long a file must stay unchanged before it is picked up."`
}

// Validate checks the rules that struct tags cannot express.
func (p outboxProperties) Validate() error {
	if !filepath.IsAbs(p.Directory) {
		return &sdk.PropertyError{Property: "directory", Problem: "is not an absolute path"}
	}
	return nil
}

// outbox receives files from a folder and sends files to a folder.
var outbox = sdk.Adapter{
	Name:    "outbox",
	Version: "1.0.0",
	Summary: "Receives files from a folder and sends files to a folder.",
	Receive: sdk.Polled(func(_ context.Context, p outboxProperties, _ sdk.Env) (sdk.PolledSource, error) {
		return outboxFolder{p}, nil
	}, sdk.Exclusive()),
	Send: sdk.Sends(func(_ context.Context, p outboxProperties, _ sdk.Env) (sdk.Sink, error) {
		return outboxFolder{p}, nil
	}, sdk.Probes()),
}

type outboxFolder struct{ outboxProperties }

func (f outboxFolder) path(name string) string { return filepath.Join(f.Directory, name) }

// List implements sdk.PolledSource.
func (f outboxFolder) List(context.Context) ([]sdk.Item, error) {
	files, err := os.ReadDir(f.Directory)
	if err != nil {
		return nil, sdk.Disconnected(err)
	}
	var items []sdk.Item
	for _, file := range files {
		info, err := file.Info()
		if errors.Is(err, fs.ErrNotExist) || err == nil && !info.Mode().IsRegular() {
			continue
		}
		if err != nil {
			return nil, err
		}
		items = append(items, sdk.Item{
			Key: outboxKey(info), Size: info.Size(), SizeIs: sdk.Exact, StableFor: f.StableFor.D(),
			Handle: file.Name(), Context: map[string]string{"file.name": file.Name()},
		})
	}
	return items, nil
}

// outboxKey returns a key that changes whenever the file does.
func outboxKey(info fs.FileInfo) string {
	return fmt.Sprintf("%s|%d|%s", info.Name(), info.Size(), info.ModTime().UTC().Format(time.RFC3339Nano))
}

// Open implements sdk.PolledSource.
func (f outboxFolder) Open(_ context.Context, item sdk.Item) (*sdk.Content, error) {
	file, err := os.Open(f.path(item.Handle.(string)))
	if err != nil {
		return nil, f.classify(err)
	}
	return sdk.Body(file), nil
}

// Settle implements sdk.PolledSource. It deletes the file unless it has changed.
func (f outboxFolder) Settle(_ context.Context, item sdk.Item) error {
	path := f.path(item.Handle.(string))
	info, err := os.Stat(path)
	if err != nil {
		return f.classify(err)
	}
	if outboxKey(info) != item.Key {
		return sdk.Gone(fmt.Errorf("%s is not the file that was read", path))
	}
	return os.Remove(path)
}

// classify returns Gone for a missing file only if the folder is still there. Otherwise an outage,
// such as an unmounted share, would make the runtime forget items that still exist.
func (f outboxFolder) classify(err error) error {
	if _, folderErr := os.Stat(f.Directory); folderErr != nil {
		return sdk.Disconnected(folderErr)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return sdk.Gone(err)
	}
	return err
}

// Send implements sdk.Sink. The file appears atomically, and every attempt uses the same name.
func (f outboxFolder) Send(ctx context.Context, m *sdk.Message) error {
	body, err := m.Body().Open()
	if err != nil {
		return err
	}
	defer body.Close()
	temporary, err := os.Create(f.path("." + m.DeliveryID()))
	if err != nil {
		return sdk.Disconnected(err)
	}
	_, err = io.Copy(temporary, body)
	if err = errors.Join(err, temporary.Sync(), temporary.Close(), sdk.CheckLease(ctx)); err != nil {
		return err
	}
	return os.Rename(temporary.Name(), f.path(m.DeliveryID()))
}

// Probe implements sdk.Prober. A file with the final name has arrived. If only the temporary
// file exists, it has not. If neither exists, a consumer may have taken it.
func (f outboxFolder) Probe(_ context.Context, m *sdk.Message) (sdk.Arrival, error) {
	_, temporary := os.Stat(f.path("." + m.DeliveryID())) // check this first: it may be renamed between the two calls
	_, final := os.Stat(f.path(m.DeliveryID()))
	switch {
	case final == nil:
		return sdk.Arrived, nil
	case !errors.Is(final, fs.ErrNotExist):
		return sdk.Unknown, final
	case temporary == nil:
		return sdk.Absent, nil
	}
	return sdk.Unknown, nil
}

// Close implements sdk.PolledSource and sdk.Sink.
func (f outboxFolder) Close() error { return nil }

// This example is a complete adapter. Its binary, fairlead-adapter-outbox, needs one more line:
//
//	func main() { sdk.Serve(outbox) }
func Example() {
	p, err := sdk.DecodeProperties[outboxProperties]([]byte(`{"directory": "/srv/outbox"}`))
	fmt.Println(outbox.Name, p.Directory, p.StableFor, err)
	_, err = sdk.DecodeProperties[outboxProperties]([]byte(`{"directory": "outbox"}`))
	fmt.Println(err)
	// Output:
	// outbox /srv/outbox 2s <nil>
	// directory: is not an absolute path
}
