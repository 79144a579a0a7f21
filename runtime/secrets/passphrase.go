package secrets

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"filippo.io/age"
)

// fileWork is the scrypt work factor for exported files. One guess costs about a second and 256
// MiB.
const fileWork = 18

// ErrPassphrase is returned for a file that was encrypted with a different passphrase.
var ErrPassphrase = errors.New("wrong passphrase")

// SealFile encrypts data for export. The age tool can also decrypt the result.
func SealFile(passphrase string, data []byte) ([]byte, error) {
	to, err := age.NewScryptRecipient(passphrase)
	if err != nil {
		return nil, fmt.Errorf("passphrase: %w", err)
	}
	to.SetWorkFactor(fileWork)
	var out bytes.Buffer
	w, err := age.Encrypt(&out, to)
	if err == nil {
		_, err = w.Write(data)
	}
	if err == nil {
		err = w.Close()
	}
	if err != nil {
		return nil, fmt.Errorf("encrypt: %w", err)
	}
	return out.Bytes(), nil
}

// OpenFile is the inverse of SealFile.
func OpenFile(passphrase string, sealed []byte) ([]byte, error) {
	if !bytes.HasPrefix(sealed, []byte(sealedPrefix)) {
		return nil, errors.New("not a file encrypted by Fairlead")
	}
	with, err := age.NewScryptIdentity(passphrase)
	if err != nil {
		return nil, fmt.Errorf("passphrase: %w", err)
	}
	with.SetMaxWorkFactor(fileWork)
	r, err := age.Decrypt(bytes.NewReader(sealed), with)
	var wrong *age.NoIdentityMatchError
	if errors.As(err, &wrong) {
		return nil, ErrPassphrase
	}
	if err != nil {
		return nil, fmt.Errorf("decrypt: %w", err)
	}
	data, err := io.ReadAll(r)
	if err != nil {
		return nil, fmt.Errorf("decrypt: the file is damaged: %w", err)
	}
	return data, nil
}
