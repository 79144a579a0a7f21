package raftfix

import (
	"bytes"
	"strings"
	"testing"
)

func TestHandshakeEncoding(t *testing.T) {
	want := handshake{cluster: "one", from: "node-a/0f", to: "node-b/a1"}
	data, err := want.encode()
	if err != nil {
		t.Fatal(err)
	}
	if got, err := readHandshake(bytes.NewReader(data)); err != nil || got != want {
		t.Errorf("got %+v, %v", got, err)
	}
	if _, err := (handshake{from: strings.Repeat("x", maxHandshake)}).encode(); err == nil {
		t.Error("a handshake that is too long")
	}
	for _, wrong := range []string{"", "\x00", "\xff\xff", "\x00\x05ab", "\x00\x01a", "\x00\x03\n\n\n"} {
		if got, err := readHandshake(strings.NewReader(wrong)); err == nil {
			t.Errorf("%q was read as %+v", wrong, got)
		}
	}
}
