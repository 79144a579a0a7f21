package send

import (
	"context"
	"io"
	"maps"
	"net/http"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// maxReplyBytes limits the body of a [Reply].
const maxReplyBytes = 1 << 20

// Reply is the response to [Client.Post].
type Reply struct {
	// Address is the URL without credentials, for a receipt.
	Address string
	Status  int
	Header  http.Header
	Body    []byte
}

// Post sends a body to the client's URL, and keeps the spelling of the header names. Any status other
// than 2xx is an error, marked as by a send port. The reply is nil only if there was no response.
func (c *Client) Post(ctx context.Context, header http.Header, body *io.SectionReader) (*Reply, error) {
	s := c.sink
	m := &sdk.Message{}
	r, err := s.builder.build(m, time.Now())
	if err != nil {
		return nil, err
	}
	maps.Copy(r.header, header)
	r.method = http.MethodPost
	r.limit = maxReplyBytes
	r.body = &payload{Size: body.Size(), Open: func() (io.ReadCloser, error) {
		return io.NopCloser(io.NewSectionReader(body, 0, body.Size())), nil
	}}
	resp, err := s.follow(ctx, r)
	if err != nil {
		return nil, s.describe(err, r.secrets...)
	}
	reply := &Reply{Address: s.hideInReport(withoutQuery(r.url), r), Status: resp.status, Header: resp.header, Body: resp.body}
	o := s.defaultOutcome(m, resp.status)
	switch {
	case refusesTLS(resp), refusesForwarding(resp):
		o = pause
	case o == delivered && (resp.early || resp.cut):
		o = inDoubt
	case o == delivered:
		return reply, nil
	}
	return reply, s.failure(o, r, resp, nil)
}
