// Command fairlead-adapter-smb receives files from Windows shares and sends files to them over
// SMB 2 and 3 ([MS-SMB2]), without mounting anything on the node.
//
// Package sdk/files selects, claims, writes and probes the files. This adapter adds connections
// and the mapping of SMB status codes.
package main

import (
	"context"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// version is set at build time.
var version = "0.1.0"

// operations is the number of operations that share a connection. SMB matches replies to
// requests by ID.
const operations = 8

func adapter() sdk.Adapter {
	return sdk.Adapter{
		Name:    "smb",
		Context: sdk.FileContext("smb"),
		Version: version,
		Summary: "Receives files from Windows shares (SMB) and sends files to them, without a mount.",
		// Share modes prevent only simultaneous access, so two readers could still pick up the
		// same file in turn.
		Receive: sdk.Polled(openSource, sdk.Exclusive(), sdk.SuspendedAt(files.SuspendedAt)),
		Send:    sdk.Sends(openSink, sdk.Probes(), sdk.OnePart()),
	}
}

func openSource(_ context.Context, p receiveProperties, env sdk.Env) (sdk.PolledSource, error) {
	server, err := p.server(func(s *share) files.FileSystem { return sourceShare{s} })
	if err != nil {
		return nil, err
	}
	return files.NewSource(files.Location{
		Protocol: "smb", Directory: p.Directory, Selection: p.Selection, Taking: p.Taking,
		IgnoresCase: true, SizeIs: sdk.Exact,
	}, server, env)
}

func openSink(_ context.Context, p sendProperties, env sdk.Env) (sdk.Sink, error) {
	server, err := p.server(func(s *share) files.FileSystem { return s })
	if err != nil {
		return nil, err
	}
	return files.NewSink(files.Port{
		Directory: p.Directory, Name: p.Name, Placement: p.Placement, TemporaryDirectory: p.TemporaryDirectory,
		Server: p.Address + " " + p.Share, SizeIs: sdk.Exact,
	}, server, env), nil
}

// server returns a pool of connections, each of which is used through wrap.
func (c connection) server(wrap func(*share) files.FileSystem) (files.FileSystem, error) {
	dialer, err := c.Proxy.Dialer(c.Timeout.D())
	if err != nil {
		return nil, err
	}
	connect := func(ctx context.Context) (files.FileSystem, error) {
		s, err := c.connect(ctx, dialer)
		if err != nil {
			return nil, err
		}
		return wrap(s), nil
	}
	return files.NewConnections(connect, files.Limits{Connections: c.Connections, Shared: operations, Timeout: c.Timeout.D()}), nil
}

func main() { sdk.Serve(adapter()) }
