package files_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// dotless is a server that rejects names with a leading dot.
type dotless struct{ styledFolder }

var errDot = files.Refused(errors.New("no such name here"))

func (d dotless) Create(ctx context.Context, path string) (io.WriteCloser, error) {
	if strings.HasPrefix(filepath.Base(path), ".") {
		return nil, errDot
	}
	return d.styledFolder.Create(ctx, path)
}

func (d dotless) Rename(ctx context.Context, from, to string, replace bool) error {
	if strings.HasPrefix(filepath.Base(to), ".") {
		return errDot
	}
	return d.styledFolder.Rename(ctx, from, to, replace)
}

func TestVisibleTemporaryNames(t *testing.T) {
	for _, m := range []renameStyle{replaces, refuses} {
		for ifExists, want := range map[string]int{files.ExistsReplace: 1, files.ExistsFail: 1, files.ExistsRename: 2} {
			d := newDisk(t)
			d.put(t, "order.xml", []byte("old"))
			send := func(temporary string, message *sdk.Message) (sdk.Prober, error) {
				k := files.NewSink(files.Port{
					Directory: here, Name: template(t, "order.xml"),
					Placement: files.Placement{IfExists: ifExists, TemporaryNames: temporary},
				}, dotless{styledFolder{folder{d.dir}, m}}, env(t)).(sdk.Prober)
				return k, k.Send(t.Context(), message)
			}
			if _, err := send(files.NamesHidden, newMessage(t, "new")); !sdk.IsDisconnected(err) && ifExists != files.ExistsFail {
				t.Errorf("%s: hidden names: %v, want that the port waits", ifExists, err)
			}
			message := newMessage(t, "another")
			d.put(t, files.Visible(files.AttemptName(message.ID)), []byte("ne"))
			k, err := send(files.NamesVisible, newMessage(t, "new"))
			if (err == nil) == (ifExists == files.ExistsFail) {
				t.Errorf("%s: %v", ifExists, err)
			}
			if got, err := k.Probe(t.Context(), message); got != sdk.Absent || err != nil {
				t.Errorf("%s: probe of a partial file returned %v, %v, want absent", ifExists, got, err)
			}
			if names := d.names(t); len(names) != want+1 {
				t.Errorf("%s: there are %q, want %d files and one that broke off", ifExists, names, want)
			}
		}
	}
}

// terse is a server that accepts only 8.3 names.
type terse struct{ styledFolder }

func (s terse) check(name string) error {
	stem, extension, _ := strings.Cut(filepath.Base(name), ".")
	if len(stem) == 0 || len(stem) > 8 || len(extension) > 3 {
		return files.Refused(fmt.Errorf("no such name here: %s", name))
	}
	return nil
}

func (s terse) Create(ctx context.Context, path string) (io.WriteCloser, error) {
	if err := s.check(path); err != nil {
		return nil, err
	}
	return s.styledFolder.Create(ctx, path)
}

func (s terse) Rename(ctx context.Context, from, to string, replace bool) error {
	if err := s.check(to); err != nil {
		return err
	}
	return s.styledFolder.Rename(ctx, from, to, replace)
}

func TestShortTemporaryNames(t *testing.T) {
	for _, m := range []renameStyle{replaces, refuses} {
		d := newDisk(t)
		d.put(t, "ORDER.XML", []byte("old"))
		k := files.NewSink(files.Port{
			Directory: here, Name: template(t, "ORDER.XML"),
			Placement: files.Placement{IfExists: files.ExistsReplace, TemporaryNames: files.NamesShort},
		}, terse{styledFolder{folder{d.dir}, m}}, env(t)).(sdk.Prober)
		message := newMessage(t, "new")
		left := files.Short(files.TemporaryPrefix + message.ID + ".part")
		d.put(t, left, []byte("ne")) // left by an interrupted attempt
		if got, err := k.Probe(t.Context(), message); got != sdk.Absent || err != nil {
			t.Errorf("probe of a partial file returned %v, %v, want absent", got, err)
		}
		items, err := newSource(t, folder{d.dir}).List(t.Context())
		if err != nil || len(items) != 1 {
			t.Errorf("%d items, %v, want the one that is whole", len(items), err)
		}
		message.Redelivered = true
		if err := k.Send(t.Context(), message); err != nil {
			t.Fatal(err)
		}
		if names := d.names(t); len(names) != 1 || names[0] != "ORDER.XML" {
			t.Errorf("there are %q, want the order alone", names)
		}
	}
}

// This is how to send to a server that cannot rename.
func TestAppendToUniqueNameRecoversFromPartialWrite(t *testing.T) {
	d := newDisk(t)
	k := newSink(t, styledFolder{folder{d.dir}, replaces}, "{{fairlead.id}}", files.ExistsAppend)
	m := newMessage(t, "a whole order")
	probe := func(want sdk.Arrival) {
		t.Helper()
		if got, err := k.Probe(t.Context(), m); got != want || err != nil {
			t.Errorf("probe: %v, %v, want %v", got, err, want)
		}
	}
	probe(sdk.Unknown)
	d.put(t, m.ID, []byte("a who")) // left by an interrupted attempt
	probe(sdk.Absent)
	for range 2 {
		if err := k.Send(t.Context(), m); err != nil {
			t.Fatal(err)
		}
		probe(sdk.Arrived)
		if got := d.received(t); len(got) != 1 || string(got[0].Content) != "a whole order" {
			t.Errorf("arrived are %q", got)
		}
	}
}

// dropbox is a folder whose user can write files but not see them.
type dropbox struct{ styledFolder }

func (dropbox) List(context.Context, string) ([]fs.FileInfo, error) { return nil, fs.ErrPermission }
func (dropbox) Stat(context.Context, string) (fs.FileInfo, error)   { return nil, fs.ErrPermission }
func (dropbox) Open(context.Context, string, int64) (io.ReadCloser, error) {
	return nil, fs.ErrPermission
}

func TestWriteOnlyDestination(t *testing.T) {
	for _, writeOnly := range []bool{true, false} {
		d := newDisk(t)
		k := files.NewSink(files.Port{
			Directory: here, Name: template(t, "{{fairlead.id}}"), Placement: files.Placement{IfExists: files.ExistsReplace, WriteOnly: writeOnly},
		}, dropbox{styledFolder{folder{d.dir}, replaces}}, env(t)).(sdk.Prober)
		m := newMessage(t, "an order")
		for _, m.Redelivered = range []bool{false, true} {
			if err := k.Send(t.Context(), m); (err == nil) != writeOnly {
				t.Errorf("write_only: %v: %v", writeOnly, err)
			}
		}
		if got, err := k.Probe(t.Context(), m); writeOnly && (got != sdk.Unknown || err != nil) {
			t.Errorf("probe: %v, %v, want unknown", got, err)
		}
		if got := d.received(t); writeOnly && (len(got) != 1 || string(got[0].Content) != "an order") {
			t.Errorf("arrived are %q", got)
		}
	}
}
