package files

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path"
	"sync"
	"sync/atomic"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// Port is a send port of an adapter that has a [FileSystem].
type Port struct {
	// Directory and Name are where the files go.
	Directory, Name sdk.Template
	Placement       Placement
	// TemporaryDirectory is for files that are being written. Default: Directory.
	TemporaryDirectory string
	// Resume goes on with a file that broke off, at the next attempt. The server has to be a
	// [Resumer].
	Resume bool
	// Server names the server, for the ports of a process that append to the same file.
	Server string
	// SizeIs says how far the sizes that the server tells can be relied on.
	SizeIs sdk.SizeKind
	// Marker is the name of a file that must be in the part of Directory that is the same for all
	// messages, if it is set: a guard against a file system that is not mounted.
	Marker string
	// Near says that looks cost next to nothing. A name that only one message has is looked at
	// before it is written then, also at the first attempt.
	Near bool
	// TimePrecision is the precision of the server's file times.
	TimePrecision time.Duration
	// OneTemporary has all attempts at a message write to the same temporary name, so that what
	// an earlier one has left is found without a listing. It is for servers to which nothing of a
	// former owner gets through any more when the next one begins: see [sdk.Guard]. A probe then
	// also answers from memory, where every attempt has failed before it could arrive.
	OneTemporary bool
	// Verify says how a file is compared with the content before it gets its name: VerifySize,
	// which is the default, VerifyHash or VerifyAuto. The server has to be a [Hasher].
	Verify string
}

// sink is a send port, or a send port on a single connection.
type sink struct {
	*port
	server FileSystem
}

// port is shared by all connections of a send port.
type port struct {
	Port
	env sdk.Env
	// raw is the server without the translation of temporary names.
	raw  FileSystem
	made Made
	sent sends
	// newest orders the messages that have the same file name.
	newest newest
	// noTimes and noSums warn once of a server that takes no times or checksums. noHash is set
	// when one did not answer in time.
	noTimes, noSums sync.Once
	noHash          atomic.Bool
	// markerRefused is set while the server refuses to create markers. refusedReleases counts the
	// consecutive markers that it has refused to delete.
	markerRefused   atomic.Bool
	refusedReleases atomic.Int64
	reserved        reservations
	unreleased      unreleased

	mu sync.Mutex
	// left has the IDs of messages that may have temporary files of earlier attempts. Finding these
	// files takes a listing, which other messages are spared.
	left map[string]bool
}

var (
	_ sdk.Prober        = (*sink)(nil)
	_ sdk.StreamingSink = (*sink)(nil)
	_ sdk.StagingSink   = (*sink)(nil)
	_ sdk.Examiner      = (*sink)(nil)
)

// NewSink makes the port's sink. What it sends appears whole, under its final name, or not at
// all. It closes the server.
func NewSink(p Port, server FileSystem, env sdk.Env) sdk.Sink {
	p.TimePrecision = max(p.TimePrecision, 1)
	if p.Placement.TemporaryNames == NamesShort {
		// Short names do not contain the message's ID, so all attempts at a message must have the
		// same name to find its file.
		p.OneTemporary = true
	}
	return &sink{&port{Port: p, env: env, raw: server, left: map[string]bool{}}, withNames(server, p.Placement.TemporaryNames)}
}

// on is the port on one connection.
func (k *sink) on(server FileSystem) *sink { return &sink{k.port, server} }

// Close implements [sdk.Sink].
func (k *sink) Close() error { return k.server.Close() }

// Follows implements [sdk.StreamingSink]. What is appended cannot be taken back, and what is to be
// resumed stays behind when the source breaks off.
func (k *sink) Follows() bool { return k.Placement.IfExists != ExistsAppend && !k.Resume }

// place is the destination of one message.
type place struct {
	Target
	// temporary is the directory for the file while it is written.
	temporary string
}

// placeOf returns the same place at every attempt. Its errors are permanent.
func (k *sink) placeOf(m *sdk.Message) (place, error) {
	target, err := k.Placement.Target(k.Directory, k.Name, m)
	if err == nil {
		err = checkName(k.server, path.Join(target.Directory, target.Name))
	}
	return place{target, cmp.Or(k.TemporaryDirectory, target.Directory)}, err
}

// Send stages the content and publishes it in one call, without a marker. Until the rename is
// requested the message cannot have arrived, so that a server failure makes the port wait and uses
// up no attempt.
func (k *sink) Send(ctx context.Context, m *sdk.Message) error {
	return k.attempt(ctx, m, func(k *sink, at place) (err error) {
		if k.Placement.IfExists == ExistsAppend {
			err = k.appendTo(ctx, m, path.Join(at.Directory, at.Name))
		} else {
			err = k.put(ctx, m, at)
		}
		if err == nil {
			finish(ctx, k.server)
		}
		return err
	})
}

// attempt calls do on one connection, once the message's directories exist.
func (k *sink) attempt(ctx context.Context, m *sdk.Message, do func(k *sink, at place) error) (err error) {
	at, err := k.placeOf(m)
	if err != nil {
		return err
	}
	k.sent.begin(m)
	open := true // also if what follows panics
	defer func() { k.sent.end(m, err == nil, open) }()
	err = session(ctx, k.server, false, func(on FileSystem) (bool, error) {
		k := k.on(on)
		err := k.checkMounted(ctx)
		if err == nil {
			err = before(k.makeDirectories(ctx, at))
		}
		if err == nil {
			err = do(k, at)
		}
		if err != nil {
			k.made.Forget(at.temporary, at.Directory)
		}
		return !isDoubtful(err), err
	})
	if open = isDoubtful(err); err != nil && !open {
		k.cleanUp(ctx, at, m.ID)
	}
	return err
}

// before marks an error that occurred before the message could arrive: the port waits for its
// server, unless only this file is concerned. Errors of the content are left unmarked.
func before(err error) error {
	if err == nil || sdk.IsBusy(err) || sdk.IsPermanent(err) || isCounted(err) {
		return err
	}
	return sdk.Disconnected(err)
}

func (k *sink) makeDirectories(ctx context.Context, at place) error {
	if !k.Placement.CreateDirectories {
		return nil
	}
	for _, dir := range []string{at.temporary, at.Directory} {
		if err := k.made.Ensure(dir, func() error { return makeDirectory(ctx, k.server, dir) }); err != nil {
			return err
		}
	}
	return nil
}

func (k *sink) put(ctx context.Context, m *sdk.Message, at place) error {
	s := k.newStaged(m, at, false)
	if s.names == NamesShort {
		// Two messages may have the same short name.
		done, err := k.newest.turns.Take(ctx, Short(s.path))
		if err != nil {
			return sdk.Disconnected(err)
		}
		defer done()
	}
	if err := k.reserve(s); err != nil {
		return err
	}
	defer k.unreserve(s)
	if err := k.stage(ctx, s, m); err != nil || s.state == stateArrived {
		return err
	}
	_, err := k.publish(ctx, s, m, false)
	k.endAttempt(ctx, s, err)
	return err
}

func remedy(err error) string {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "; make the directory, or set create_directories: true"
	case errors.Is(err, fs.ErrPermission):
		return "; check the user's rights on the directory"
	}
	return ""
}
