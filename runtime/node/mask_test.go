package node

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

func TestEveryErrorOfACauseIsMasked(t *testing.T) {
	const secret = "folder-7f3a9c41"
	mask.Secret("${secret:folder}", secret)
	list := apitypes.CausesOf(&api.MessageList{Messages: []api.Message{
		{Cause: "send-failed:out", Reason: "cannot open " + secret},
		{Cause: "send-failed:out", Reason: "cannot write to " + secret},
	}})
	maskCause(&list.Causes[0])
	shown, err := json.Marshal(list)
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(shown), secret) || !strings.Contains(string(shown), "cannot open") {
		t.Errorf("want each error without the secret, got %s", shown)
	}
}
