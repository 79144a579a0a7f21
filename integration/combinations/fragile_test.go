//go:build linux

package combinations

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/sdk"
)

// The test binary doubles as two custom adapters for a local folder, whose process exits on a bad input.
// Both send. fragile polls its source, and fragileBroker pushes it.
const (
	fragile       = "fragile"
	fragileBroker = "fragilebroker"

	adapterPrefix = "fairlead-adapter-"
	// crashOutput is not that of a panic, which fails a run.
	crashOutput = "crashing on a bad input"
)

// installFragile links the adapters that a scenario mentions into dir.
func installFragile(dir, scenario string) error {
	self, err := os.Executable()
	for _, name := range []string{fragile, fragileBroker} {
		if err == nil && strings.Contains(scenario, name) {
			err = os.Symlink(self, filepath.Join(dir, adapterPrefix+name))
		}
	}
	return err
}

// serveFragile runs an adapter if a node has started this process, and reports whether it did.
func serveFragile() bool {
	name, ok := strings.CutPrefix(filepath.Base(os.Args[0]), adapterPrefix)
	if !ok {
		return false
	}
	a := sdk.Adapter{Name: name, Version: "1.0.0", Summary: "Crashes on bad inputs.", Context: sdk.FileContext("file")}
	a.Send = sdk.Sends(func(_ context.Context, f fragileFolder, _ sdk.Env) (sdk.Sink, error) { return f, nil })
	a.Receive = sdk.Polled(func(_ context.Context, f fragileFolder, _ sdk.Env) (sdk.PolledSource, error) { return f, nil })
	if name == fragileBroker {
		a.Receive = sdk.Pushed(func(_ context.Context, f fragileFolder, _ sdk.Env) (sdk.PushedSource, error) { return f, nil })
	}
	sdk.Serve(a)
	return true
}

// fragileFolder is an endpoint's properties, and also its source or sink.
type fragileFolder struct {
	Directory string `json:"directory"`
	// CrashIn is open, settle, stage or publish.
	CrashIn string `json:"crash_in,omitempty"`
}

func (f fragileFolder) mayCrash(call, name string) {
	if call == f.CrashIn && strings.Contains(name, badName) {
		fmt.Fprintln(os.Stderr, crashOutput)
		os.Exit(2)
	}
}

func (fragileFolder) Close() error { return nil }

func (f fragileFolder) List(context.Context) (items []sdk.Item, _ error) {
	entries, err := os.ReadDir(f.Directory)
	for _, e := range entries {
		if info, err := e.Info(); err == nil {
			items = append(items, sdk.Item{Key: e.Name(), Size: info.Size(), Context: map[string]string{"file.name": e.Name()}})
		}
	}
	return items, err
}

func (f fragileFolder) Open(_ context.Context, item sdk.Item) (*sdk.Content, error) {
	f.mayCrash("open", item.Key)
	file, err := os.Open(filepath.Join(f.Directory, item.Key))
	if err != nil {
		return nil, sdk.Gone(err)
	}
	return sdk.Body(file), nil
}

func (f fragileFolder) Settle(_ context.Context, item sdk.Item) error {
	f.mayCrash("settle", item.Key)
	return os.RemoveAll(filepath.Join(f.Directory, item.Key))
}

// Run acts as a broker that redelivers each message until it is acknowledged.
func (f fragileFolder) Run(ctx context.Context, deliver sdk.Deliver) error {
	for pause.For(ctx, 100*time.Millisecond) {
		items, err := f.List(ctx)
		if err != nil {
			return err
		}
		for _, item := range items {
			_, _ = deliver(ctx, f.delivery(item))
		}
	}
	return nil
}

func (f fragileFolder) delivery(item sdk.Item) sdk.Delivery {
	return sdk.Delivery{
		Item: item,
		Open: func(ctx context.Context) (*sdk.Content, error) { return f.Open(ctx, item) },
		Settle: func(ctx context.Context, v sdk.Verdict) error {
			if v != sdk.Delivered {
				return errors.New("this broker takes only acknowledgments")
			}
			return f.Settle(ctx, item)
		},
	}
}

func (f fragileFolder) Send(ctx context.Context, m *sdk.Message) error {
	receipt, err := f.Stage(ctx, m)
	if err == nil {
		_, err = f.Publish(ctx, m, receipt, false)
	}
	return err
}

func (fragileFolder) Stages() bool { return true }

func (f fragileFolder) Stage(_ context.Context, m *sdk.Message) (receipt string, _ error) {
	f.mayCrash("stage", m.Context["file.name"])
	body, err := m.Body().Open()
	if err != nil {
		return "", err
	}
	defer body.Close()
	data, err := io.ReadAll(body)
	if err != nil {
		return "", err
	}
	receipt = filepath.Join(f.Directory, "..", tempDir, m.DeliveryID())
	return receipt, os.WriteFile(receipt, data, 0o600)
}

func (f fragileFolder) Publish(_ context.Context, m *sdk.Message, receipt string, _ bool) (sdk.Publication, error) {
	f.mayCrash("publish", m.Context["file.name"])
	m.ReportWritten(m.DeliveryID())
	err := os.Rename(receipt, filepath.Join(f.Directory, m.DeliveryID()))
	if errors.Is(err, fs.ErrNotExist) { // an earlier attempt has published it
		err = nil
	}
	return sdk.Publication{Arrival: sdk.Arrived}, err
}

func (fragileFolder) Abort(_ context.Context, receipt string) (sdk.Arrival, error) {
	err := os.Remove(receipt)
	if errors.Is(err, fs.ErrNotExist) {
		return sdk.Unknown, nil
	}
	return sdk.Absent, err
}

func (fragileFolder) Release(context.Context, string) error { return nil }
