package sdk

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/go-plugin"
	"google.golang.org/grpc"

	"github.com/fairlead-io/fairlead/internal/contract/plugincert"
	"github.com/fairlead-io/fairlead/internal/contract/profiling"
	"github.com/fairlead-io/fairlead/internal/lib/logs"
	"github.com/fairlead-io/fairlead/sdk/wire"
)

// servePlugin serves srv through go-plugin until the runtime shuts the plugin down, and reports
// whether the server was started. It exits the process when the session has ended.
func servePlugin(srv *server, log *slog.Logger) (started bool) {
	var grpcServer atomic.Pointer[grpc.Server]
	go func() {
		<-srv.doneCh
		stopGracefully(grpcServer.Load())
		os.Exit(0)
	}()
	plugin.Serve(&plugin.ServeConfig{
		HandshakeConfig:  wire.Handshake,
		VersionedPlugins: wire.ServerPlugins(srv),
		TLSProvider:      announceCertificate,
		GRPCServer: func(opts []grpc.ServerOption) *grpc.Server {
			s := wire.NewServer(append(opts, restoreStandardStreams(), srv.streamWorkers()))
			profiling.Register(s)
			grpcServer.Store(s)
			return s
		},
		Logger: logs.ForHashicorp(log.With("component", "go-plugin"), "go-plugin", func(level hclog.Level, _ string) slog.Level {
			if level >= hclog.Error {
				return slog.LevelError
			}
			return slog.LevelDebug
		}),
	})
	return grpcServer.Load() != nil
}

// announceCertificate configures mutual TLS with a key that is fast to generate, and prints the
// certificate for the runtime. If the runtime does not expect that line, it returns nil and
// go-plugin generates the key.
func announceCertificate() (*tls.Config, error) {
	if os.Getenv(plugincert.AnnounceEnv) == "" {
		return nil, nil
	}
	clients := x509.NewCertPool()
	if !clients.AppendCertsFromPEM([]byte(os.Getenv(plugincert.ClientEnv))) {
		return nil, fmt.Errorf("%s does not contain a certificate", plugincert.ClientEnv)
	}
	own, err := plugincert.New(x509.ExtKeyUsageServerAuth)
	if err != nil {
		return nil, fmt.Errorf("create certificate: %w", err)
	}
	fmt.Println(plugincert.AnnouncePrefix + base64.RawStdEncoding.EncodeToString(own.Certificate[0]))
	return &tls.Config{
		Certificates: []tls.Certificate{own}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: clients,
		MinVersion: tls.VersionTLS13, SessionTicketsDisabled: true,
	}, nil
}

// restoreStandardStreams restores os.Stdout and os.Stderr at the first call, which is Describe.
// plugin.Serve redirects both into a gRPC stream, which loses what an adapter prints just before
// it exits.
func restoreStandardStreams() grpc.ServerOption {
	stdout := os.Stdout
	stderr := os.Stderr
	restore := sync.OnceFunc(func() {
		os.Stdout = stdout
		os.Stderr = stderr
	})
	return grpc.ChainUnaryInterceptor(func(ctx context.Context, req any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
		restore()
		return next(ctx, req)
	})
}

// stopGracefully stops the server after its last messages are sent. It needs a timeout because
// go-plugin's own streams stay open until the runtime closes them.
func stopGracefully(s *grpc.Server) {
	if s == nil {
		return
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.GracefulStop()
	}()
	t := time.NewTimer(gracefulStopTimeout)
	defer t.Stop()
	select {
	case <-done:
	case <-t.C:
	}
}
