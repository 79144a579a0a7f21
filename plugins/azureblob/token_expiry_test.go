package main

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	ot "github.com/fairlead-io/fairlead/plugins/internal/objects/objecttest"
)

func TestManagedIdentityTokenIsReplacedBeforeItExpires(t *testing.T) {
	var logins atomic.Int32
	entra := "http://" + ot.Mock(t, func(w http.ResponseWriter, _ *http.Request) {
		n, lifetime := logins.Add(1), time.Hour
		if n == 1 {
			lifetime = time.Minute // as if most of the hour had passed
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"access_token": "token%d", "token_type": "Bearer", "expires_in": %d}`, n, int(lifetime.Seconds()))
	})
	// With these variables, the SDK uses App Service's protocol at the mock, and no metadata service.
	for name, value := range map[string]string{"IDENTITY_ENDPOINT": entra, "IDENTITY_HEADER": "dummy", "IDENTITY_SERVER_THUMBPRINT": "", "AZURE_FEDERATED_TOKEN_FILE": ""} {
		t.Setenv(name, value)
	}
	// The SDK's cache is global, so each run needs its own identity.
	p, err := ot.Decode[sendProperties](properties{"url": "https://127.0.0.1:1", "container": "edi", "platform_identity": true, "identity_id": uuid.NewString()})
	ot.Check(t, err)
	login, err := p.platformLogin()
	ot.Check(t, err)
	for _, want := range []string{"token1", "token2", "token2"} {
		got, err := login.token(t.Context())
		ot.Check(t, err)
		ot.Equal(t, got, want)
	}
}
