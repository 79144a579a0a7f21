// Command fairlead-adapter-ftp receives files from FTP servers and sends files to them, in plain
// text or over TLS (RFC 959, 2428, 3659, 4217).
//
// Package sdk/files selects, claims, writes and probes the files. This adapter normalizes
// nonstandard replies before the client library reads them, pipelines commands, obtains exact
// times and sizes where LIST lacks them, and applies a timeout to every wait.
package main

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/product"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// version is a variable so that a build can override it with -X main.version.
var version = product.Version

func adapter() sdk.Adapter {
	return sdk.Adapter{
		Name:    "ftp",
		Context: sdk.FileContext("ftp"),
		Version: version,
		Summary: "Receives files from FTP and FTPS servers and sends files to them.",
		// FTP has no locks, so two readers of a directory would both pick up every file.
		Receive: sdk.Polled(openSource, sdk.Exclusive(), sdk.SuspendedAt(files.SuspendedAt)),
		Send:    sdk.Sends(openSink, sdk.Probes(), sdk.OnePart()),
	}
}

func openSource(ctx context.Context, p receiveProperties, env sdk.Env) (sdk.PolledSource, error) {
	server, err := p.server(ctx, env)
	if err != nil {
		return nil, err
	}
	return files.NewSource(p.location(), server, env)
}

func (p receiveProperties) server(ctx context.Context, env sdk.Env) (*server, error) {
	s, err := newServer(ctx, p.connection, env.Log, p.Directory)
	if err != nil {
		return nil, err
	}
	s.directory, s.filesStay, s.times.stableFor = p.Directory, p.AfterDelivery == files.AfterKeep, p.location().Wait(env)
	return s, nil
}

func (p receiveProperties) location() files.Location {
	return files.Location{
		Protocol: "ftp", Directory: p.Directory, Selection: p.Selection, Taking: p.PickupOptions,
		SizeIs: p.sizeKind(), Far: true, TimePrecision: time.Second, // the resolution of FTP timestamps
		Keys: files.Keys{Path: files.Quoted, Version: versionText}, Checkpoint: true,
	}
}

// versionText identifies one version of a file. The format must never change, because the ledger
// identifies delivered files by it.
func versionText(path string, size int64, modified time.Time) string {
	text := ""
	if !modified.IsZero() {
		text = modified.UTC().Format(time.RFC3339Nano)
	}
	return fmt.Sprintf("%s|%d|%s", path, size, text)
}

func openSink(ctx context.Context, p sendProperties, env sdk.Env) (sdk.Sink, error) {
	server, err := p.server(ctx, env)
	if err != nil {
		return nil, err
	}
	return files.NewSink(p.port(server), server, env), nil
}

func (p sendProperties) server(ctx context.Context, env sdk.Env) (*server, error) {
	return newServer(ctx, p.connection, env.Log, p.Directory.String(), cmp.Or(p.TemporaryDirectory, p.Directory.String()))
}

func (p sendProperties) port(server *server) files.Port {
	sizes := sdk.Exact
	if p.ascii() {
		sizes = sdk.Estimated
	}
	return files.Port{
		Directory: p.Directory, Name: p.Name, Placement: p.Placement, TemporaryDirectory: p.TemporaryDirectory,
		Server: server.end.addr, Address: "ftp://" + server.end.addr, Resume: p.Resume, Verify: p.Verify, SizeIs: sizes,
		TimePrecision: time.Second, OneTemporary: true, SharesConnections: p.ConnectionLimit > 0, DirectUpload: p.DirectUpload,
	}
}

func main() { sdk.Serve(adapter()) }
