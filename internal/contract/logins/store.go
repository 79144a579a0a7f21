// Package logins keeps refused logins from locking an account.
//
// The adapter processes of a node share a directory with one record per account. Files reach every
// host, outlive a crashed adapter, and also serve checks, which have no session with the runtime.
// docs/protocol.md describes the format, which the Python SDK uses too.
//
// A record that cannot be read or written never prevents a login.
package logins

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"time"
)

const (
	dirEnv  = "FAIRLEAD_LOGINS"
	saltEnv = "FAIRLEAD_LOGINS_SALT"
)

// Store is a directory of records. The zero value records nothing.
type Store struct {
	dir string
	// salt is never written to disk, so file names cannot be used to guess a password.
	salt string
}

// Create returns an empty store, and deletes an earlier one in dir.
func Create(dir string) (Store, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return Store{}, err
	}
	_ = os.RemoveAll(dir) // leftovers are harmless, because they have another salt
	return Store{dir: dir, salt: rand.Text()}, os.MkdirAll(dir, 0o700)
}

// Env returns the variables that pass the store to an adapter process.
func (s Store) Env() []string { return []string{dirEnv + "=" + s.dir, saltEnv + "=" + s.salt} }

// Inherited returns the store that this process was given.
func Inherited() Store { return Store{dir: os.Getenv(dirEnv), salt: os.Getenv(saltEnv)} }

// RequestRetry lets an endpoint try its refused logins once without waiting.
func (s Store) RequestRetry(endpoint string) error {
	if s.dir == "" {
		return nil
	}
	return record{At: time.Now().UnixMilli()}.write(s.path("retry", endpoint))
}

func (s Store) path(key ...string) string {
	mac := hmac.New(sha256.New, []byte(s.salt))
	mac.Write([]byte(strings.Join(key, "\x00")))
	return filepath.Join(s.dir, hex.EncodeToString(mac.Sum(nil)))
}

// record is the latest answer to a login, or an operator's request. Times are Unix milliseconds.
type record struct {
	At int64 `json:"at"`
	// Failures counts the failed logins since the last success. Until is the end of the wait.
	Failures int    `json:"failures,omitempty"`
	Until    int64  `json:"until,omitempty"`
	Cause    string `json:"cause,omitempty"`
	// Shortened means that a logout has shortened a wait since the last success.
	Shortened bool `json:"shortened,omitempty"`
}

func read(path string) record {
	var r record
	if data, err := os.ReadFile(path); err == nil {
		_ = json.Unmarshal(data, &r) // a damaged record counts as none
	}
	return r
}

func (r record) write(path string) error {
	data, err := json.Marshal(r)
	if err != nil {
		return err
	}
	temp := path + "." + rand.Text()
	defer os.Remove(temp)
	if err := os.WriteFile(temp, data, 0o600); err != nil {
		return err
	}
	return os.Rename(temp, path)
}
