package poll

import (
	"cmp"
	"context"
	"errors"
	"mime"
	"path"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/plugins/http/internal/inspect"
	"github.com/fairlead-io/fairlead/plugins/internal/mail/parts"
	"github.com/fairlead-io/fairlead/sdk"
)

// document delivers the whole response whenever it changes.
type document struct {
	store store

	mu      sync.Mutex
	version version
	// body is the undelivered version's content, if this process has read it.
	body              section
	name, contentType string
}

// version is a document's position. It is stored before it is listed, so every owner uses its key.
type version struct {
	SHA256 string `json:"sha256,omitempty"`
	// Found distinguishes content that returns after a change from its earlier delivery.
	Found     string `json:"found,omitempty"`
	Delivered bool   `json:"delivered"`
	validators
}

func (v version) key() string { return v.Found + " " + v.SHA256 }

func (d *document) load(ctx context.Context) error {
	d.version = version{}
	return d.store.load(ctx, &d.version)
}

func (d *document) poll(ctx context.Context, f *fetcher) error {
	var known validators
	d.mu.Lock()
	if d.version.Delivered || d.body.buffer != nil {
		known = d.version.validators
	}
	d.mu.Unlock()
	r, err := f.get(ctx, f.first, "", known)
	if r == nil || r.body.size == 0 {
		return err
	}
	if err := f.checkWholeDocument(r); err != nil {
		return err
	}
	sum, err := checksum(r.body)
	if err == nil && r.Unframed {
		err = f.confirmComplete(ctx, r, sum)
	}
	if err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if sum != d.version.SHA256 {
		d.version = version{SHA256: sum, Found: time.Now().UTC().Format(time.RFC3339Nano)}
	}
	d.version.validators = r.validators
	if d.release(); !d.version.Delivered {
		f.buffer.retain()
		d.body, d.name, d.contentType = r.body, f.fileName(r), r.Header.Get("Content-Type")
	}
	return nil
}

// confirmComplete checks a body that ended when the connection closed, as a truncated one would.
func (f *fetcher) confirmComplete(ctx context.Context, r *response, sum string) error {
	if f.p.Expect.ReadsBody() {
		return nil
	}
	if media, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); media == "application/json" || strings.HasSuffix(media, "+json") {
		return inspect.ScanJSON(r.body.reader())
	}
	again, err := f.get(ctx, f.first, "", validators{})
	if err != nil {
		return err
	}
	defer again.body.discard()
	if other, err := checksum(again.body); err != nil || other == sum {
		return err
	}
	return errors.New("the response may be truncated: it has no length, and a second download differs; set expect.xml, or set expect.text to the document's last line")
}

// fileName returns the name that the server suggests, or else the end of the path if it has an
// extension. Any other path element may be a key.
func (f *fetcher) fileName(r *response) string {
	name := path.Base(f.first.Path)
	if extension := path.Ext(name); len(extension) < 2 || len(extension) > 8 {
		name = "document"
	}
	params := parts.Disposition(r.Header.Get("Content-Disposition"))
	return itemcontext.PathElement(cmp.Or(params["filename"], name))
}

func (d *document) list(ctx context.Context, failure error) ([]sdk.Item, error) {
	if failure != nil {
		return nil, failure
	}
	err := d.store.save(ctx, &d.mu, &d.version)
	d.mu.Lock()
	defer d.mu.Unlock()
	if err != nil || d.body.buffer == nil {
		return nil, err
	}
	return []sdk.Item{{Key: d.version.key(), Size: d.body.size, SizeIs: sdk.Exact, Context: map[string]string{nameProperty: d.name}}}, nil
}

// Open implements [sdk.PolledSource].
func (d *document) Open(_ context.Context, item sdk.Item) (*sdk.Content, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if item.Key != d.version.key() || d.body.buffer == nil {
		return nil, sdk.Gone(errors.New("the server has replaced this version of the document"))
	}
	return d.body.content(d.contentType), nil
}

// Settle implements [sdk.PolledSource].
func (d *document) Settle(ctx context.Context, item sdk.Item) error {
	d.mu.Lock()
	if item.Key == d.version.key() {
		d.version.Delivered = true
		d.release()
	}
	d.mu.Unlock()
	return d.store.save(ctx, &d.mu, &d.version)
}

func (d *document) release() {
	d.body.buffer.release()
	d.body = section{}
}
