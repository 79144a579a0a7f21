package objects

import (
	"bytes"
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"io"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// maxPlainUpload is the largest object that both services accept in one request.
const maxPlainUpload = 5000 << 20

// writeOnlySink sends each message in one request without a condition. It never uses parts: without
// a condition, S3 can confirm a multipart upload that a consumer's delete has overtaken.
type writeOnlySink struct {
	sink *sink // not embedded, because this port neither stages nor streams
}

var (
	_ sdk.Prober            = writeOnlySink{}
	_ sdk.ConnectionChecker = writeOnlySink{}
	_ sdk.Examiner          = writeOnlySink{}
)

func (o writeOnlySink) Close() error { return o.sink.Close() }

func (o writeOnlySink) CheckConnection(ctx context.Context) error { return o.sink.CheckConnection(ctx) }

func (o writeOnlySink) Probe(_ context.Context, m *sdk.Message) (sdk.Arrival, error) {
	return o.sink.rememberedArrival(m), nil
}

func (o writeOnlySink) Send(ctx context.Context, m *sdk.Message) error {
	k := o.sink
	k.unsent.Remove(m.DeliveryID())
	if size := m.Body().Size; size > maxPlainUpload {
		return sdk.Permanent(fmt.Errorf("the message has %d bytes, but the limit with write_only is %d MiB; split or compress it", size, maxPlainUpload>>20))
	}
	keys, err := k.keys(m)
	if err != nil {
		return k.notSent(m, err)
	}
	r := &receipt{Upload: Upload{Key: keys[0]}, Delivery: m.DeliveryID()}
	w, err := k.describe(r, m)
	if err != nil {
		return k.notSent(m, err)
	}
	if err := k.checkBucket(ctx); err != nil {
		return k.notSent(m, err)
	}
	reader, err := m.Body().Open()
	if err != nil {
		return k.notSent(m, fmt.Errorf("open the message: %v", err))
	}
	defer reader.Close()
	content, sum, err := checksummed(m.Body(), reader)
	if err != nil {
		return k.notSent(m, fmt.Errorf("read the message: %v", err))
	}
	return k.conclude(r, m, k.store.Overwrite(ctx, w, content, sum))
}

// checksummed reads an open body for its MD5, and returns a reader that starts over.
func checksummed(body *sdk.MessagePart, reader io.Reader) (content io.ReadSeeker, sum []byte, err error) {
	hash := md5.New()
	size, err := io.Copy(hash, reader)
	if err != nil {
		return nil, nil, err
	}
	if size != body.Size {
		return nil, nil, fmt.Errorf("the content has %d bytes instead of %d", size, body.Size)
	}
	if inline, inMemory := body.Bytes(); inMemory {
		return bytes.NewReader(inline), hash.Sum(nil), nil
	}
	file, ok := reader.(io.ReaderAt)
	if !ok {
		return nil, nil, errors.New("the content cannot be read twice")
	}
	return io.NewSectionReader(file, 0, size), hash.Sum(nil), nil
}

// Examine tests writing with an upload that it never completes, because it could not delete an object.
func (o writeOnlySink) Examine(ctx context.Context, x *sdk.Examination) error {
	k := o.sink
	if err := k.CheckConnection(ctx); err != nil {
		return err
	}
	x.Step("connect", "the server answered; with write_only, only --write-test checks the permissions")
	if !x.WriteTest() {
		return nil
	}
	key := keyOf(files.Fixed(k.Directory), files.AttemptName("write-test"))
	u, err := k.store.Mark(ctx, key)
	if err != nil {
		return k.explain(fmt.Errorf("write test: start uploading %s: %w", key, err))
	}
	x.Step("write test", "started an upload of "+key+", which consumers do not see")
	if err := k.abort(ctx, u); err != nil {
		x.Warn("the write test's incomplete upload stays on the server: %v", err)
	}
	return nil
}
