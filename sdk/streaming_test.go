package sdk

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// slowReader returns left bytes, pausing before each MiB.
type slowReader struct {
	left  int
	pause time.Duration
}

func (r *slowReader) Read(p []byte) (int, error) {
	if r.left == 0 {
		return 0, io.EOF
	}
	n := min(len(p), r.left, 1<<18)
	if (r.left-n)>>20 != r.left>>20 {
		time.Sleep(r.pause)
	}
	r.left -= n
	return n, nil
}

func (r *slowReader) Close() error { return nil }

func TestLargeItemReportsProgress(t *testing.T) {
	const size = 32 << 20
	for _, c := range []struct {
		name    string
		size    int64 // as listed
		pause   time.Duration
		content func(io.ReadCloser) *Content
		want    string // reported offsets, in MiB
	}{
		{"fast source", size, 100 * time.Millisecond, Body, "4 8 12 16 20 24 28 32"},
		{"slow source reports only near the end", size, 2 * time.Second, Body, "20 24 28 32"},
		{"unknown size is not streamed", -1, 0, Body, ""},
		{"multipart content is not streamed", size, 0, func(r io.ReadCloser) *Content {
			return &Content{Parts: Body(r).Parts, Close: r.Close}
		}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := listing()
				f.list = func(context.Context) ([]Item, error) { return []Item{{Key: "a", Size: c.size}}, nil }
				f.open = func(context.Context, Item) (*Content, error) {
					return c.content(&slowReader{left: size, pause: c.pause}), nil
				}
				r := newSide(t, f.adapter(), 1, "in")
				r.lease(time.Hour)
				r.push(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Take{Take: &adapterpb.Take{
					Location: "in", Key: "a", SpoolDir: t.TempDir(), InlineMax: 1024}}})
				time.Sleep(5 * time.Minute)
				synctest.Wait()
				var told []string
				for _, m := range all(r, (*adapterpb.FromAdapter).GetReading) {
					told = append(told, fmt.Sprint(m.GetAvailable()>>20))
					if p := m.GetPart(); !p.GetGrowing() || p.GetSize() != size || p.GetSpooled() == "" || p.GetSha256() != nil {
						t.Errorf("part %v, want a growing file of the size that was listed", p)
					}
				}
				if got := strings.Join(told, " "); got != c.want {
					t.Errorf("reported %q, want %q", got, c.want)
				}
				if n := len(all(r, (*adapterpb.FromAdapter).GetContent)); n != 1 {
					t.Errorf("%d contents, want one", n)
				}
				r.end()
			})
		})
	}
}

// fakeStreamingSink is a fakeSink that accepts streamed content.
type fakeStreamingSink struct{ fakeSink }

func (fakeStreamingSink) Follows() bool { return true }

func TestStreamingSinkReadsGrowingContent(t *testing.T) {
	grown := func(available int) *adapterpb.Growth { return &adapterpb.Growth{Available: int64(available)} }
	whole := func(size int) *adapterpb.Growth {
		return &adapterpb.Growth{Available: int64(size), Sha256: []byte("sum")}
	}
	reads := func(_ context.Context, m *Message) error {
		r, err := m.Body().Open()
		if err != nil {
			return err
		}
		defer r.Close()
		content, err := io.ReadAll(r)
		if err == nil && (string(content) != "0123456789" || string(m.Body().SHA256) != "sum") {
			err = Permanent(fmt.Errorf("content %q, checksum %q", content, m.Body().SHA256))
		}
		return err
	}
	copies := func(_ context.Context, m *Message) error { // uses the kernel's file copy
		r, err := m.Body().Open()
		if err != nil {
			return err
		}
		defer r.Close()
		file, err := os.Create(filepath.Join(t.TempDir(), "copy"))
		if err != nil {
			return err
		}
		defer file.Close()
		if _, err := io.Copy(file, r); err != nil {
			return err
		}
		if content, err := os.ReadFile(file.Name()); err != nil || string(content) != "0123456789" || string(m.Body().SHA256) != "sum" {
			return Permanent(fmt.Errorf("content %q, checksum %q, %w", content, m.Body().SHA256, err))
		}
		return nil
	}
	for _, c := range []struct {
		name    string
		send    func(context.Context, *Message) error
		growths []*adapterpb.Growth
		want    string
	}{
		{"to the end", reads, []*adapterpb.Growth{grown(3), grown(8), whole(10)}, "ok"},
		{"source fails", reads, []*adapterpb.Growth{grown(3), {Broken: "reset"}}, "DISCONNECTED reading from the source was interrupted: reset"},
		{"shorter than listed", reads, []*adapterpb.Growth{whole(7)}, "DISCONNECTED the content is 7 bytes long; expected 10"},
		{"to the end, into a file", copies, []*adapterpb.Growth{grown(3), grown(8), whole(10)}, "ok"},
		{"source fails, into a file", copies, []*adapterpb.Growth{grown(3), {Broken: "reset"}}, "DISCONNECTED reading from the source was interrupted: reset"},
		{"shorter than reported, into a file", copies, []*adapterpb.Growth{whole(12)}, "DISCONNECTED the spool file is shorter than reported"},
		{"source stalls", reads, []*adapterpb.Growth{grown(3)}, "DISCONNECTED reading from the source was interrupted: no content received for 2m0s"},
		{"confirmed too early", func(context.Context, *Message) error { return nil }, nil, "RETRYABLE the adapter confirmed the message before reading all of its content"},
		{"fails after the end", func(ctx context.Context, m *Message) error {
			return errors.Join(reads(ctx, m), errTest)
		}, []*adapterpb.Growth{whole(10)}, "RETRYABLE " + errTest.Error()},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				path := t.TempDir() + "/part-0"
				if err := os.WriteFile(path, []byte("0123456789"), 0o600); err != nil {
					t.Fatal(err)
				}
				sink := &fakeStreamingSink{fakeSink{send: c.send}}
				r := newSide(t, Adapter{Send: Sends(func(context.Context, struct{}, Env) (Sink, error) { return sink, nil })}, 1, "out")
				if got := all(r, (*adapterpb.FromAdapter).GetReady)[0].GetFollowers(); len(got) != 1 || got[0] != "out" {
					t.Errorf("followers %v, want out", got)
				}
				r.lease(time.Hour)
				r.push(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Send{Send: &adapterpb.Send{Call: 1, Port: "out",
					Message: &adapterpb.Message{Id: "m", Parts: []*adapterpb.Part{{Size: 10, Growing: true, Content: &adapterpb.Part_Spooled{Spooled: path}}}}}}})
				for _, g := range c.growths {
					g.Call = 1
					r.push(&adapterpb.ToAdapter{Kind: &adapterpb.ToAdapter_Growth{Growth: g}})
					synctest.Wait()
				}
				time.Sleep(3 * time.Minute)
				synctest.Wait()
				got := "no answer"
				for _, s := range all(r, (*adapterpb.FromAdapter).GetSent) {
					if got = "ok"; s.GetError() != nil {
						got = s.GetError().GetKind().String() + " " + s.GetError().GetText()
					}
				}
				if got != c.want {
					t.Errorf("answer %q, want %q", got, c.want)
				}
				if len(r.s.growths.byCall) != 0 {
					t.Error("the growth is still registered after the send")
				}
				r.end()
			})
		})
	}
}
