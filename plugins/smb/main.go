// Command fairlead-adapter-smb receives files from Windows shares and sends files to them over
// SMB 2 and 3 ([MS-SMB2]), without mounting anything on the node.
//
// Package sdk/files selects, claims, writes and probes the files. This adapter adds connections,
// Kerberos, DFS referrals and the mapping of SMB status codes.
package main

import (
	"context"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/product"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// version is a variable so that a build can override it with -X main.version.
var version = product.Version

// operations is the number of operations that share a connection. SMB matches replies to
// requests by ID.
const operations = 8

// kerberosAge is the maximum age of a connection that logged in with Kerberos. Servers end a session
// when its ticket expires, by default after ten hours.
const kerberosAge = time.Hour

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

func openSource(ctx context.Context, p receiveProperties, env sdk.Env) (sdk.PolledSource, error) {
	server, err := p.server(ctx, p.Directory, func(s *share) files.FileSystem { return sourceShare{s} }, env)
	if err != nil {
		return nil, err
	}
	return files.NewSource(files.Location{
		Protocol: "smb", Directory: p.Directory, Selection: p.Selection, Taking: p.PickupOptions,
		IgnoresCase: true, WindowsNames: true, SizeIs: sdk.Exact, ChangeTime: changeTime, Checkpoint: true,
	}, server, env)
}

func openSink(ctx context.Context, p sendProperties, env sdk.Env) (sdk.Sink, error) {
	server, err := p.server(ctx, files.Fixed(p.Directory), func(s *share) files.FileSystem { return s }, env)
	if err != nil {
		return nil, err
	}
	return files.NewSink(files.Port{
		Directory: p.Directory, Name: p.Name, Placement: p.Placement, TemporaryDirectory: p.TemporaryDirectory,
		Server: p.Address + " " + p.Share, Address: "smb://" + p.Address + "/" + p.Share, SizeIs: sdk.Exact,
		SyncsAfterRename: true,
	}, checkedNames{server}, env), nil
}

// server returns a pool of connections, which use each share through view.
func (c connection) server(ctx context.Context, directory string, view func(*share) files.FileSystem, env sdk.Env) (*files.Connections, error) {
	e, err := newEndpoint(ctx, c, env.Log)
	if err != nil {
		return nil, err
	}
	limits := files.Limits{Connections: c.Connections, Shared: operations, Timeout: c.Timeout.D()}
	if e.kerberos != nil {
		limits.Age = kerberosAge
	}
	return files.NewConnections(func(ctx context.Context) (files.FileSystem, error) {
		n, err := e.connect(ctx, directory, view)
		if err != nil {
			return nil, err
		}
		return n, nil
	}, limits), nil
}

func main() { sdk.Serve(adapter()) }
