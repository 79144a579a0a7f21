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

func (c *cluster) PreviewResend(_ context.Context, r apitypes.ResendPreviewRequest) (*apitypes.ResendPreview, error) {
	c.note("preview %s", r.Filter.State)
	m := apitypes.ResendCandidate{ID: c.messages[0].ID, Name: attack, Received: before(0), SupersededBy: "newer"}
	gaps := &apitypes.Coverage{Gaps: []string{"node node-b is down"}}
	return &apitypes.ResendPreview{Messages: []apitypes.ResendCandidate{m, m}, Skipped: []apitypes.ResendCandidate{m}, Coverage: gaps, Warnings: []string{"It can overwrite."}}, nil
}

// checkResendDialog double-clicks the button that resends the previewed messages.
func checkResendDialog(t *testing.T, b *chromium.Browser, c *cluster, node string) {
	t.Helper()
	const button = "document.querySelector('dialog .primary')"
	before := len(c.given())
	b.Open(node + "/messages?state=settled&period=24h")
	b.Run("document.querySelector('#resend-all').click()")
	b.Await(button + ".textContent === 'Resend 2 messages' && !document.querySelector('img[onerror]')")
	b.Await(`/\d{4}-\d\d-\d\d \d\d:\d\d:\d\d \w/.test(document.querySelector("dialog small").textContent)`)
	b.Await("document.querySelector('dialog').innerText.includes('incomplete: node node-b is down')")
	b.Await("/can overwrite.*superseded by a newer version/s.test(document.querySelector('dialog').innerText)")
	b.Await("document.querySelector('dialog select').length > 1")
	b.Run(button + ".click(); " + button + ".click()")
	b.Await("document.querySelector('dialog').innerText.includes('Resent 2 messages')")
	want := []string{"preview settled", "resend ", "resend "}
	if got := c.given()[before:]; !slices.Equal(got, want) {
		t.Errorf("the dialog sent the commands %q, want %q", got, want)
	}
}

func TestBulkCommandsNeedTheRightToOperateAMatch(t *testing.T) {
	e := newEstate(0)
	e.messages = []api.Message{
		{ID: "m1", Location: "hr.in", State: api.MessageSettled},
		{ID: "m2", Location: "hr.in", State: api.MessageSuspended},
	}
	e.addPort("hr.payroll", "hr.main", "file")
	e.addPort("sales.crm", "sales.main", "file")
	pages, err := New(e, testlog.New(t), nil)
	if err != nil {
		t.Fatal(err)
	}
	for right, want := range map[string]bool{"hr:view": false, "hr:operate": true} {
		ctx := api.WithPrincipal(t.Context(), &api.Principal{Role: api.RoleLimited, Applications: []string{"sales:operate", right}})
		w := httptest.NewRecorder()
		pages["GET /messages"](w, httptest.NewRequestWithContext(ctx, http.MethodGet, "/messages?history=1", nil))
		for _, port := range []string{"sales.crm", "warehouse"} {
			if strings.Contains(w.Body.String(), port) {
				t.Errorf("with %s, port %s of another application is offered", right, port)
			}
		}
		for _, button := range []string{"Resend matches", "Select all on this page", "hr.payroll"} {
			if got := strings.Contains(w.Body.String(), button); got != want {
				t.Errorf("with %s, %q is offered: %t, want %t", right, button, got, want)
			}
		}
	}
}

func TestBulkCommandsOmitPortsOutsideTheUsersScope(t *testing.T) {
	e := newEstate(0)
	e.messages = []api.Message{{ID: "m1", Location: "invoices", State: api.MessageSettled}}
	page := browse(t, handlerOf(t, e, api.Options{}), "mail-team", "/messages?history=1").Body.String()
	if !strings.Contains(page, `data-ports="accounting"`) {
		t.Error("want accounting as the only port to resend to")
	}
}
