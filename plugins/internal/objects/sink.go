package objects

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"mime"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

const (
	maxKeyBytes = 1024
	// maxRemembered limits each of an endpoint's caches.
	maxRemembered = 10_000
	// unsentFor limits how long a port trusts its memory of an attempt. Another node may send the next.
	unsentFor = time.Minute
	// nameWait is how long a message waits for another with its name before it frees its slot.
	nameWait = 5 * time.Second
)

type sink struct {
	Port
	service Service
	store   Store
	env     sdk.Env
	buffers chan struct{} // has a token for each large part in memory

	names   files.KeyedMutex
	waiting atomic.Int64 // calls that wait for a name
	fresh   sync.Map     // *freshUpload by delivery ID
	// latest has the ID of the newest message written to each key.
	latest *lru.Cache[string, string]
	// unsent has the deliveries whose last attempt is known not to have arrived.
	unsent *lru.Cache[string, time.Time]
	swept  atomic.Int64 // Unix time

	bucketChecked atomic.Bool

	stopWatching context.CancelFunc // nil unless the permissions are watched
	watching     sync.WaitGroup
}

var (
	_ sdk.Prober            = (*sink)(nil)
	_ sdk.StreamingSink     = (*sink)(nil)
	_ sdk.BatchStager       = (*sink)(nil)
	_ sdk.ConnectionChecker = (*sink)(nil)
	_ sdk.Examiner          = (*sink)(nil)
)

// NewSink returns a sink for the port. Closing the sink closes store.
func (s Service) NewSink(p Port, store Store, env sdk.Env) sdk.Sink {
	if env.HoldsClaims {
		p.NameUnset = false // the object of a claim check is named by its ID alone
	}
	k := &sink{Port: p, service: s, store: store, env: env, buffers: make(chan struct{}, partsPerPort)}
	k.latest, _ = lru.New[string, string](maxRemembered) // fails only for a size below 1
	k.unsent, _ = lru.New[string, time.Time](maxRemembered)
	if p.WriteOnly {
		return writeOnlySink{k}
	}
	return k
}

func (k *sink) Close() error {
	if k.stopWatching != nil {
		k.stopWatching()
	}
	k.watching.Wait()
	return k.store.Close()
}

func (k *sink) Follows() bool { return true }

// Send writes a small message in one request, and stages and publishes a large one.
func (k *sink) Send(ctx context.Context, m *sdk.Message) error {
	r, w, unlock, err := k.prepare(ctx, m)
	if err != nil {
		return k.notSent(m, err)
	}
	defer unlock()
	switch {
	case r.Skipped:
		err = k.drain(ctx, m)
	case m.Body().Size <= partSize:
		err = k.eachPart(ctx, m.Body(), func(ctx context.Context, _ int, content []byte) error { return k.store.Put(ctx, w, content) })
	default:
		var parts []string
		if parts, err = k.upload(ctx, r, w, m); err != nil {
			return k.notSent(m, err)
		}
		if err = k.store.Complete(ctx, r.Upload, w, parts); err == nil {
			k.logLeftover(r.Key, k.unmark(ctx, r))
		} else {
			k.abandon(ctx, r)
		}
	}
	return k.conclude(r, m, err)
}

// conclude returns the result of a send, given that of the request that makes the object visible.
func (k *sink) conclude(r *receipt, m *sdk.Message, err error) error {
	overtaken := errors.Is(err, ErrConflict) || errors.Is(err, errNoUpload)
	targetDeleted := r.Replaces != "" && isMissing(err)
	if overtaken || targetDeleted {
		err = sdk.Busy(err) // the next attempt applies if_exists again
	}
	if isServerError(err) {
		err = sdk.Interrupted(err) // the runtime then probes without waiting for the retry interval
	}
	if err != nil {
		return k.explain(fmt.Errorf("write %s: %w", r.Key, err))
	}
	k.report(r, m)
	return nil
}

// notSent returns the error of a send that failed before the message could arrive.
func (k *sink) notSent(m *sdk.Message, err error) error {
	if err = k.explain(outage(err)); !m.Redelivered && !sdk.IsDisconnected(err) && !sdk.IsBusy(err) {
		k.unsent.Add(m.DeliveryID(), time.Now())
	}
	return err
}

// explain makes a denied request an outage, unless the message's own directory may be the cause.
func (k *sink) explain(err error) error {
	if !errors.Is(err, fs.ErrPermission) {
		return err
	}
	err = fmt.Errorf("%w; check the credentials, and the permissions that the adapter's guide lists", err)
	if !k.WriteOnly {
		err = fmt.Errorf("%w; if only uploads are allowed, set write_only: true", err)
	}
	if len(k.Directory.Properties()) > 0 {
		return err
	}
	return sdk.Disconnected(err)
}

// prepare locks the message's name, removes its earlier attempts and decides where it goes.
func (k *sink) prepare(ctx context.Context, m *sdk.Message) (r *receipt, w Write, unlock func(), err error) {
	k.unsent.Remove(m.DeliveryID())
	k.takeFresh(m.DeliveryID()).unlock()
	keys, err := k.keys(m)
	if err == nil {
		err = k.checkBucket(ctx)
	}
	if err != nil {
		return nil, w, nil, err
	}
	k.sweep(ctx)
	if unlock, err = k.lock(ctx, keys[0]); err != nil {
		return nil, w, nil, err
	}
	if m.Attempted || m.Redelivered {
		err = k.removeAttempts(ctx, m, keys)
	}
	if err == nil {
		r, err = k.choose(ctx, m, keys)
	}
	if err == nil {
		w, err = k.describe(r, m)
	}
	if err != nil {
		unlock()
	}
	return r, w, unlock, err
}

// lock keeps messages with one name from invalidating each other's uploads.
func (k *sink) lock(ctx context.Context, key string) (unlock func(), err error) {
	wait := nameWait
	if k.waiting.Add(1) >= int64(k.env.MaxInFlight) {
		wait /= 100 // the holder needs a slot to publish
	}
	defer k.waiting.Add(-1)
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	if unlock, err = k.names.Lock(ctx, key); err != nil {
		return nil, sdk.Busy(fmt.Errorf("another message is being written to %s", key))
	}
	return unlock, nil
}

func (k *sink) target(m *sdk.Message) (files.Target, error) {
	return files.Placement{IfExists: k.IfExists, AttachmentNaming: k.AttachmentNaming}.Target(k.Directory, k.Name, m)
}

// keys returns the keys that a message may get, the preferred one first.
func (k *sink) keys(m *sdk.Message) (keys []string, err error) {
	target, err := k.target(m)
	if err == nil && k.env.HoldsClaims {
		_, err = files.FinalName(k.Name, m) // a claim cannot name a subfolder
	}
	if err != nil {
		return nil, err
	}
	for _, name := range target.Names() {
		key := keyOf(target.Directory, name)
		if len(key) > maxKeyBytes {
			return nil, sdk.Permanent(fmt.Errorf("object name %.80q is %d bytes long; the limit is %d", key, len(key), maxKeyBytes))
		}
		keys = append(keys, key)
	}
	return keys, nil
}

// bareKeys returns the keys of [files.Target.BareNames].
func (k *sink) bareKeys(m *sdk.Message) (keys []string) {
	target, _ := k.target(m) // keys reports the error
	for _, name := range target.BareNames() {
		keys = append(keys, keyOf(target.Directory, name))
	}
	return keys
}

// findDelivered returns the first of these keys that has the message's object, or "".
func (k *sink) findDelivered(ctx context.Context, m *sdk.Message, keys []string) (key, answer string, err error) {
	for _, key := range keys {
		o, err := k.store.Stat(ctx, key)
		if ignoreMissing(err) != nil {
			return "", "", fmt.Errorf("check %s: %w", key, err)
		}
		if o.Metadata[deliveryKey] == m.DeliveryID() {
			return key, answerOf(o.ETag, ""), nil
		}
	}
	return "", "", nil
}

// ownsName reports whether no other delivery has the message's name.
func (k *sink) ownsName(m *sdk.Message) bool { return k.Name.Unique() && m.DeliveryID() == m.ID }

// choose applies if_exists.
func (k *sink) choose(ctx context.Context, m *sdk.Message, keys []string) (*receipt, error) {
	r, retried := &receipt{Delivery: m.DeliveryID()}, m.Attempted || m.Redelivered
	if k.ownsName(m) && !retried {
		r.Key = keys[0]
		return r, nil
	}
	if m.Redelivered {
		key, answer, err := k.findDelivered(ctx, m, k.bareKeys(m))
		if err != nil {
			return nil, err
		}
		if key != "" {
			r.Key, r.Skipped, r.answer = key, true, answer
			return r, nil
		}
	}
	for _, key := range keys {
		switch o, err := k.store.Stat(ctx, key); {
		case isMissing(err):
			if r.Key = cmp.Or(r.Key, key); !retried { // an earlier attempt may have used the second key
				return r, nil
			}
		case err != nil:
			return nil, fmt.Errorf("check %s: %w", key, err)
		case o.Metadata[deliveryKey] == r.Delivery:
			r.Key, r.Skipped, r.answer = key, true, answerOf(o.ETag, "")
			return r, nil
		case k.IfExists == files.ExistsReplace:
			latest, _ := k.latest.Get(key)
			r.Key, r.Replaces, r.Skipped = key, o.ETag, latest > m.ID // IDs sort by time
		}
	}
	if r.Key == "" {
		return nil, fmt.Errorf("object %s already exists; remove it, or change if_exists", keys[len(keys)-1])
	}
	return r, nil
}

// describe expands the attributes of a message's object. Its errors are permanent.
func (k *sink) describe(r *receipt, m *sdk.Message) (w Write, err error) {
	received, _ := files.IDTime(m.ID) // checked with the name
	w = Write{Key: r.Key, Replaces: r.Replaces, Metadata: map[string]string{deliveryKey: r.Delivery}, answer: &r.answer}
	for name, template := range k.Metadata {
		value, err := template.ExpandText(m, received)
		if err != nil {
			return w, fmt.Errorf("metadata %s: %w", name, err)
		}
		if value = strings.TrimSpace(value); value != "" {
			w.Metadata[name] = mime.BEncoding.Encode("UTF-8", value)
		}
	}
	if w.ContentType, err = k.ContentType.ExpandText(m, received); err != nil {
		return w, fmt.Errorf("content_type: %w", err)
	}
	w.ContentType = strings.TrimSpace(cmp.Or(w.ContentType, m.Body().ContentType, "application/octet-stream"))
	if strings.ContainsFunc(w.ContentType, func(c rune) bool { return c < ' ' || c > '~' }) {
		return w, sdk.Permanent(fmt.Errorf("content type %q is not printable ASCII; set content_type", w.ContentType))
	}
	return w, nil
}

// report records that a message has arrived.
func (k *sink) report(r *receipt, m *sdk.Message) {
	m.ReportWritten(r.Key)
	m.ReportAnswer(k.store.Address(), r.answer)
	switch {
	case r.Replaces == "":
	case r.Skipped:
		m.ReportSuperseded(r.Key)
	default:
		m.ReportReplaced(r.Key)
	}
	if latest, _ := k.latest.Peek(r.Key); !k.Name.Unique() && m.ID > latest {
		k.latest.Add(r.Key, m.ID)
	}
}

// Probe looks for an object with the delivery ID.
func (k *sink) Probe(ctx context.Context, m *sdk.Message) (sdk.Arrival, error) {
	keys, err := k.keys(m)
	if err != nil {
		return sdk.Unknown, err
	}
	key, answer, err := k.findDelivered(ctx, m, append(keys, k.bareKeys(m)...))
	if err != nil {
		return sdk.Unknown, k.explain(outage(err))
	}
	if key == "" {
		return k.rememberedArrival(m), nil
	}
	m.ReportWritten(key)
	m.ReportAnswer(k.store.Address(), answer)
	return sdk.Arrived, k.explain(outage(k.removeAttempts(ctx, m, keys)))
}

// rememberedArrival returns Absent, once, if this process knows that the last attempt did not arrive.
func (k *sink) rememberedArrival(m *sdk.Message) sdk.Arrival {
	if at, _ := k.unsent.Peek(m.DeliveryID()); k.unsent.Remove(m.DeliveryID()) && time.Since(at) < unsentFor {
		return sdk.Absent
	}
	return sdk.Unknown
}
