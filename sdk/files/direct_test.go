package files_test

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// gateway is a server that cannot rename, and describes every missing name as an empty file.
type gateway struct {
	styledFolder
	// closed, if set, decides the result of an upload.
	closed func(path string) error
}

func gatewayTo(d *disk) *gateway { return &gateway{styledFolder: styledFolder{folder: folder{d.dir}}} }

func (g *gateway) Stat(ctx context.Context, path string) (fs.FileInfo, error) {
	info, err := g.styledFolder.Stat(ctx, path)
	if errors.Is(err, fs.ErrNotExist) {
		return files.Info{Base: path}, nil
	}
	return info, err
}

func (g *gateway) Rename(context.Context, string, string, bool) error { return fs.ErrExist }

func (g *gateway) Overwrite(_ context.Context, path string) (io.WriteCloser, error) {
	file, err := os.Create(g.at(path))
	if err != nil || g.closed == nil {
		return file, err
	}
	return taken{file, func() error { return g.closed(g.at(path)) }}, nil
}

func directSink(t *testing.T, g *gateway, p files.Placement) sdk.Prober {
	p.IfExists = files.ExistsReplace
	port := files.Port{Directory: here, Name: template(t, "order"), Placement: p, DirectUpload: true, OneTemporary: true}
	return files.NewSink(port, g, env(t)).(sdk.Prober)
}

func TestFailedDirectUploadIsInDoubtAndRewritten(t *testing.T) {
	for name, fault := range map[string]func(string) error{
		"reply lost":    func(string) error { return errBroke },
		"truncated":     func(path string) error { return os.Truncate(path, 2) },
		"never written": os.Remove,
	} {
		t.Run(name, func(t *testing.T) {
			d := newDisk(t)
			g := gatewayTo(d)
			g.closed = fault
			if err := os.WriteFile(g.at("order.md5"), []byte("of an earlier order"), 0o600); err != nil {
				t.Fatal(err)
			}
			k, m := directSink(t, g, files.Placement{Checksum: files.SumMD5}), newMessage(t, "an order")
			if err := k.Send(t.Context(), m); err == nil || sdk.IsDisconnected(err) || m.Written() != "" {
				t.Errorf("got %v, written as %q; want a message in doubt", err, m.Written())
			}
			if got, err := k.Probe(t.Context(), m); got != sdk.Unknown || err != nil {
				t.Errorf("probe: %v, %v, want unknown", got, err)
			}
			if slices.Contains(d.names(t), "order.md5") {
				t.Error("the checksum file announces an unconfirmed upload")
			}
			g.closed = nil
			m.Redelivered = true
			if err := k.Send(t.Context(), m); err != nil {
				t.Fatal(err)
			}
			if got := d.received(t); len(got) != 2 || string(got[0].Content) != "an order" {
				t.Errorf("got %q, want the order and its checksum", got)
			}
		})
	}
}

func TestDirectUploadReportsOnlyRealReplacements(t *testing.T) {
	d := newDisk(t)
	k := directSink(t, gatewayTo(d), files.Placement{})
	late, first, second := newMessage(t, "late"), newMessage(t, "a long first"), newMessage(t, "second")
	for _, m := range []*sdk.Message{first, second, late} {
		if err := k.Send(t.Context(), m); err != nil {
			t.Fatal(err)
		}
	}
	if first.Replaced() != "" || second.Replaced() != "order" || !late.Superseded() {
		t.Errorf("replaced %q and %q; superseded: %v", first.Replaced(), second.Replaced(), late.Superseded())
	}
	if got := d.received(t); len(got) != 1 || string(got[0].Content) != "second" {
		t.Errorf("got %q, want the newest message", got)
	}
}

func TestWriteOnlyDirectUploadMayBeTakenImmediately(t *testing.T) {
	g := gatewayTo(newDisk(t))
	g.closed = os.Remove
	if err := directSink(t, g, files.Placement{WriteOnly: true}).Send(t.Context(), newMessage(t, "order")); err != nil {
		t.Error(err)
	}
}

func TestDirectUploadConflicts(t *testing.T) {
	p := files.Placement{IfExists: files.ExistsFail, Mode: "0640", KeepTime: true}
	if errs := (files.UploadMode{DirectUpload: true}).Conflicts(p, map[string]bool{"resume": true, "verify": false}); len(errs) != 4 {
		t.Errorf("got %v, want four conflicts", errs)
	}
}

func TestMissingFileIsNotTakenForAnEmptyMessage(t *testing.T) {
	for _, ifExists := range []string{files.ExistsAppend, files.ExistsReplace, files.ExistsFail, files.ExistsRename} {
		for _, redelivered := range []bool{false, true} {
			d := newDisk(t)
			k, m := newSink(t, gatewayTo(d), "{{fairlead.id}}", ifExists), newMessage(t, "")
			m.Redelivered = redelivered
			if got, _ := k.Probe(t.Context(), m); got == sdk.Arrived {
				t.Errorf("%s: an unsent message has arrived", ifExists)
			}
			err := k.Send(t.Context(), m)
			if ifExists == files.ExistsAppend {
				if err != nil || len(d.names(t)) != 1 {
					t.Errorf("append: %v; the server has %q", err, d.names(t))
				}
			} else if !sdk.IsDisconnected(err) || !strings.Contains(err.Error(), "direct_upload") {
				t.Errorf("%s: got %v, want the port to wait and name the remedy", ifExists, err)
			}
		}
	}
}

func TestFirstAppendToUniqueNameAlwaysWrites(t *testing.T) {
	d, m := newDisk(t), newMessage(t, "new")
	d.put(t, m.ID, []byte("old"))
	err := newSink(t, gatewayTo(d), "{{fairlead.id}}", files.ExistsAppend).Send(t.Context(), m)
	if got := d.received(t); err != nil || string(got[0].Content) != "new" {
		t.Errorf("got %q, %v", got, err)
	}
}

// undeletable answers a removal as an FTP server answers a user who may not delete.
type undeletable struct{ *gateway }

func (undeletable) Remove(context.Context, string) error { return fs.ErrNotExist }

func TestDirectUploadWaitsWhileTheOldChecksumStays(t *testing.T) {
	placement := files.Placement{IfExists: files.ExistsReplace, Checksum: files.SumMD5}
	port := files.Port{Directory: here, Name: template(t, "order"), Placement: placement, DirectUpload: true, OneTemporary: true}
	k := files.NewSink(port, undeletable{gatewayTo(newDisk(t))}, env(t))
	if err := k.Send(t.Context(), newMessage(t, "first")); err != nil {
		t.Fatal(err)
	}
	if err := k.Send(t.Context(), newMessage(t, "second")); !sdk.IsDisconnected(err) {
		t.Errorf("got %v, want the port to wait", err)
	}
}
