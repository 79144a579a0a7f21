package files

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/fairlead-io/fairlead/sdk"
)

// Values of the verify property.
const (
	VerifySize = "size"
	VerifyHash = "hash"
	VerifyAuto = "auto"
)

// strongHashes are strong enough to prove that a file holds a given message. The others only
// detect corrupt transfers.
var strongHashes = []string{SumSHA256, SumSHA512}

func hashesOf(ctx context.Context, on FileSystem) ([]string, error) {
	if h, ok := on.(Hasher); ok {
		return h.Hashes(ctx)
	}
	return nil, nil
}

// hashFor returns the algorithm for verifying the next upload, or "" for none. A resumed upload
// is always verified if the server supports it, because its first part came from another
// connection.
func (k *sink) hashFor(ctx context.Context, resumed bool) (string, error) {
	must := k.Verify == VerifyHash
	should := (k.Verify == VerifyAuto || resumed) && !k.noHash.Load()
	if !must && !should {
		return "", nil
	}
	hashes, err := hashesOf(ctx, k.server)
	switch {
	case err != nil:
		return "", beforeArrival(err)
	case len(hashes) > 0:
		return hashes[0], nil
	case must:
		return "", Counted(errors.New("the server cannot compute checksums (it supports neither HASH nor commands such as XSHA256); set verify to auto or size"))
	}
	return "", nil
}

// verify compares an upload with the content that was sent.
func (k *sink) verify(ctx context.Context, temp, algorithm string, sums *Sums) error {
	got, err := k.hash(ctx, temp, algorithm)
	switch {
	case err != nil && isRefusal(err) && k.Verify != VerifyHash:
		k.noSums.Do(func() {
			k.env.Log.Warn("the server advertises checksums but refuses to compute them; verifying uploads by size instead", "error", err)
		})
		return nil
	case err != nil:
		return beforeArrival(fmt.Errorf("ask the server for the checksum: %w", err))
	case !bytes.Equal(got, sums.Sum(algorithm)):
		return Counted(Refused(fmt.Errorf("the uploaded file is corrupt: its %s is %x, expected %x", algorithm, got, sums.Sum(algorithm))))
	}
	return nil
}

// hash requests a file's checksum from the server, which can be slow. After one timeout,
// optional checksums are no longer requested.
func (k *sink) hash(ctx context.Context, path, algorithm string) ([]byte, error) {
	sum, err := k.server.(Hasher).Hash(ctx, path, algorithm)
	if errors.Is(err, os.ErrDeadlineExceeded) && !k.noHash.Swap(true) {
		k.env.Log.Warn("a checksum request timed out; no longer requesting optional checksums from this server", "error", err)
	}
	return sum, err
}

// sameByServer compares a file with the message using a server-side checksum. known is false if
// the server has no strong algorithm.
func (k *sink) sameByServer(ctx context.Context, path string, m *sdk.Message) (same, known bool, err error) {
	if k.noHash.Load() {
		return false, false, nil
	}
	hashes, err := hashesOf(ctx, k.server)
	at := slices.IndexFunc(hashes, func(h string) bool { return slices.Contains(strongHashes, h) })
	if err != nil || at < 0 {
		return false, false, err
	}
	want := m.Body().SHA256
	if hashes[at] != SumSHA256 || len(want) == 0 {
		content, err := m.Body().Open()
		if err != nil {
			return false, false, nil //nolint:nilerr // Publish has no content; the caller reads the file instead
		}
		defer content.Close()
		sums := NewSums(hashes[at])
		if _, err := io.Copy(sums, content); err != nil {
			return false, false, fmt.Errorf("read content: %w", err)
		}
		want = sums.Sum(hashes[at])
	}
	got, err := k.hash(ctx, path, hashes[at])
	if isRefusal(err) {
		return false, false, nil // reading the file may still be allowed
	}
	return err == nil && bytes.Equal(got, want), err == nil, err
}
