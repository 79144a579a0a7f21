package poll

import (
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestCredentialInABodyNeedsTLS(t *testing.T) {
	for body, refused := range map[string]bool{
		`{"login": {"password": "p"}}`:           true,
		`{"params": ["db", 2, "${secret:k}"]}`:   true,
		`{"secretary": "anna", "pageToken": ""}`: false,
	} {
		_, err := sdk.DecodeProperties[properties]([]byte(`{"url": "http://erp/orders", "body": ` + body + "}"))
		if (err != nil) != refused {
			t.Errorf("%s: %v", body, err)
		}
	}
}
