package listener

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestCredentialsDoNotLeaveTheMachineUnencrypted(t *testing.T) {
	for given, refused := range map[string]bool{
		`"listen": ":80", "auth": "bearer", "callers": [{"name": "a", "token": "t"}]`:                true,
		`"listen": "10.0.0.1:80", "auth": "bearer", "callers": [{"name": "a", "token": "t"}]`:        true,
		`"listen": ":80", "tls": "none", "auth": "bearer", "callers": [{"name": "a", "token": "t"}]`: false,
		`"listen": "127.0.0.1:80", "auth": "bearer", "callers": [{"name": "a", "token": "t"}]`:       false,
		`"listen": ":80", "auth": "none"`:                                            false,
		`"listen": ":80", "auth": "hmac", "callers": [{"name": "a", "secret": "s"}]`: false,
	} {
		_, err := sdk.DecodeProperties[Properties]([]byte(`{` + given + "}"))
		if (err != nil) != refused || refused && !strings.Contains(fmt.Sprint(err), "tls: none") {
			t.Errorf("%s: %v", given, err)
		}
	}
}
