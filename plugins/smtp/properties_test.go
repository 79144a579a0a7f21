package main

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestAllInvalidPropertiesAreReported(t *testing.T) {
	_, err := sdk.DecodeProperties[sendProperties]([]byte(`{
		"address": "mail.example", "from": "a@x.example, b@x.example", "to": "nobody", "password": "p", "send_as": "text", "text": "x"}`))
	if err == nil {
		t.Fatal("no error")
	}
	for _, want := range []string{"from: has 2 addresses", "to: ", "user: is required", "text: has no effect"} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%v lacks %q", err, want)
		}
	}
}
