package web

import (
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestOnlyWorkingCommandsAreOfferedWithoutAQuorum(t *testing.T) {
	e := newEstate(0)
	e.status.Cluster.Quorum = false
	h := handlerOf(t, e, api.Options{})
	var offered []string
	for _, page := range estatePages {
		for _, post := range postIn.FindAllStringSubmatch(browse(t, h, "anna", page).Body.String(), -1) {
			offered = append(offered, post[1])
		}
	}
	if want := []string{apiPath("testNotification")}; !slices.Equal(offered, want) {
		t.Errorf("an admin is offered %q, want %q", offered, want)
	}
	if !strings.Contains(browse(t, h, "anna", "/queues/orders").Body.String(), "Nordwind") {
		t.Error("the queue's messages are hidden")
	}
}
