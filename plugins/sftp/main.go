// Command fairlead-adapter-sftp receives files from SFTP servers and sends files to them. It
// speaks version 3 of the SSH File Transfer Protocol (draft-ietf-secsh-filexfer-02), as OpenSSH
// and most other servers do, over SSH (RFC 4251 to 4254).
//
// Package sdk/files selects, claims, writes and probes the files. This adapter adds host key
// verification, a timeout on every wait, and request pipelining.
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

const (
	// operations is the usual number of operations that share a connection. It is enough to keep
	// a server busy at a few milliseconds of latency, and limits the work lost when a connection
	// breaks.
	operations = 16
	// sendChannels is the number of SFTP channels on a send port's connection. OpenSSH runs a
	// process for each channel, which handles one request at a time: while one process waits for
	// the disk, the others continue. OpenSSH permits 10 (MaxSessions).
	sendChannels = 4
)

func adapter() sdk.Adapter {
	return sdk.Adapter{
		Name:    "sftp",
		Context: sdk.FileContext("sftp"),
		Version: version,
		Summary: "Receives files from SFTP servers (SSH) and sends files to them.",
		// SFTP servers have no common locking, so two readers of a directory would both pick up
		// every file.
		Receive: sdk.Polled(openSource, sdk.Exclusive(), sdk.SuspendedAt(files.SuspendedAt)),
		Send:    sdk.Sends(openSink, sdk.Probes(), sdk.OnePart()),
	}
}

func openSource(ctx context.Context, p receiveProperties, env sdk.Env) (sdk.PolledSource, error) {
	server, err := p.server(ctx, operations, 1, env)
	if err != nil {
		return nil, err
	}
	return files.NewSource(files.Location{
		Protocol: "sftp", Directory: p.Directory, Selection: p.Selection, Taking: p.PickupOptions, IgnoreSizes: p.IgnoreSizes,
		GivesOnce: true, // some mailbox servers allow only one download per file
		Keys:      files.Keys{Path: files.Quoted}, Checkpoint: true,
	}, server, env)
}

func openSink(ctx context.Context, p sendProperties, env sdk.Env) (sdk.Sink, error) {
	shared := operations
	if p.IfExists == files.ExistsAppend || p.DirectUpload {
		shared = 1 // a broken connection then leaves at most one message in doubt
	}
	p.noSync = p.DisableFsync
	server, err := p.server(ctx, shared, sendChannels, env)
	if err != nil {
		return nil, err
	}
	return files.NewSink(files.Port{
		Directory: p.Directory, Name: p.Name, Placement: p.Placement, TemporaryDirectory: p.TemporaryDirectory,
		Server: p.Address, Address: "sftp://" + p.Address, Resume: p.Resume, TimePrecision: time.Second, // the resolution of SFTP timestamps
		StagesAhead: true, TimedByWrite: true, DirectUpload: p.DirectUpload, SyncsAfterRename: true,
	}, server, env), nil
}

// server returns a connection pool. Each connection runs up to shared operations over up to the
// given number of channels.
func (c connection) server(ctx context.Context, shared, channels int, env sdk.Env) (files.FileSystem, error) {
	e, err := newEndpoint(ctx, c, channels)
	if err != nil {
		return nil, err
	}
	if c.InsecureIgnoreHostKey {
		env.Log.Warn("insecure_ignore_host_key is set: an attacker on the network can impersonate the server and read or modify files", "server", c.Address)
	}
	login := sdk.Account{Server: e.addr, User: c.User, Secret: c.Password + c.PrivateKey + sdk.Secret(c.Agent)}
	// No Timeout here, because each connection enforces its own.
	return files.NewConnections(e.connect, files.Limits{
		Connections: c.Connections, Shared: shared, Age: c.MaxConnectionAge.D(),
		Account: c.User + "@" + e.addr, Login: login,
	}), nil
}

func main() { sdk.Serve(adapter()) }
