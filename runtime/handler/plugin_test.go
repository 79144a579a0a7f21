package handler

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/plugincert"
	"github.com/fairlead-io/fairlead/sdk"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// serveInherited is an adapter written from docs/protocol.md that uses the inherited connection.
// It has none of go-plugin's services, and exits when the connection ends.
func serveInherited() {
	fd, err := strconv.Atoi(os.Getenv(protocol.ConnectionEnv))
	if err != nil {
		panic(err)
	}
	conn, err := net.FileConn(os.NewFile(uintptr(fd), "runtime"))
	if err != nil {
		panic(err)
	}
	conns := make(chan net.Conn, 1)
	conns <- exitOnClose{conn}
	s := protocol.NewServer(nil)
	adapterpb.RegisterAdapterServer(s, protocol.FramedServer{AdapterServer: &testAdapter{role: "inherited"}})
	fmt.Printf("1|%d|inherited|%d|grpc|\n", protocol.Choose(os.Getenv(protocol.VersionsEnv)), fd)
	_ = s.Serve(chanListener(conns))
}

type exitOnClose struct{ net.Conn }

func (exitOnClose) Close() error { os.Exit(0); return nil }

type chanListener chan net.Conn

func (l chanListener) Accept() (net.Conn, error) { return <-l, nil }
func (chanListener) Close() error                { return nil }
func (chanListener) Addr() net.Addr              { return &net.UnixAddr{} }

// quitter prints a line and exits while it opens its sink.
var quitter = sdk.Adapter{
	Name: "quitter", Version: "1.2.3", Summary: "Exits when it is configured.",
	Send: sdk.Sends(func(context.Context, struct{}, sdk.Env) (sdk.Sink, error) {
		fmt.Fprintln(os.Stderr, "license file is missing")
		os.Exit(9)
		return nil, nil
	}),
}

func TestEveryKindOfHandshakeRunsAndExitsCleanly(t *testing.T) {
	for role, network := range map[string]string{"echo": "unix", "unannounced": "unix", "good": "unix", "inherited": "inherited"} {
		t.Run(role, func(t *testing.T) {
			s, heard, _ := spec(t, role)
			s.Endpoints = []*adapterpb.Endpoint{{Name: "erp", Properties: []byte(`{}`), MaxInFlight: 1}}
			h := start(t, s)
			if got := strings.Split(h.inst.proc.handshake, "|")[2]; got != network {
				t.Errorf("network is %q, want %q", got, network)
			}
			if err := h.Send(t.Context(), sendMessage(1)); err != nil {
				t.Fatal(err)
			}
			for await(t, heard.ch, "the answer").GetSent() == nil {
			}
			if err := h.Stop(t.Context()); err != nil {
				t.Error(err)
			}
			if exit := h.inst.proc.exitError(false); exit.Code != 0 {
				t.Errorf("got %v, want exit status 0", exit)
			}
		})
	}
}

func TestSDKAdapterUsesACheapKeyAndAdmitsOnlyTheRuntime(t *testing.T) {
	s, _, _ := spec(t, "echo")
	fields := strings.Split(start(t, s).inst.proc.handshake, "|")
	der, err := base64.RawStdEncoding.DecodeString(fields[5])
	if err != nil {
		t.Fatal(err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	if key, ok := cert.PublicKey.(*ecdsa.PublicKey); !ok || key.Curve != elliptic.P256() {
		t.Errorf("the adapter's key is not P-256: %v", cert.SignatureAlgorithm)
	}
	roots := x509.NewCertPool()
	roots.AddCert(cert)
	// greet reads the first byte of the server's HTTP/2 settings.
	greet := func(certs ...tls.Certificate) error {
		conn, err := tls.Dial(fields[2], fields[3], &tls.Config{
			Certificates: certs, RootCAs: roots, ServerName: plugincert.Name, NextProtos: []string{"h2"},
		})
		if err != nil {
			return err
		}
		defer conn.Close()
		_, err = io.ReadFull(conn, make([]byte, 1))
		return err
	}
	own, err := nodeCertificate()
	if err != nil {
		t.Fatal(err)
	}
	other, err := plugincert.New(x509.ExtKeyUsageClientAuth)
	if err != nil {
		t.Fatal(err)
	}
	if err := greet(own); err != nil {
		t.Errorf("the runtime's certificate was refused: %v", err)
	}
	if greet(other) == nil {
		t.Error("another certificate was accepted")
	}
	if greet() == nil {
		t.Error("a client without a certificate was accepted")
	}
}

func TestAdapterWithoutTLSIsRejected(t *testing.T) {
	t.Parallel()
	s, _, _ := spec(t, "uncertified")
	wantText(t, mustFail(t, s).Error(), "adapter uncertified", "handshake failed")
}

func TestLastOutputOfAnSDKAdapterIsReported(t *testing.T) {
	s, _, _ := spec(t, "quitter")
	s.Endpoints = []*adapterpb.Endpoint{{Name: "erp", Properties: []byte(`{}`), MaxInFlight: 1}}
	var exit *ExitError
	if err := mustFail(t, s); !errors.As(err, &exit) {
		t.Fatalf("got %v, want an ExitError", err)
	}
	wantText(t, exit.Error(), "exit status 9", "license file is missing")
}
