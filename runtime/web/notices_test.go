package web

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/internal/testkit/chromium"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// duplicating is a cluster whose second message may have reached the port erp twice.
type duplicating struct{ *cluster }

func newDuplicating() duplicating {
	c := newCluster(3)
	c.messages[1].State = api.MessageSettled
	c.messages[1].Notices = []api.Notice{{Kind: api.NoticePossibleDuplicate, Port: "erp", Text: "the port cannot be asked"}}
	return duplicating{c}
}

func (duplicating) Status(context.Context) (*api.Status, error) {
	s := &api.Status{
		Cluster:   api.ClusterStatus{Quorum: true},
		SendPorts: []api.PortStatus{{Name: "erp", State: "ready", PossibleDuplicates: &api.RecentNotices{Messages: 1}}},
	}
	s.Attention = alerts.With(s, alerts.Facts{})
	return s, nil
}

func TestPossibleDuplicatesInBrowser(t *testing.T) {
	b := chromium.Start(t)
	c := newDuplicating()
	node := serveBackend(t, c)
	b.Open(node + "/")
	b.Open(b.Run("document.querySelector('.attention a').href").(string))
	if text := b.Run("document.body.innerText").(string); !strings.Contains(text, "1 to 1 of 1") || !strings.Contains(text, "duplicate at erp") {
		t.Errorf("the alert links to a page that says %q", text)
	}
	b.Open(b.Run("document.querySelector('tbody a').href").(string))
	if text := b.Run("document.body.innerText").(string); !strings.Contains(text, "the port cannot be asked") {
		t.Errorf("the message's page says %q", text)
	}
	b.Open(node + "/")
	b.Run("document.querySelector('.attention button').click()")
	b.Await("notice.textContent.startsWith('Done')")
	if got := c.given(); !slices.Equal(got, []string{"port erp acknowledge"}) {
		t.Errorf("the button sent %q", got)
	}
}

func TestDrainAlertHasUncordonButton(t *testing.T) {
	raised := alerts.With(&api.Status{Cluster: api.ClusterStatus{Quorum: true}, Nodes: []api.NodeStatus{{Name: "a", State: "draining"}}}, alerts.Facts{})
	raised[0].Order = "a reworded command"
	if path, verb := requestOf(raised[0]); path != "/v1/nodes/a/resume" || verb != "uncordon" {
		t.Errorf("%q becomes the button %q for %q", raised[0].Order, verb, path)
	}
}

func TestStoppedLocationShowsItsNote(t *testing.T) {
	e := newEstate(0)
	l := &e.status.ReceiveLocations[0]
	l.State = "stopped"
	l.Note = "the server has no IDs"
	h := handlerOf(t, e, api.Options{})
	for _, page := range []string{"/locations", pathOf("location", l.Name)} {
		if !strings.Contains(browse(t, h, "anna", page).Body.String(), l.Note) {
			t.Errorf("%s does not show the note", page)
		}
	}
}
