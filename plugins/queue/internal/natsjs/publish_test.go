package natsjs

import (
	"testing"
)

func TestIsPlainAck(t *testing.T) {
	for answer, want := range map[string]bool{
		`{"stream":"ORDERS","seq":7}`:                      true,
		`{"stream":"ORDERS", "seq":7,"duplicate": true}`:   false, // falls back to JSON decoding
		`{"stream":"ORDERS","seq":7,"duplicate": true}`:    true,
		`{"stream":"ORDERS","domain":"d","seq":7}`:         true,
		`{"stream":"","seq":7}`:                            false,
		`{"error":{"code":503},"stream":"ORDERS","seq":0}`: false,
		`{"stream":"ORDERS","seq":0,"error":{"code":503}}`: false,
		`{"stream":"ORDERS","seq":7`:                       false,
		`{"type":"x","stream":"ORDERS","seq":7}`:           false,
		``:                                                 false,
		`+OK`:                                              false,
	} {
		if got := isPlainAck([]byte(answer)); got != want {
			t.Errorf("%s: %v, want %v", answer, got, want)
		}
	}
}
