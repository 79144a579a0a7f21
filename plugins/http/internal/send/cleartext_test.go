package send

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestCredentialsDoNotLeaveTheMachineUnencrypted(t *testing.T) {
	for given, refused := range map[string]bool{
		`"url": "http://erp/{{fairlead.id}}", "auth": "basic", "user": "u", "password": "p"`:                     true,
		`"url": "HTTP://erp", "auth": "bearer", "token": "t"`:                                                    true,
		`"url": "http://127.0.0.1", "proxy": "http://proxy:3128", "auth": "basic", "user": "u", "password": "p"`: true,
		`"url": "http://erp", "headers": {"X-Api-Key": "k"}`:                                                     true,
		`"url": "http://erp?appid=${secret:k}"`:                                                                  true,
		`"url": "http://erp", "headers": {"X-Partner-Pin": "${secret:k}"}`:                                       true,
		`"url": "http://erp", "form": {"file": "f", "fields": {"password": "p"}}`:                                true,
		`"url": "http://erp?tokenize=true&secretary=anna"`:                                                       false,
		`"url": "http://erp/services/${secret:k}"`:                                                               true,
		`"url": "http://erp?api_key=k"`:                                                                          true,
		`"url": "http://erp", "tls": "none", "auth": "basic", "user": "u", "password": "p"`:                      false,
		`"url": "https://erp", "auth": "basic", "user": "u", "password": "p"`:                                    false,
		`"url": "http://LocalHost:80", "auth": "basic", "user": "u", "password": "p"`:                            false,
		`"url": "http://[::1]:80", "auth": "basic", "user": "u", "password": "p"`:                                false,
		`"url": "http://erp?key=1&page_token={{custom.page}}"`:                                                   false,
		`"url": "http://erp", "headers": {"X-Idempotency-Token": "1", "X-Signature": "s"}`:                       false,
	} {
		_, err := sdk.DecodeProperties[properties]([]byte(`{` + given + "}"))
		if (err != nil) != refused || refused && !strings.Contains(fmt.Sprint(err), "tls: none") {
			t.Errorf("%s: %v", given, err)
		}
	}
}
