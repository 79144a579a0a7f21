package ledger

import (
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
)

func TestOwnClosedConnectionIsNoWarning(t *testing.T) {
	for err, want := range map[error]bool{
		&net.OpError{Op: "read", Err: net.ErrClosed}: false,
		raft.ErrTransportShutdown:                    false,
		io.ErrUnexpectedEOF:                          true,
	} {
		var out strings.Builder
		newHCLog(slog.New(slog.NewTextHandler(&out, nil))).Error("failed to decode incoming command", "error", err)
		if got := strings.Contains(out.String(), "level=WARN"); got != want {
			t.Errorf("%v: got %q, want a warning: %v", err, out.String(), want)
		}
	}
}
