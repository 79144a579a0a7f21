package main

import (
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestMessageIDHeaderHasDeliveryID(t *testing.T) {
	p, err := sdk.DecodeProperties[sendProperties]([]byte(`{"address":"localhost","from":"a@example.com","to":"b@example.com"}`))
	if err != nil {
		t.Fatal(err)
	}
	l, err := compose(p, message(nil, sdk.InlinePart("", "text/plain", []byte("text"))).WithDeliveryID("own"))
	if err != nil {
		t.Fatal(err)
	}
	if got := l.header.Get("Message-Id"); got != "<own@example.com>" {
		t.Errorf("got Message-Id %s, want the delivery ID", got)
	}
}
