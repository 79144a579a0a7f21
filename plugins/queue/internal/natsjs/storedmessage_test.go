package natsjs

import (
	"testing"
	"time"
)

func TestKeysRoundTrip(t *testing.T) {
	for _, want := range []storedMessage{
		{stream: "ORDERS", seq: 7, stored: time.Unix(0, 1234567890123456789)},
		{stream: "a:b:3", seq: 1 << 63, stored: time.Unix(0, 1)},
	} {
		got, err := parseKey(want.key())
		if err != nil || got.stream != want.stream || got.seq != want.seq || !got.stored.Equal(want.stored) {
			t.Errorf("key %s gives %+v, %v", want.key(), got, err)
		}
	}
}
