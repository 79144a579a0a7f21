package files_test

import (
	"context"
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
	"github.com/fairlead-io/fairlead/sdk/files"
)

type pickupProperties struct {
	files.Selection
	files.PickupOptions
}

func (p pickupProperties) location() files.Location {
	return files.Location{Protocol: "test", Directory: ".", Selection: p.Selection, Taking: p.PickupOptions, Checkpoint: true}
}

func TestWaitForACompleteFile(t *testing.T) {
	const (
		pause     = `"max_write_pause": "45s"`
		doneLast  = `"done_file": "{{stem}}.last"`
		doneFirst = `"done_file": "{{stem}}.first"`
	)
	every := func(d time.Duration) sdk.Env { return sdk.Env{PollEvery: d} }
	for name, c := range map[string]struct {
		properties string
		env        sdk.Env
		guarded    bool
		delay      time.Duration
		seconds    time.Duration
	}{
		"frequent polls":         {env: every(time.Second), seconds: 30},
		"cron":                   {env: sdk.Env{Cron: true}, seconds: 30},
		"pause":                  {properties: pause, seconds: 45},
		"no pause":               {properties: `"max_write_pause": "0s"`, env: every(time.Hour), seconds: 2},
		"guarded":                {properties: pause, guarded: true, seconds: 2},
		"kept":                   {properties: `"after_delivery": "keep"`, seconds: 30},
		"fixed done file":        {properties: `"done_file": "a.last"`, seconds: 30},
		"claim checks":           {env: sdk.Env{HoldsClaims: true}, seconds: 2},
		"stable_for":             {properties: pause + `, "stable_for": "2s"`, seconds: 2},
		"no wait":                {properties: `"stable_for": "0s"`},
		"done file last":         {properties: doneLast, seconds: 2},
		"done file first":        {properties: doneFirst, seconds: 30},
		"first, stable_for":      {properties: doneFirst + `, "stable_for": "5s"`, seconds: 5},
		"first, no wait":         {properties: doneFirst + `, "stable_for": "0s"`, seconds: 30},
		"delay":                  {delay: 35 * time.Second, seconds: 65},
		"delay, done file first": {properties: doneFirst, delay: 35 * time.Second, seconds: 65},
		"delay, done file last":  {properties: doneLast, delay: 35 * time.Second, seconds: 2},
		"delay, pause":           {properties: pause, delay: 35 * time.Second, seconds: 45},
		"delay, stable_for":      {properties: `"stable_for": "5s"`, delay: 35 * time.Second, seconds: 5},
		"first, time ignored":    {properties: doneFirst + `, "done_file_time": "ignore"`, seconds: 2},
	} {
		t.Run(name, func(t *testing.T) {
			d := doneFolder{newDisk(t), t}
			d.upload(1, "a.first")
			d.upload(2, "a.xml", "a.last")
			p, err := sdk.DecodeProperties[pickupProperties]([]byte("{" + c.properties + "}"))
			if err != nil {
				t.Fatal(err)
			}
			l := p.location()
			l.Selection.Pattern = "*.xml"
			l.Guarded = func(string, fs.FileInfo) bool { return c.guarded }
			l.WriteDelay = func(fs.FileInfo) time.Duration { return c.delay }
			src, err := files.NewSource(l, folder{d.dir}, c.env)
			if err != nil {
				t.Fatal(err)
			}
			if got, want := d.list(src, 1)[0].StableFor, c.seconds*time.Second; got != want {
				t.Errorf("the file waits for %v, want %v", got, want)
			}
		})
	}
}

func TestExaminationWarnsOfAWaitThatTheMountOutlasts(t *testing.T) {
	d := newDisk(t)
	adapter := sdk.Adapter{Name: "test", Version: "1.0.0", Summary: "Reads a folder.", Receive: sdk.Polled(func(_ context.Context, p pickupProperties, env sdk.Env) (sdk.PolledSource, error) {
		l := p.location()
		l.WriteDelay = func(fs.FileInfo) time.Duration { return 35 * time.Second }
		return files.NewSource(l, folder{d.dir}, env)
	})}
	for properties, want := range map[string]string{
		`{"stable_for": "5s"}`:       "stable_for is 5s, but",
		`{"max_write_pause": "30s"}`: "max_write_pause is 30s, but",
		`{}`:                         "",
		`{"stable_for": "0s"}`:       "",
		`{"max_write_pause": "2m"}`:  "",
		`{"stable_for": "5s", "done_file": "{{name}}.done"}`: "",
	} {
		got := strings.Join(adaptertest.Examine(t, adapter, true, json.RawMessage(properties)).GetWarnings(), "\n")
		if !strings.HasPrefix(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: warned %q, want %q", properties, got, want)
		}
	}
}

// start runs a location in a handler, which inherits the checkpoint of the test's earlier handlers. It
// also returns the source's first listing.
func (d doneFolder) start(properties map[string]any) (*adaptertest.Handler, []sdk.Item) {
	d.t.Helper()
	firstCh := make(chan []sdk.Item, 1)
	open := func(_ context.Context, p pickupProperties, env sdk.Env) (sdk.PolledSource, error) {
		src, err := files.NewSource(p.location(), folder{d.dir}, env)
		return watchedSource{src, firstCh}, err
	}
	adapter := sdk.Adapter{Name: "test", Version: "1.0.0", Summary: "Reads a folder.", Receive: sdk.Polled(open)}
	h := adaptertest.Start(d.t, adapter, adaptertest.Endpoint{Name: "in", Receive: true, Properties: properties})
	select {
	case items := <-firstCh:
		return h, items
	case <-time.After(time.Minute):
		d.t.Fatal("the source was not listed")
		return nil, nil
	}
}

type watchedSource struct {
	sdk.PolledSource
	listingCh chan []sdk.Item
}

func (s watchedSource) List(ctx context.Context) ([]sdk.Item, error) {
	items, err := s.PolledSource.List(ctx)
	select {
	case s.listingCh <- items:
	default:
	}
	return items, err
}

func TestNewOwnerWaitsOnlyForUnknownVersions(t *testing.T) {
	t.Parallel()
	d := doneFolder{newDisk(t), t}
	properties := map[string]any{"max_write_pause": "2100ms", "sort": "name"}
	d.upload(1, "changed", "same")
	h, _ := d.start(properties)
	h.WaitItems("in", 2)
	h.Kill()

	d.upload(0, "changed", "new") // an old time proves nothing
	_, items := d.start(properties)
	var waits []bool
	for _, item := range items {
		waits = append(waits, item.StableFor > 0)
	}
	if want := []bool{true, true, false}; !slices.Equal(waits, want) {
		t.Errorf("changed, new and same wait: %v, want %v", waits, want)
	}
}

func TestNewOwnerDeletesOnlyUsedDoneFiles(t *testing.T) {
	d := doneFolder{newDisk(t), t}
	properties := map[string]any{"done_file": "{{stem}}.ok", "stable_for": "0s"}
	d.upload(1, "used.xml", "used.ok", "rewritten.xml", "rewritten.ok", "waiting.xml", "waiting.ok", "early.ok")
	h, _ := d.start(properties)
	h.Kill()
	for _, name := range []string{"used.xml", "rewritten.xml"} {
		if err := os.Remove(filepath.Join(d.dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	d.upload(2, "rewritten.ok")
	d.start(properties)
	if got, want := d.names(t), []string{"early.ok", "rewritten.ok", "waiting.ok", "waiting.xml"}; !slices.Equal(got, want) {
		t.Errorf("%q are left, want %q", got, want)
	}
}

func TestLeftoverDoneFileDoesNotReleaseTheNextUpload(t *testing.T) {
	d := doneFolder{newDisk(t), t}
	p, err := sdk.DecodeProperties[pickupProperties]([]byte(`{"done_file": "{{stem}}.ok"}`))
	if err != nil {
		t.Fatal(err)
	}
	src, err := files.NewSource(p.location(), folder{d.dir}, sdk.Env{})
	if err != nil {
		t.Fatal(err)
	}
	d.upload(1, "leftover.ok")
	d.upload(100, "first.ok")
	d.list(src, 0)
	d.upload(100, "leftover.xml", "first.xml")
	d.list(src, 1)
	d.upload(200, "leftover.xml", "first.xml") // both uploads continue
	for range 2 {
		if got := d.list(src, 1)[0].Context["test.name"]; got != "first.xml" {
			t.Errorf("%s was released, want first.xml", got)
		}
	}
	d.upload(201, "leftover.ok")
	d.list(src, 2)
}
