package sdk_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net"
	"testing"
	"testing/synctest"

	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func TestExampleListener(t *testing.T) {
	adaptertest.Listener(t, adaptertest.ListenerCase{Adapter: uploadAdapter, New: newUploadFixture})
}

// The listener is not running, so it would refuse any request that it had begun.
func TestExampleListenerBeginsNoRequestOnAnIdleConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, server := net.Pipe()
		defer client.Close()
		go new(uploads).serve(t.Context(), server)
		if answer, err := io.ReadAll(client); len(answer) > 0 || err != nil {
			t.Errorf("an idle connection got %q, %v", answer, err)
		}
	})
}

func newUploadFixture(t testing.TB) adaptertest.ListenerFixture {
	address := adaptertest.FreeAddress(t)
	return adaptertest.ListenerFixture{
		Properties: map[string]any{"listen": address},
		Send: func(ctx context.Context, content io.Reader, size int64) error {
			return upload(ctx, address, content, size)
		},
	}
}

func upload(ctx context.Context, address string, content io.Reader, size int64) error {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	fmt.Fprintln(conn, "acme", rand.Text(), size)
	if _, err := io.Copy(conn, content); err != nil {
		return err
	}
	if answer, err := io.ReadAll(conn); string(answer) != "accepted\n" {
		return fmt.Errorf("got %q, %v", answer, err)
	}
	return nil
}
