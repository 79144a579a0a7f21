package web

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/chromium"
	"github.com/fairlead-io/fairlead/internal/testkit/testlog"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func (c *cluster) ReplaceMessage(_ context.Context, _ string, r apitypes.ReplaceRequest) (*apitypes.ReplaceReply, error) {
	c.note("replace %x %t", r.Content, r.DryRun)
	return &apitypes.ReplaceReply{ID: c.messages[0].ID, Summary: attack}, nil
}

func (*cluster) CheckReplace(context.Context, string) (string, error) { return "", nil }

// checkReplaceDialog uploads bytes that are not text, and double-clicks the button.
func checkReplaceDialog(t *testing.T, b *chromium.Browser, c *cluster, node string) {
	t.Helper()
	const button = "document.querySelector('dialog .primary')"
	before := len(c.given())
	b.Open(node + "/messages/" + c.messages[7].ID)
	b.Run("document.querySelector('#replace').click()")
	b.Await("!document.querySelector('dialog fieldset').disabled")
	b.Run(`{
		const input = document.querySelector('dialog input');
		const chosen = new DataTransfer();
		chosen.items.add(new File([new Uint8Array([255, 13, 10, 0])], 'a.txt'));
		input.files = chosen.files;
		input.dispatchEvent(new Event('change'));
	}`)
	b.Await("!" + button + ".disabled && !document.querySelector('img[onerror]')")
	b.Run(button + ".click(); " + button + ".click()")
	b.Await("location.pathname === '/messages/" + c.messages[0].ID + "'")
	want := []string{"replace ff0d0a00 true", "replace ff0d0a00 false"}
	if got := c.given()[before:]; !slices.Equal(got, want) {
		t.Errorf("the dialog sent the commands %q, want %q", got, want)
	}
}

// replaceChecker has one suspended message.
type replaceChecker struct {
	*estate
	api.Replacer
	refusal string
}

func (c replaceChecker) CheckReplace(context.Context, string) (string, error) { return c.refusal, nil }

func (replaceChecker) Message(context.Context, string) (*api.Message, error) {
	return &api.Message{ID: "m", Location: "hr.in", State: api.MessageSuspended}, nil
}

func TestReplaceIsOfferedOnlyIfItCanWork(t *testing.T) {
	for _, c := range []struct {
		right, refusal string
		want           bool
	}{{"hr:deploy", "", true}, {"hr:view", "", false}, {"hr:operate", "", false}, {"hr:deploy", "a port may have it", false}} {
		pages, err := New(replaceChecker{estate: newEstate(0), refusal: c.refusal}, testlog.New(t), nil)
		if err != nil {
			t.Fatal(err)
		}
		ctx := api.WithPrincipal(t.Context(), &api.Principal{Role: api.RoleLimited, Applications: []string{"sales:deploy", c.right}})
		w := httptest.NewRecorder()
		pages["GET /messages/{id}"](w, httptest.NewRequestWithContext(ctx, http.MethodGet, "/messages/m", nil))
		page := w.Body.String()
		if got := strings.Contains(page, `id="replace"`); got != c.want || !strings.Contains(page, c.refusal) {
			t.Errorf("%+v: offered is %t on the page %s", c, got, page)
		}
		if missing := map[string]string{"hr:view": "right to operate", "hr:operate": "right to deploy application hr"}[c.right]; !strings.Contains(page, missing) {
			t.Errorf("%+v: the page does not name the %s", c, missing)
		}
	}
}
