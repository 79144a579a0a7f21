package handler

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"math"
	"os/exec"
	"sync"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/go-plugin"
	"github.com/hashicorp/go-plugin/runner"
	"google.golang.org/grpc"

	"github.com/fairlead-io/fairlead/internal/contract/plugincert"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
	"github.com/fairlead-io/fairlead/sdk/wire"
)

// connect starts the process through go-plugin and connects to it.
func (i *instance) connect() error {
	cert, err := nodeCertificate()
	if err != nil {
		return fmt.Errorf("adapter %s: create certificate: %w", i.spec.name, err)
	}
	pair, err := newInheritedConn()
	if err != nil {
		return fmt.Errorf("adapter %s: create socket pair: %w", i.spec.name, err)
	}
	defer pair.closeUnused()

	conns := &connTracker{}
	config := i.clientConfig(cert, conns)
	config.RunnerFunc = func(_ hclog.Logger, cmd *exec.Cmd, _ string) (runner.Runner, error) {
		certPEM := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Certificate[0]})
		i.proc.env = i.environment(cmd.Env, string(certPEM))
		pair.passTo(i.proc)
		return &pluginRunner{proc: i.proc, pair: pair, config: config}, nil
	}
	client := plugin.NewClient(config)
	i.onClose(func() { client.Kill(); conns.close(); pair.close() })

	c, err := client.Client()
	if err != nil {
		return err
	}
	i.conn = c.(*plugin.GRPCClient).Conn // gRPC is the only allowed protocol
	raw, err := c.Dispense(wire.PluginName)
	if err != nil {
		return err
	}
	adapter, ok := raw.(adapterpb.AdapterClient)
	if !ok {
		return fmt.Errorf("dispensed %T, want an adapter client", raw)
	}
	i.adapter = adapter
	if raw, err = c.Dispense(wire.StepsPluginName); err != nil {
		return err
	}
	if i.steps, ok = raw.(adapterpb.StepsClient); !ok {
		return fmt.Errorf("dispensed %T, want a steps client", raw)
	}
	return nil
}

func (i *instance) clientConfig(cert tls.Certificate, conns *connTracker) *plugin.ClientConfig {
	return &plugin.ClientConfig{
		HandshakeConfig:  wire.Handshake,
		VersionedPlugins: wire.ClientPlugins(),
		AllowedProtocols: []plugin.Protocol{plugin.ProtocolGRPC},
		SkipHostEnv:      true,
		UnixSocketConfig: &plugin.UnixSocketConfig{TempDir: i.dir.path},
		// On Windows a plugin tries these ports in order; with 0 the system chooses one.
		MinPort: 0, MaxPort: math.MaxUint16,
		// The timeout in launch fires first and gives a better error.
		StartTimeout: i.spec.timeout + closeTimeout,
		// go-plugin replaces the empty pool with the certificate from the handshake. An adapter that
		// sends none is not trusted.
		TLSConfig: &tls.Config{
			Certificates: []tls.Certificate{cert}, RootCAs: x509.NewCertPool(),
			ServerName: plugincert.Name, MinVersion: tls.VersionTLS12,
		},
		Logger:              pluginLogger(i.spec.log),
		PluginLogBufferSize: 16, // unused: see pluginRunner.Stderr
		SyncStdout:          &lineWriter{log: i.spec.log, stream: "stdout"},
		SyncStderr:          &lineWriter{log: i.spec.log, stream: "stderr"},
		GRPCDialOptions: []grpc.DialOption{
			grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(protocol.MaxFrameBytes)),
			grpc.WithInitialWindowSize(protocol.WindowBytes),
			grpc.WithInitialConnWindowSize(protocol.WindowBytes),
			grpc.WithIdleTimeout(0), // an adapter may exit when its connection closes
			grpc.WithChainStreamInterceptor(conns.track),
		},
	}
}

// nodeCertificate is the runtime's certificate for all adapters. It replaces AutoMTLS, which
// generates a P-521 key for each process.
var nodeCertificate = sync.OnceValues(func() (tls.Certificate, error) {
	return plugincert.New(x509.ExtKeyUsageClientAuth)
})

// connTracker records the connections that go-plugin opens, because go-plugin leaks one if the
// plugin exits between its handshake and the runtime's connection.
type connTracker struct {
	mu    sync.Mutex
	conns []*grpc.ClientConn
}

func (n *connTracker) track(ctx context.Context, d *grpc.StreamDesc, cc *grpc.ClientConn, method string,
	next grpc.Streamer, opts ...grpc.CallOption) (grpc.ClientStream, error) {
	n.mu.Lock()
	if len(n.conns) == 0 || n.conns[len(n.conns)-1] != cc {
		n.conns = append(n.conns, cc)
	}
	n.mu.Unlock()
	return next(ctx, d, cc, method, opts...)
}

func (n *connTracker) close() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, c := range n.conns {
		c.Close()
	}
}
