package handler

import (
	"context"
	"io"
	"strconv"
	"strings"

	"github.com/hashicorp/go-plugin"
	"github.com/hashicorp/go-plugin/runner"

	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// pluginRunner runs the process for go-plugin. Unlike go-plugin's default runner, it executes
// the verified file, ties the process group's lifetime to the runtime, and passes on the data
// directory's lock.
type pluginRunner struct {
	proc   *process
	pair   *inheritedConn
	config *plugin.ClientConfig
}

var _ runner.Runner = (*pluginRunner)(nil)

func (r *pluginRunner) Start(context.Context) error {
	defer r.pair.closeChildEnd()
	return r.proc.start()
}

// Stdout yields only the handshake. The process logs its other output itself.
func (r *pluginRunner) Stdout() io.ReadCloser { return io.NopCloser(&handshakeReader{proc: r.proc}) }

// Stderr is empty: go-plugin's log parser panics on some JSON lines, so the process reads standard
// error itself.
func (r *pluginRunner) Stderr() io.ReadCloser { return io.NopCloser(strings.NewReader("")) }

func (r *pluginRunner) Wait(ctx context.Context) error {
	select {
	case <-r.proc.exited:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Kill does not wait. instance.close waits, with a timeout.
func (r *pluginRunner) Kill(context.Context) error {
	r.proc.kill()
	return nil
}

func (r *pluginRunner) Name() string { return r.proc.path }
func (r *pluginRunner) ID() string   { return strconv.Itoa(r.proc.pid()) }

// Diagnose adds nothing: instance.explain replaces go-plugin's error.
func (r *pluginRunner) Diagnose(context.Context) string { return "" }

// PluginToHost redirects go-plugin to the socket pair if the adapter serves there. go-plugin calls
// it between the handshake and the dial, and applies GRPCDialOptions after its own.
func (r *pluginRunner) PluginToHost(network, address string) (string, string, error) {
	if network != protocol.Inherited {
		return network, address, nil
	}
	options, err := r.pair.dialOptions()
	if err != nil {
		return "", "", err
	}
	r.config.GRPCDialOptions = append(r.config.GRPCDialOptions, options...)
	return "unix", protocol.Inherited, nil // a placeholder, which the dialer ignores
}

func (r *pluginRunner) HostToPlugin(network, address string) (string, string, error) {
	return network, address, nil
}

// handshakeReader waits for the process's handshake line, and ends after it.
type handshakeReader struct {
	proc *process
	line io.Reader
}

func (h *handshakeReader) Read(p []byte) (int, error) {
	if h.line == nil {
		<-h.proc.handshakeCh // closed when the process has ended, at the latest
		h.proc.lowerPriority()
		h.line = strings.NewReader(h.proc.handshake)
	}
	return h.line.Read(p)
}
