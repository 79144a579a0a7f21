// Command fairlead-adapter-file reads and writes files in a local directory or on a mounted
// network file system.
//
// Package sdk/files selects, claims, writes and probes the files. This adapter adds durable
// writes, and works around the attribute caches of network file system clients.
//
// The file system must honor fsync. File systems have no lock that all readers and writers
// respect, so receive locations need a clustered host to ensure that only one node reads a
// directory.
//
// Concurrent sends share their syncs, except for files of 1 MiB or more. A streamed file shares its
// blocks with the spool if both are on one XFS or Btrfs file system. Elsewhere on ext4 and XFS it is
// written with O_DIRECT, so its first reader reads from disk.
//
// On a share that has neither an exclusive rename nor hard links, a lock file keeps Fairlead's own
// files from colliding. A lock that a crash leaves behind delays its name for up to five minutes.
package main

import (
	"context"
	"path"
	"runtime"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/product"
	"github.com/fairlead-io/fairlead/internal/lib/localpath"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// version is a variable so that a build can override it with -X main.version.
var version = product.Version

// adapter returns the definition used by main and the conformance tests.
func adapter() sdk.Adapter {
	return sdk.Adapter{
		Name:    "file",
		Context: sdk.FileContext("file"),
		Version: version,
		Summary: "Reads and writes files in local directories or on mounted network file systems.",
		Receive: sdk.Polled(openSource, sdk.Exclusive(), sdk.SuspendedAt(files.SuspendedAt)),
		Send:    sdk.Sends(openSink, sdk.Probes(), sdk.OnePart()),
	}
}

const (
	// defaultWritePause is the wait for a file that is not known to be complete.
	defaultWritePause = 30 * time.Second
	// nfsWriteDelay is how long a Linux client keeps written data: vm.dirty_expire_centisecs, and one
	// period of vm.dirty_writeback_centisecs.
	nfsWriteDelay = 35 * time.Second
)

func openSource(_ context.Context, p receiveProperties, env sdk.Env) (sdk.PolledSource, error) {
	if err := checkSystem(p.Directory); err != nil {
		return nil, err
	}
	p = p.slashed()
	directory := path.Clean(p.Directory)
	l := files.Location{
		Protocol: "file", Directory: directory, Selection: p.Selection, Taking: p.PickupOptions, Marker: p.Marker,
		SizeIs: sdk.Exact, Near: true, IgnoresCase: onWindows, NativePath: localpath.Native,
		Keys:       files.Keys{Path: keyPath(directory), Version: versionText},
		ChangeTime: files.LocalChangeTime, Checkpoint: true, ClaimToRemove: true,
		AlwaysCompare: runtime.GOOS == "windows", // NTFS gives a replacement the old creation time
	}
	f := newFolder(native(directory), env)
	l.WriteDelay = f.writeDelay
	if p.MaxWritePauseUnset {
		l.Taking.MaxWritePause = sdk.Duration(defaultWritePause)
	}
	if p.StableForUnset && l.Taking.MaxWritePause > 0 {
		f.writers = &writerDetector{}
		if p.MaxWritePauseUnset {
			l.Guarded = f.writers.isComplete
		}
	}
	return files.NewSource(l, f, env)
}

func openSink(_ context.Context, p sendProperties, env sdk.Env) (sdk.Sink, error) {
	if err := checkSystem(p.Directory.String()); err != nil {
		return nil, err
	}
	p = p.slashed()
	target := newTarget(native(files.Fixed(p.Directory)), env.Log)
	target.granted = env.GrantedDirectories
	server, err := guardAppends(target, p, env)
	if err != nil {
		return nil, err
	}
	return files.NewSink(files.Port{
		Directory: p.Directory, Name: p.Name, Placement: p.Placement, Marker: p.Marker, Near: true,
		SizeIs: sdk.Exact, StagesAhead: true,
	}, server, env), nil
}

func main() { sdk.Serve(adapter()) }
