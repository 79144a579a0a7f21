package main

import (
	"strings"
	"testing"
	"time"
)

func TestACKAlwaysHasAVersion(t *testing.T) {
	h := header{mshSeparator: "|", mshEncoding: `^~\&`, mshControlID: "7"}
	if got := string(h.newACK("AA", "", time.Now())); !strings.Contains(got, "|P|2.5\rMSA|AA|7") {
		t.Errorf("got %q", got)
	}
}
