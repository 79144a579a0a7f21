package main

import (
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestAlertsWrapWithoutBreakingCommands(t *testing.T) {
	p := &page{terminal: true, columns: 40}
	renderAlerts(p, []api.Attention{
		{
			Title: "port erp is down", Cause: "the server refused the connection; check it with `fairlead port show erp` first",
			Action: "list the messages", Order: "fairlead message list --port erp --state suspended",
		},
		{Title: "host intake is unowned", Order: "fairlead host show intake"},
	})
	want := `2 things need attention:

  port erp is down
    the server refused the connection;
    check it with
    ` + "`fairlead port show erp`" + ` first
    List the messages:
      fairlead message list --port erp --state suspended

  host intake is unowned
      fairlead host show intake
`
	if p.String() != want {
		t.Errorf("got\n%s\nwant\n%s", p, want)
	}
}
