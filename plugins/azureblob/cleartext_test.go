package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestCredentialsDoNotLeaveTheMachineUnencrypted(t *testing.T) {
	for given, refused := range map[string]bool{
		`"account_key": "a2V5"`:               false,
		`"sas_token": "sig=s"`:                true,
		`"sas_token": "sig=s", "tls": "none"`: false,
	} {
		_, err := sdk.DecodeProperties[sendProperties]([]byte(`{"container": "c", "url": "http://blobs/a", ` + given + "}"))
		if (err != nil) != refused || refused && !strings.Contains(fmt.Sprint(err), "tls: none") {
			t.Errorf("%s: %v", given, err)
		}
	}
}
