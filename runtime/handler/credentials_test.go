package handler

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/runtime/config"
)

func TestAdapterOutputHasNoCredentials(t *testing.T) {
	credential.Declare(credential.Names{"pin"})
	defer credential.Declare(nil)
	config.MaskLiterals("erp", []byte(`{"properties":{"login":{"writeOnly":true}}}`), map[string]any{
		"login": "hush-of-the-login", "headers": map[string]any{"Pin": "Key hush-of-the-header"},
		"url": "https://h/?sig=hush-of-the-query", "token_file": "visible-setting",
	})
	for _, line := range []string{
		`{"msg":"visible-setting","api_key":"hush","pin":4711471147,"request":{"password":"hush"}}`,
		`{"msg":"GET /?pin=hush visible-setting","url":"amqp://u:hush@h"}`,
		`visible-setting Authorization: Basic hush`,
		`visible-setting hush-of-the-login hush-of-the-header hush-of-the-query`,
	} {
		var out strings.Builder
		logLine(mask.Logger(slog.New(slog.NewTextHandler(&out, nil))), []byte(line), false, "stderr")
		if got := out.String(); strings.Contains(got, "hush") || strings.Contains(got, "4711471147") || !strings.Contains(got, "visible-setting") {
			t.Errorf("logged %s", got)
		}
	}
}
