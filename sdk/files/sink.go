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

	"github.com/fairlead-io/fairlead/internal/contract/answers"
	"github.com/fairlead-io/fairlead/sdk"
)

// Port configures a send port backed by a [FileSystem].
type Port struct {
	// Directory and Name determine the path of each file.
	Directory, Name sdk.Template
	Placement       Placement
	// TemporaryDirectory is for files that are being written. Default: Directory.
	TemporaryDirectory string
	// Resume makes the next attempt continue an interrupted upload. The server must be a [Resumer].
	Resume bool
	// Server identifies the server, so that ports in one process can serialize writes to the
	// same file.
	Server string
	// Address is the server as the history shows it, such as sftp://files.example.com; see
	// [sdk.Message.ReportAnswer]. It is empty for a local folder.
	Address string
	// SizeIs describes how reliable the sizes reported by the server are.
	SizeIs sdk.SizeKind
	// Marker, if set, names a file that must exist in the fixed part of Directory. It guards
	// against an unmounted file system.
	Marker string
	// Near means that Stat is nearly free. The port then checks a message's unique name before
	// writing, even on the first attempt.
	Near bool
	// TimePrecision is the precision of the server's file times.
	TimePrecision time.Duration
	// OneTemporary makes all attempts for a message use the same temporary name, so leftovers
	// can be found without a listing. Set it only if no request from a former owner can reach
	// the server after its successor starts; see [sdk.Guard]. It also lets a probe answer from
	// memory when every attempt failed before the message could arrive.
	OneTemporary bool
	// Verify selects how an upload is checked before its rename: VerifySize (the default),
	// VerifyHash or VerifyAuto. Hash verification requires a [Hasher].
	Verify string
	// SharesConnections means that the port competes with receive locations for a limited number of
	// connections; see [Limits].AccountConnections.
	SharesConnections bool
	// StagesAhead means that calls can overlap without additional connections; see [sdk.AheadStager].
	StagesAhead bool
	// TimedByWrite means that a file's last write sets its modification time, not closing it.
	TimedByWrite bool
	// DirectUpload writes each file under its final name; see [UploadMode].
	DirectUpload bool
	// SyncsAfterRename means that the server's Rename does not make the new name durable. The port then
	// calls [DirectorySyncer] before it confirms a message.
	SyncsAfterRename bool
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
	dirs DirCache
	// records has the unfinished deliveries, by ID.
	records lruMap[record]
	// newest has the ID of the newest message that was written to each shared name. After an outage, an
	// older one may be retried later. Once a name is evicted, that message overwrites the newer one.
	newest lruMap[string]
	// locks serializes the work on a final name, a marker or a paused directory.
	locks KeyedMutex
	// noTimes and noSums limit the warnings about unsupported timestamps and checksums to one
	// each. noHash is set after a checksum request times out.
	noTimes, noSums sync.Once
	noHash          atomic.Bool
	// noListing and noSync limit the warnings about a refused listing or sync to one each.
	noListing, noSync sync.Once
	// markerRefused is set while the server refuses to create markers. refusedReleases counts the
	// consecutive markers that it has refused to delete.
	markerRefused   atomic.Bool
	refusedReleases atomic.Int64
	// reserved has the short temporary names that are in use.
	reserved lruMap[reservation]
	listings tempListings
	// paused has the directories in which a consumer takes temporary files. lostUploads counts the
	// lost uploads of plain sends since the last pause.
	paused      lruMap[*pausedDirectory]
	lostUploads atomic.Int64
}

var (
	_ sdk.Prober        = (*sink)(nil)
	_ sdk.StreamingSink = (*sink)(nil)
	_ sdk.BatchStager   = (*sink)(nil)
	_ sdk.AheadStager   = (*sink)(nil)
	_ sdk.Examiner      = (*sink)(nil)
)

// NewSink returns a sink for the port. Files appear under their final names complete or not at
// all, unless the port appends or uploads directly. Closing the sink closes server.
func NewSink(p Port, server FileSystem, env sdk.Env) sdk.Sink {
	p.TimePrecision = max(p.TimePrecision, 1)
	if env.HoldsClaims {
		p.Placement.NameUnset = false // the file of a claim check is named by its ID alone
	}
	if p.Placement.TemporaryNames == NamesShort {
		// Short names do not contain the message's ID, so all attempts at a message must have the
		// same name to find its file.
		p.OneTemporary = true
	}
	return &sink{&port{Port: p, env: env, raw: server}, withNames(server, p.Placement.TemporaryNames)}
}

// on returns a view of the port that uses a single connection.
func (k *sink) on(server FileSystem) *sink { return &sink{k.port, server} }

// Close implements [sdk.Sink].
func (k *sink) Close() error { return k.server.Close() }

// writesInPlace reports whether the port writes to final names.
func (p *port) writesInPlace() bool { return p.DirectUpload || p.Placement.IfExists == ExistsAppend }

// Follows implements [sdk.StreamingSink]. It is false for writes in place, which cannot be undone, and for
// resumable uploads, which would be left behind if the source failed. It is also false for shared
// connections: an upload could hold the last one while its source needs that to finish the read.
func (k *sink) Follows() bool {
	return !k.writesInPlace() && !k.Resume && !k.SharesConnections
}

// place is the destination of one message.
type place struct {
	Target
	// temporary is the directory for the file while it is written.
	temporary string
	// cleanupOf is the delivery ID if no earlier attempt can publish its files; see listTemps.
	cleanupOf string
}

// placeOf returns the same place at every attempt. Its errors are permanent.
func (k *sink) placeOf(m *sdk.Message) (place, error) {
	target, err := k.Placement.Target(k.Directory, k.Name, m)
	if err == nil && k.env.HoldsClaims {
		_, err = FinalName(k.Name, m) // a claim cannot name a subfolder
	}
	if err == nil {
		err = checkName(k.server, path.Join(target.Directory, target.Name))
	}
	return place{Target: target, temporary: cmp.Or(k.TemporaryDirectory, target.Directory)}, err
}

// fixedTemporary returns the directory for temporary files, and whether all messages share it.
func (k *sink) fixedTemporary() (dir string, fixed bool) {
	varies := k.Directory.Varies() || KeepsSubfolders(k.Name)
	return cmp.Or(k.TemporaryDirectory, k.Directory.String()), k.TemporaryDirectory != "" || !varies
}

func isFirstAttempt(m *sdk.Message) bool { return !m.Attempted && !m.Redelivered }

// ownsName reports whether no other delivery can have the message's file name.
func (k *sink) ownsName(m *sdk.Message) bool { return k.Name.Unique() && !hasSiblings(m) }

// hasSiblings reports whether other ports also send the message. One of them may write to the same
// path, even if the name contains the message ID.
func hasSiblings(m *sdk.Message) bool { return m.DeliveryID() != m.ID }

// Send stages and publishes the content in one call, without a marker. The message cannot arrive
// before the rename is requested, so an earlier server failure makes the port wait and does not
// use up an attempt.
func (k *sink) Send(ctx context.Context, m *sdk.Message) error {
	ctx, report := k.collectAnswer(ctx, m)
	defer report()
	var s *staged
	err := k.attempt(ctx, m, func(k *sink, at place) (err error) {
		switch {
		case k.DirectUpload:
			err = k.sendDirect(ctx, m, at)
		case k.Placement.IfExists == ExistsAppend:
			target := path.Join(at.Directory, at.Name)
			if err = k.appendTo(ctx, m, target); err == nil {
				m.ReportWritten(target)
			}
		default:
			s = k.newStaged(m, at, false)
			err = k.put(ctx, m, s)
		}
		if err == nil {
			finish(ctx, k.server)
		}
		return err
	})
	if s != nil {
		k.retryUnlock(ctx, s)
	}
	if err == nil {
		k.records.remove(m.DeliveryID())
	}
	return err
}

// collectAnswer returns a function that reports the server, with its reply to the rename that gave
// the message its final name.
func (k *sink) collectAnswer(ctx context.Context, m *sdk.Message) (_ context.Context, report func()) {
	if k.Address == "" {
		return ctx, func() {}
	}
	ctx, renames := answers.CollectRenames(ctx)
	return ctx, func() { m.ReportAnswer(k.Address, renames.Reply(m.Written())) }
}

// attempt calls do on one connection, once the message's directories exist.
func (k *sink) attempt(ctx context.Context, m *sdk.Message, do func(k *sink, at place) error) (err error) {
	at, err := k.placeOf(m)
	if err != nil {
		return err
	}
	if pool, ok := k.raw.(*Connections); ok {
		pool.frugal.Store(m.InSequence())
	}
	k.note(m.DeliveryID(), func(r *record) { r.begin(m.Redelivered) })
	err = inDoubt(errors.New("panic")) // recorded if the session does not return
	defer k.note(m.DeliveryID(), func(r *record) { r.end(err) })
	var admitted admission
	defer admitted.end()
	err = session(admitted.request(ctx, m.Body().Size), k.server, false, func(on FileSystem) (bool, error) {
		k := k.on(on)
		err := k.prepareDirectories(ctx, at)
		prepared := err == nil
		if prepared {
			err = do(k, at)
		}
		if err != nil {
			k.dirs.Forget(at.temporary, at.Directory)
		}
		if prepared && k.wasRemoved(ctx, at.Directory, err) { // the next attempt creates it again
			return !isInDoubt(err), err
		}
		return !isInDoubt(err), k.isolate(ctx, at, err)
	})
	if err != nil && !isInDoubt(err) {
		k.cleanUp(ctx, at, m)
	}
	return err
}

// beforeArrival marks an error that occurred before the message could arrive. The port then
// waits for its server, unless the error affects only this file. Do not use it for errors from
// reading the content.
func beforeArrival(err error) error {
	ofOneFile := sdk.IsBusy(err) || sdk.IsPermanent(err) || isCounted(err)
	if err == nil || ofOneFile {
		return err
	}
	return sdk.Disconnected(err)
}

// prepareDirectories returns nil if files may be written to a place.
func (k *sink) prepareDirectories(ctx context.Context, at place) error {
	if err := k.checkMounted(ctx); err != nil {
		return err
	}
	if err := k.makeDirectories(ctx, at); err != nil {
		return beforeArrival(err)
	}
	return k.checkNotTaken(ctx, at.temporary)
}

func (k *sink) makeDirectories(ctx context.Context, at place) error {
	if !k.Placement.CreateDirectories {
		return nil
	}
	for _, dir := range []string{at.temporary, at.Directory} {
		if err := k.dirs.Ensure(dir, func() error { return makeDirectory(ctx, k.server, dir) }); err != nil {
			return err
		}
	}
	return nil
}

func (k *sink) put(ctx context.Context, m *sdk.Message, s *staged) error {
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
		return "; create the directory, or set create_directories: true"
	case errors.Is(err, fs.ErrPermission):
		return "; check the user's permissions on the directory"
	}
	return ""
}
