package api

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// AdapterVersionLister is a [Backend] that knows the adapter binaries of the whole cluster.
type AdapterVersionLister interface {
	// AdapterVersions returns the binaries, sorted by name.
	AdapterVersions(ctx context.Context) ([]apitypes.AdapterVersion, error)
}

// AdapterDistributor is a [Backend] that can store an adapter binary on the cluster's nodes.
type AdapterDistributor interface {
	// PushAdapter returns when each running node has tried to fetch the binary.
	PushAdapter(ctx context.Context, upload AdapterUpload) (*apitypes.AdapterVersion, error)
}

// AdapterUpload is a file to push. Its content must have the given size and checksum.
type AdapterUpload struct {
	FileName string
	SHA256   string
	Size     int64
	Content  io.Reader
}

var adapterRoutes = []*route{listAdapterVersions, pushAdapter}

var listAdapterVersions = newRoute(routes.Route{
	Pattern: "GET /v1/adapter-versions", ID: "listAdapterVersions", Role: RoleViewer, Access: routes.Filtered,
	Summary: "List the cluster's adapter binaries, with the nodes that have them and the applications that use them.",
	Reply:   []apitypes.AdapterVersion{},
}, read(func(r *http.Request, b AdapterVersionLister) (any, error) {
	return list(b.AdapterVersions(r.Context()))
}))

var pushAdapter = newRoute(routes.Route{
	Pattern: "POST /v1/adapter-versions/push", ID: "pushAdapter", Role: RoleAdmin, Access: routes.Cluster,
	Summary: "Store an adapter binary on every member of its platform.",
	Details: "Send the file as `application/octet-stream`, with a `Content-Length` of at most 512 MiB. Check `missing` in the response.",
	Params: []routes.Param{
		{Name: "sha256", Type: "", Description: "The file's checksum. Required."},
		{Name: "file", Type: "", Description: "The file's name, for the audit trail."},
	},
	Upload: true, Reply: apitypes.AdapterVersion{},
}, change(func(r *http.Request, b AdapterDistributor) (any, error) {
	if r.ContentLength < 0 {
		return nil, BadRequest("send the file with a Content-Length header")
	}
	q := r.URL.Query()
	upload := AdapterUpload{FileName: q.Get("file"), SHA256: strings.ToLower(q.Get("sha256")), Size: r.ContentLength, Content: r.Body}
	return b.PushAdapter(r.Context(), upload)
}))

// AdapterVersions implements AdapterVersionLister.
func (c *Client) AdapterVersions(ctx context.Context) ([]apitypes.AdapterVersion, error) {
	return get[[]apitypes.AdapterVersion](ctx, c, listAdapterVersions.path(), nil)
}

// PushAdapter implements AdapterDistributor.
func (c *Client) PushAdapter(ctx context.Context, upload AdapterUpload) (*apitypes.AdapterVersion, error) {
	q := url.Values{"sha256": {upload.SHA256}, "file": {upload.FileName}}
	return post[apitypes.AdapterVersion](ctx, c, pushAdapter.path()+"?"+q.Encode(), upload)
}

func (u AdapterUpload) request(ctx context.Context, address string) (*http.Request, error) {
	if u.Size == 0 {
		u.Content = http.NoBody // otherwise the length counts as unknown
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, address, u.Content)
	if err != nil {
		return nil, err
	}
	req.ContentLength = u.Size
	req.Header.Set("Content-Type", binaryType)
	req.Header.Set("Expect", "100-continue") // a refusal in mid-upload could be lost with the connection
	return req, nil
}
