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

// How an upload is compared with the content: the values of the property verify.
const (
	VerifySize = "size"
	VerifyHash = "hash"
	VerifyAuto = "auto"
)

// proofs are the checksums that are strong enough to prove that a file is the message's. The others
// tell a damaged transfer well enough.
var proofs = []string{SumSHA256, SumSHA512}

func hashesOf(ctx context.Context, on FileSystem) ([]string, error) {
	if h, ok := on.(Hasher); ok {
		return h.Hashes(ctx)
	}
	return nil, nil
}

// hashFor is the checksum by which the next upload is verified, "" for none. One that was resumed is
// always verified where the server takes any: what was there is not of this connection.
func (k *sink) hashFor(ctx context.Context, resumed bool) (string, error) {
	must := k.Verify == VerifyHash
	if !must && (k.Verify != VerifyAuto && !resumed || k.noHash.Load()) {
		return "", nil
	}
	hashes, err := hashesOf(ctx, k.server)
	switch {
	case err != nil:
		return "", before(err)
	case len(hashes) > 0:
		return hashes[0], nil
	case must:
		return "", Counted(errors.New("the server takes no checksum of files (it offers neither HASH nor XSHA256 and its kin); set verify: auto or size"))
	}
	return "", nil
}

// verify compares an upload with the content that was sent.
func (k *sink) verify(ctx context.Context, temp, algorithm string, sums *Sums) error {
	got, err := k.hash(ctx, temp, algorithm)
	switch {
	case err != nil && isAnswer(err) && k.Verify != VerifyHash:
		k.noSums.Do(func() {
			k.env.Log.Warn("the server offers checksums of files and refuses them; uploads are verified by their size", "error", err)
		})
		return nil
	case err != nil:
		return before(fmt.Errorf("ask the server for the checksum: %w", err))
	case !bytes.Equal(got, sums.Sum(algorithm)):
		return Counted(Refused(fmt.Errorf("the file at the server is damaged: its %s is %x and should be %x", algorithm, got, sums.Sum(algorithm))))
	}
	return nil
}

// hash requests a file's checksum from the server, which may take long. A server that has not
// answered in time once is not asked again.
func (k *sink) hash(ctx context.Context, path, algorithm string) ([]byte, error) {
	sum, err := k.server.(Hasher).Hash(ctx, path, algorithm)
	if errors.Is(err, os.ErrDeadlineExceeded) && !k.noHash.Swap(true) {
		k.env.Log.Warn("the server took longer for the checksum of a file than timeout allows; it is not asked again", "error", err)
	}
	return sum, err
}

// sameByServer compares a file with the message by the server's checksum. known is false if the
// server has no checksum that is proof.
func (k *sink) sameByServer(ctx context.Context, path string, m *sdk.Message) (same, known bool, err error) {
	if k.noHash.Load() {
		return false, false, nil
	}
	hashes, err := hashesOf(ctx, k.server)
	at := slices.IndexFunc(hashes, func(h string) bool { return slices.Contains(proofs, h) })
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
	if isAnswer(err) {
		return false, false, nil // it may let us read the file all the same
	}
	return err == nil && bytes.Equal(got, want), err == nil, err
}
