package objects

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

const (
	abandonedAfter = 7 * 24 * time.Hour
	sweepEvery     = time.Hour
	// cleanupTimeout limits cleanup that no message depends on.
	cleanupTimeout = 10 * time.Second
)

// markerName matches the name of a marker, and captures the digest of its upload's ID.
var markerName = regexp.MustCompile(`^\.fairlead-[0-9a-f-]{36}\.([0-9a-f]{24}|batch)\.part$`)

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:12])
}

func markerPrefix(dir, id string) string { return keyOf(dir, files.TemporaryPrefix+id+".") }

func batchKey(dir, id string) string { return markerPrefix(dir, id) + "batch.part" }

func (r *receipt) markerKey() string {
	return markerPrefix(path.Dir(r.Key), r.Delivery) + digest(r.ID) + ".part"
}

// SharesMarkers is false if a cleanup job for one directory could miss the marker, or if each upload
// needs its own to be identified.
func (k *sink) SharesMarkers() bool {
	oneDirectory := !k.Directory.Varies() && !files.KeepsSubfolders(k.Name)
	return oneDirectory && (k.service.DiscardsUploads || k.Name.Unique())
}

func (k *sink) Mark(ctx context.Context, batch string) error {
	if err := k.checkBucket(ctx); err != nil {
		return err
	}
	_, err := k.store.Mark(ctx, batchKey(files.Fixed(k.Directory), batch))
	return k.explain(outage(err))
}

func (k *sink) Published(ctx context.Context, batch, text string) (bool, error) {
	r, err := parseReceipt(text)
	if err != nil {
		return false, err
	}
	found, _, err := k.inspect(ctx, r, batch)
	return found == published || found == consumed, err
}

func (k *sink) Unmark(ctx context.Context, batch, text string) error {
	dir := files.Fixed(k.Directory)
	if r, err := parseReceipt(text); err == nil {
		dir = path.Dir(r.Key)
	}
	if k.service.DiscardsUploads { // the key is enough
		return releaseError(ignoreMissing(k.store.Abort(ctx, Upload{Key: batchKey(dir, batch)})))
	}
	return releaseError(k.abortAll(ctx, batchKey(dir, batch), func(Upload) bool { return true }))
}

func (k *sink) isMarked(ctx context.Context, r *receipt, batch string) (marked bool, err error) {
	key := r.markerKey()
	if r.Marker == nil {
		if batch == "" {
			return false, nil
		}
		key = batchKey(path.Dir(r.Key), batch)
	}
	err = k.store.Uploads(ctx, key, func(u Upload) { marked = marked || u.Key == key })
	return marked, err
}

// unmark removes the message's own marker, if it has one.
func (k *sink) unmark(ctx context.Context, r *receipt) error {
	if r.Marker == nil {
		return nil
	}
	return k.abort(ctx, Upload{Key: r.markerKey(), ID: *r.Marker})
}

func (k *sink) abort(ctx context.Context, u Upload) error {
	if err := k.store.Abort(ctx, u); ignoreMissing(err) != nil {
		return fmt.Errorf("abort the upload of %s: %w", u.Key, err)
	}
	return nil
}

// discard removes the marker first, so that the upload never looks published.
func (k *sink) discard(ctx context.Context, r *receipt) error {
	if err := k.unmark(ctx, r); err != nil {
		return err
	}
	return k.abort(ctx, r.Upload)
}

// abandon removes an upload that has no receipt. If that fails, its marker stays to identify it.
func (k *sink) abandon(ctx context.Context, r *receipt) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	err := k.abort(ctx, r.Upload)
	if err == nil {
		err = k.unmark(ctx, r)
	}
	if err == nil && r.Marker == nil && !k.service.DiscardsUploads { // the response to Mark may have been lost
		err = k.abortAll(ctx, r.markerKey(), func(Upload) bool { return true })
	}
	k.logLeftover(r.Key, err)
}

func (k *sink) logLeftover(prefix string, err error) {
	if err != nil {
		k.env.Log.Info("cannot remove incomplete uploads", "prefix", prefix, "error", err)
	}
}

// abortAll aborts the selected uploads below a prefix.
func (k *sink) abortAll(ctx context.Context, prefix string, selects func(Upload) bool) error {
	var selected []Upload
	err := k.store.Uploads(ctx, prefix, func(u Upload) {
		if len(selected) < maxRemembered && strings.HasPrefix(u.Key, prefix) && selects(u) {
			selected = append(selected, u)
		}
	})
	for i := 0; i < len(selected) && err == nil; i++ {
		err = k.abort(ctx, selected[i])
	}
	return err
}

// marks holds the digests of the uploads whose markers were found.
type marks map[string]bool

// add reports whether u is a marker.
func (m marks) add(u Upload) bool {
	match := markerName.FindStringSubmatch(path.Base(u.Key))
	if match != nil {
		m[match[1]] = true
	}
	return match != nil
}

// removeAttempts removes what earlier attempts have staged.
func (k *sink) removeAttempts(ctx context.Context, m *sdk.Message, keys []string) error {
	own := marks{}
	err := k.abortAll(ctx, markerPrefix(path.Dir(keys[0]), m.DeliveryID()), own.add)
	for _, key := range keys {
		if err == nil && !k.service.DiscardsUploads {
			err = k.removeUploads(ctx, m, key, own)
		}
	}
	if err != nil && !errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("remove earlier uploads of %s: %w", keys[0], err)
	}
	k.logLeftover(keys[0], err)
	return nil
}

// removeUploads aborts a message's uploads for one key. It first removes each one's marker by its
// full name, because MinIO does not list uploads by prefix.
func (k *sink) removeUploads(ctx context.Context, m *sdk.Message, key string, own marks) error {
	var found []Upload
	err := k.store.Uploads(ctx, key, func(u Upload) {
		if u.Key == key && len(found) < maxRemembered {
			found = append(found, u)
		}
	})
	for i := 0; i < len(found) && err == nil; i++ {
		r := receipt{Delivery: m.DeliveryID(), Upload: found[i]}
		if !own[digest(r.ID)] {
			err = k.abortAll(ctx, r.markerKey(), own.add)
		}
		if err == nil && (own[digest(r.ID)] || k.ownsName(m)) {
			err = k.abort(ctx, r.Upload)
		}
	}
	return err
}

// sweep occasionally removes old markers and their uploads, for messages that were never retried.
func (k *sink) sweep(ctx context.Context) {
	last := k.swept.Load()
	if k.service.DiscardsUploads || time.Since(time.Unix(last, 0)) < sweepEvery || !k.swept.CompareAndSwap(last, time.Now().Unix()) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, cleanupTimeout)
	defer cancel()
	old, prefix := marks{}, prefixOf(files.Fixed(k.Directory))
	err := k.abortAll(ctx, prefix, func(u Upload) bool {
		return u.Started.Unix() > 0 && time.Since(u.Started) > abandonedAfter && old.add(u)
	})
	if err == nil && len(old) > 0 {
		err = k.abortAll(ctx, prefix, func(u Upload) bool { return old[digest(u.ID)] })
	}
	k.logLeftover(prefix, err)
}
