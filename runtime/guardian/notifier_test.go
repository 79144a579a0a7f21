package guardian

import (
	"context"
	"net"
	"path/filepath"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/runtime/transport"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// peer accepts notices like a node.
type peer struct {
	peerpb.UnimplementedPeerServer
	told chan *peerpb.DiedRequest
}

func (p *peer) Died(_ context.Context, r *peerpb.DiedRequest) (*peerpb.DiedReply, error) {
	p.told <- r
	return &peerpb.DiedReply{Expired: 1}, nil
}

// identity writes a self-signed certificate for 127.0.0.1 and its key.
func identity(t *testing.T) (cert, key string) {
	t.Helper()
	made, err := certificates.New(nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	cert, key = filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")
	if err := made.Write(cert, key); err != nil {
		t.Fatal(err)
	}
	return cert, key
}

func listenAsPeer(t *testing.T, cfg transport.Config) (*peer, string) {
	t.Helper()
	cfg.Address = "127.0.0.1:0"
	port, err := transport.Listen(cfg)
	if err != nil {
		t.Fatal(err)
	}
	p := &peer{told: make(chan *peerpb.DiedRequest, 16)}
	peerpb.RegisterPeerServer(port.Server(), p)
	port.Serve()
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		if err := port.Close(ctx); err != nil {
			t.Error(err)
		}
	})
	return p, port.Addr().String()
}

func TestNoticeReachesAPeersClusterPort(t *testing.T) {
	for _, name := range []string{"plain", "TLS"} {
		t.Run(name, func(t *testing.T) {
			var cfg transport.Config
			m := &Notifier{}
			if name == "TLS" {
				cert, key := identity(t)
				secured, err := transport.LoadTLS(cert, cert, key)
				if err != nil {
					t.Fatal(err)
				}
				cfg.TLS = secured
				m.SetTLS(secured)
			}
			p, address := listenAsPeer(t, cfg)
			gone, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			gone.Close() // the leader has died, too
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			notice := Notice{Node: "node-a", Proof: []byte("proof"), Reason: "killed"}
			e := m.Prepare([]string{gone.Addr().String(), address})
			begun := time.Now()
			if err := e.Deliver(ctx, notice); err != nil {
				t.Fatal(err)
			}
			t.Logf("notified in %v", time.Since(begun))
			if r := await.Receive(t, "the notice", p.told); r.Node != "node-a" || string(r.Proof) != "proof" || r.Reason != "killed" {
				t.Errorf("the peer received %v", r)
			}
		})
	}
}

// A caller without a certificate from the cluster's authority is rejected.
func TestNoticeNeedsTheNodesCertificate(t *testing.T) {
	cert, key := identity(t)
	secured, err := transport.LoadTLS(cert, cert, key)
	if err != nil {
		t.Fatal(err)
	}
	p, address := listenAsPeer(t, transport.Config{TLS: secured})
	otherCert, otherKey := identity(t)
	stranger, err := transport.LoadTLS(cert, otherCert, otherKey)
	if err != nil {
		t.Fatal(err)
	}
	m := &Notifier{}
	m.SetTLS(stranger)
	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	if err := m.Prepare([]string{address}).Deliver(ctx, Notice{Node: "node-a", Proof: []byte("proof")}); err == nil {
		t.Error("a stranger's notice was taken")
	}
	if len(p.told) > 0 {
		t.Error("a notice from an untrusted caller was accepted")
	}
}
