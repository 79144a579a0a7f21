package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func TestListenerConformance(t *testing.T) {
	encode := func(random []byte) []byte {
		return fmt.Appendf(nil, "MSH|^~\\&|A|B|C|D|20270101||ADT^A01|1|P|2.5\rNTE|%x\r", random)
	}
	adaptertest.Listener(t, adaptertest.ListenerCase{Adapter: adapter(), Encode: encode, Sizes: []int{0, 300 << 10}, New: newListenerFixture})
}

func newListenerFixture(t testing.TB) adaptertest.ListenerFixture {
	port, release, err := freeport.Take(1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	address := fmt.Sprintf("127.0.0.1:%d", port)
	send := func(ctx context.Context, content io.Reader, _ int64) error {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err != nil {
			return err
		}
		defer conn.Close()
		defer context.AfterFunc(ctx, func() { conn.Close() })()
		if _, err := io.Copy(conn, io.MultiReader(strings.NewReader("\x0b"), content, strings.NewReader("\x1c\r"))); err != nil {
			return err
		}
		if reply, err := bufio.NewReader(conn).ReadString(0x1c); !strings.Contains(reply, "MSA|AA") {
			return fmt.Errorf("got %q, %v", reply, err)
		}
		return nil
	}
	return adaptertest.ListenerFixture{Properties: map[string]any{"listen": address, "auth": "none"}, Send: send}
}
