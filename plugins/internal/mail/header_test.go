package mail

import (
	"testing"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/parts"
)

func TestTraceContextBecomesProperties(t *testing.T) {
	const parent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
	for value, want := range map[string]string{parent: parent + "a=1,b=2", "00-1": ""} {
		got := properties(parts.ParseHeader([]byte("traceparent:\r\n "+value+"\r\nTraceState: a=1,\r\n b=2\r\n\r\n")), "", "1")
		if got["trace.traceparent"]+got["trace.tracestate"] != want {
			t.Errorf("%s: got %q", value, got)
		}
	}
}
