package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestCredentialsDoNotLeaveTheMachineUnencrypted(t *testing.T) {
	for given, refused := range map[string]bool{
		`"url": "http://minio"`:                                            false,
		`"url": "http://minio", "role_arn": "r"`:                           true,
		`"url": "https://minio", "role_arn": "r", "sts_url": "http://sts"`: true,
		`"url": "http://minio", "role_arn": "r", "tls": "none"`:            false,
	} {
		_, err := sdk.DecodeProperties[sendProperties]([]byte(`{"bucket": "b", "access_key_id": "a", "secret_access_key": "s", ` + given + "}"))
		if (err != nil) != refused || refused && !strings.Contains(fmt.Sprint(err), "tls: none") {
			t.Errorf("%s: %v", given, err)
		}
	}
}
