package listeners

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

const trackedResources = `
hosts: {h: {clustered: true}}
receive_locations:
  in: {host: h, adapter: http, endpoint: {listen: %q, path: /*, methods: [PUT], auth: none}, track: content, to: [out]}
send_ports:
  out: {host: h, adapter: file, endpoint: {directory: %q}}
`

func TestResendPreviewMarksSupersededRequests(t *testing.T) {
	t.Parallel()
	c := testcluster.Start(t, 1, testcluster.Adapters(t, "file", "http"))
	address := adaptertest.FreeAddress(t)
	c.MustDeploy(t, fmt.Sprintf(trackedResources, address, t.TempDir()), "h")
	for _, path := range []string{"/a", "/b", "/a"} {
		await.Success(t, await.Limit, func() error {
			request, err := http.NewRequestWithContext(t.Context(), http.MethodPut, "http://"+address+path, strings.NewReader("price"))
			check(t, err)
			response, err := http.DefaultClient.Do(request)
			if err != nil {
				return err
			}
			defer response.Body.Close()
			if response.StatusCode != http.StatusAccepted {
				return fmt.Errorf("got status %d", response.StatusCode)
			}
			return nil
		})
	}
	client, err := c.Nodes[0].Client()
	check(t, err)
	defer client.Close()
	preview := func(filter api.MessageFilter, want int) (p *apitypes.ResendPreview) {
		await.Success(t, await.Limit, func() error {
			p, err = client.PreviewResend(t.Context(), apitypes.ResendPreviewRequest{Filter: filter})
			if err == nil && len(p.Messages) != want {
				return fmt.Errorf("got %+v, want %d messages", p, want)
			}
			return err
		})
		return p
	}
	all := preview(api.MessageFilter{}, 3)
	newest := all.Messages[2].ID
	for i, want := range []string{newest, "", ""} {
		if all.Messages[i].SupersededBy != want || len(all.Warnings) > 0 {
			t.Fatalf("got %+v, want only the first message marked, and no warning", all)
		}
	}
	first := preview(api.MessageFilter{ID: all.Messages[0].ID}, 1)
	if first.Messages[0].SupersededBy != newest || len(first.Warnings) != 1 {
		t.Errorf("got %+v, want the mark and a warning", first)
	}
	for i, m := range all.Messages {
		reply := &api.ResendReply{ID: m.ID}
		for _, what := range []string{"message", "the copy of message"} {
			id := reply.ID
			await.Success(t, await.Limit, func() error { // a copy must finish first
				reply, err = client.ResendMessage(t.Context(), id, api.ResendRequest{})
				return err
			})
			if superseded := i == 0; strings.Contains(reply.Warning, newest) != superseded {
				t.Errorf("resending %s %d gave the warning %q", what, i, reply.Warning)
			}
		}
	}
}
