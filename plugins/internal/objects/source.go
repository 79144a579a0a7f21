package objects

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"strings"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/sync/singleflight"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

const (
	reasonArchived = "the object is archived; restore it"
	reasonCopying  = "a copy to this name has not finished; if it has failed, repeat it"
	reasonOddName  = "its name has an empty, . or .. element; copy it to another name"
	// copyTimeout limits a copy, which may outlast several attempts to settle its item.
	copyTimeout = 6 * time.Hour
)

// NewSource returns a source for the location. Closing the source closes store.
func (s Service) NewSource(ctx context.Context, l Location, store Store, env sdk.Env) (sdk.PolledSource, error) {
	location := files.Location{
		Protocol: s.Name, Directory: "/" + keyOf(l.Directory), Selection: l.Selection, Taking: l.PickupOptions,
		SizeIs: sdk.Exact, Far: true, NativePath: func(dir string) string { return keyOf(dir) },
		Guarded: appearsComplete, Checkpoint: true,
	}
	if s.ContentETags {
		location.TimePrecision = time.Second
	}
	t := tree{store: store, objectsStay: l.AfterDelivery == files.AfterKeep, copies: &singleflight.Group{}}
	t.open, t.stop = context.WithCancel(context.WithoutCancel(ctx))
	t.targets, _ = lru.New[string, string](maxRemembered) // fails only for a size below 1
	var err error
	if t.lister, err = newLister(l, store); err != nil {
		return nil, err
	}
	inner, err := files.NewSource(location, t, env)
	if err != nil {
		return nil, err
	}
	return source{fileSource: inner.(fileSource), tree: t, protocol: s.Name, directory: l.Directory}, nil
}

type fileSource interface {
	sdk.Omitter
	sdk.Examiner
}

// source adapts a file location's polls and examination to object storage.
type source struct {
	fileSource
	tree                tree
	protocol, directory string
}

func (s source) List(ctx context.Context) ([]sdk.Item, error) {
	return s.fileSource.List(withSnapshot(ctx))
}

// tree presents a store as a [files.FileSystem] for receiving.
type tree struct {
	store       Store
	lister      *lister
	objectsStay bool
	etag        string // see IfMatch

	// targets has the target of each unfinished move, by the value of CopyKey.
	targets *lru.Cache[string, string]
	copies  *singleflight.Group
	open    context.Context // ends the copies
	stop    context.CancelFunc
}

type objectInfo struct {
	files.Info
	etag  string
	grows bool
}

func appearsComplete(_ string, info fs.FileInfo) bool {
	i, ok := info.(objectInfo)
	return ok && !i.grows
}

func (i objectInfo) Tag() string { return i.etag }

func infoOf(name string, o Object) objectInfo {
	// Some listings have milliseconds, but headers never do.
	return objectInfo{files.Info{Base: name, Bytes: o.Size, Modified: o.Modified.UTC().Truncate(time.Second)}, o.ETag, o.Grows}
}

func (t tree) IfMatch(tag string) files.FileSystem {
	t.etag = tag
	return t
}

func (t tree) List(ctx context.Context, dir string) (entries []fs.FileInfo, err error) {
	prefix := prefixOf(dir)
	err = t.lister.list(ctx, prefix, func(o Object) {
		rest := strings.TrimPrefix(o.Key, prefix)
		name, kind := strings.TrimSuffix(rest, "/"), fs.ModeIrregular
		if o.Directory {
			kind = fs.ModeDir
		}
		switch {
		case !o.Directory && o.Size == 0 && strings.HasSuffix(o.Key, "/"): // a folder marker
		case name == "" || name == "." || name == ".." || strings.Contains(name, "/") || !o.Directory && name != rest:
			entries = append(entries, files.Unreadable{FileInfo: files.Info{Base: rest, Type: kind}, Reason: reasonOddName})
		case o.Directory:
			entries = append(entries, files.Info{Base: name, Type: kind})
		case o.Incomplete:
			entries = append(entries, files.Unreadable{FileInfo: files.Info{Base: name, Type: kind}, Reason: reasonCopying})
		case o.Archived && !t.objectsStay: // omitting a kept object would erase the record of its delivery
			entries = append(entries, files.Unreadable{FileInfo: files.Info{Base: name, Type: kind}, Reason: reasonArchived})
		default:
			entries = append(entries, infoOf(name, o))
		}
	})
	if isMissing(err) { // a prefix cannot be missing, so this must not count as an empty directory
		err = sdk.Disconnected(fmt.Errorf("%v; check url", err))
	}
	return entries, outage(err)
}

func (t tree) Stat(ctx context.Context, name string) (fs.FileInfo, error) {
	o, err := t.store.Stat(ctx, keyOf(name))
	return infoOf(path.Base(name), o), outage(err)
}

func (t tree) Open(ctx context.Context, name string, offset int64) (io.ReadCloser, error) {
	body, etag, err := t.store.Get(ctx, keyOf(name), t.etag, offset)
	if err == nil && t.etag != "" && etag != t.etag { // the server has ignored the condition
		_ = body.Close()
		return nil, sdk.Gone(ErrConflict)
	}
	return body, goneIfChanged(err)
}

func (t tree) Remove(ctx context.Context, name string) error {
	return goneIfChanged(t.store.Delete(ctx, keyOf(name), t.etag))
}

// Rename copies an object and then deletes it. It never replaces another object.
func (t tree) Rename(ctx context.Context, from, to string, replace bool) error {
	if replace {
		return errors.ErrUnsupported
	}
	o, err := t.store.Stat(ctx, keyOf(from))
	if err != nil {
		return outage(err)
	}
	if t.etag != "" && o.ETag != t.etag {
		return sdk.Gone(ErrConflict)
	}
	id, metadata := digest(fmt.Sprint(o.Key, "|", o.ETag, "|", o.Modified.Unix())), map[string]string{}
	maps.Copy(metadata, o.Metadata)
	metadata[CopyKey], o.Metadata = id, metadata
	// A target can contain the time, so each retry would leave another copy. A renamed done file needs its exact name.
	if !strings.HasSuffix(to, ".claim") {
		if first, retried, _ := t.targets.PeekOrAdd(id, to); retried {
			to = first
		}
	}
	select {
	case <-ctx.Done():
		return fmt.Errorf("the server is still copying the object: %w", context.Cause(ctx))
	case result := <-t.copies.DoChan(id+to, func() (any, error) {
		ctx, cancel := context.WithTimeout(t.open, copyTimeout)
		defer cancel()
		return nil, t.store.Copy(ctx, o, keyOf(to))
	}):
		if errors.Is(result.Err, fs.ErrExist) {
			t.targets.Remove(id)
		}
		if result.Err != nil {
			return outage(result.Err) // after a conflict, the next attempt finds out which object has changed
		}
	}
	if err = ignoreMissing(t.store.Delete(ctx, o.Key, o.ETag)); err == nil {
		t.targets.Remove(id)
	}
	return goneIfChanged(err)
}

// Directory implements [files.DirectoryChecker]. Every prefix exists.
func (tree) Directory(context.Context, string) error { return nil }

func (tree) Mkdir(context.Context, string) error { return nil }

func (tree) Create(context.Context, string) (io.WriteCloser, error) {
	return nil, errors.ErrUnsupported
}

func (t tree) Close() error {
	t.stop()
	return t.store.Close()
}

func goneIfChanged(err error) error {
	if errors.Is(err, ErrConflict) {
		return sdk.Gone(err)
	}
	return outage(err)
}
