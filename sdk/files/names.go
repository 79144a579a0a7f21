package files

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// TemporaryPrefix starts the name of a file that an adapter is writing. Receive locations
	// ignore such files, so one directory can be both written and read.
	TemporaryPrefix = ".fairlead-"
	temporarySuffix = ".part"
	// nameMax is the maximum length of a file name on common file systems, in bytes.
	nameMax = 255
)

// IsTemporary reports whether name is one of the hidden temporary names that adapters write to.
//
// Deprecated: For Fairlead's own use.
func IsTemporary(name string) bool {
	return strings.HasPrefix(name, TemporaryPrefix) && strings.HasSuffix(name, temporarySuffix)
}

// AttemptName returns a unique temporary name for one attempt to write a message. A later
// attempt fences an earlier one by removing its file, so a process that was frozen just before
// its rename has nothing to rename.
//
// Deprecated: For Fairlead's own use.
func AttemptName(id string) string { return TemporaryPrefix + id + "." + newSalt() + temporarySuffix }

func newSalt() string {
	var salt [4]byte
	_, _ = rand.Read(salt[:]) // never fails
	return hex.EncodeToString(salt[:])
}

// sharedName is the temporary name at ports whose attempts all use the same one.
func sharedName(id string) string { return TemporaryPrefix + id + temporarySuffix }

// linkingSuffix marks a temporary file that may also be linked under its final name.
const linkingSuffix = ".linking" + temporarySuffix

// LinkingName returns the name of a temporary file while it is being hard-linked to its final
// name. The file briefly has both names, and an ordinary temporary name would wrongly prove that
// the message has not arrived.
//
// Deprecated: For Fairlead's own use.
func LinkingName(temp string) string {
	return strings.TrimSuffix(temp, temporarySuffix) + linkingSuffix
}

// IsAttemptOf reports whether name has the form that AttemptName returns for id.
//
// Deprecated: For Fairlead's own use.
func IsAttemptOf(name, id string) bool {
	return strings.HasPrefix(name, TemporaryPrefix+id+".") && strings.HasSuffix(name, temporarySuffix)
}

// TakenAway returns the error for a confirmed upload that disappeared before its rename. The
// consumer probably picks up files regardless of their names, so the message may have arrived.
//
// Deprecated: For Fairlead's own use.
func TakenAway(temp string) error {
	return fmt.Errorf("%s was uploaded completely but disappeared before its rename, so the receiver may already have it, and may have taken empty marker files too; make the receiver and cleanup jobs ignore names that start with %s, or set temporary_directory; if this user cannot see uploaded files (FTP needs SIZE), set write_only", temp, TemporaryPrefix)
}

// FinalName returns the file name for a message. It is the same on every attempt, because `now`
// is the timestamp in the message ID. Errors are [sdk.Permanent].
//
// Deprecated: For Fairlead's own use.
func FinalName(t sdk.Template, m *sdk.Message) (string, error) {
	made, err := IDTime(m.ID)
	if err != nil {
		return "", sdk.Permanent(err)
	}
	name, err := t.Expand(m, made)
	if err != nil {
		return "", err
	}
	if err := CheckName(name); err != nil {
		return "", sdk.Permanent(fmt.Errorf("name %q, from %q: %w", name, t, err))
	}
	return name, nil
}

// CheckName rejects final names that would escape the directory, break a protocol command, or
// look like a temporary file. Part of the name may come from an untrusted sender.
//
// Deprecated: For Fairlead's own use.
func CheckName(name string) error {
	switch {
	case name == "" || name == "." || name == "..":
		return errors.New("is not a valid file name")
	case strings.ContainsAny(name, "/\\"):
		return errors.New("contains a slash or backslash; a file name cannot include a directory")
	case strings.ContainsFunc(name, func(r rune) bool { return r < ' ' || r == 0x7f }):
		return errors.New("contains a control character")
	case strings.HasPrefix(name, TemporaryPrefix):
		return fmt.Errorf("starts with %s, which is reserved for temporary files", TemporaryPrefix)
	case len(name) > nameMax:
		return fmt.Errorf("is %d bytes long; the limit is %d", len(name), nameMax)
	}
	return nil
}

// IDTime returns the creation time of a message ID, to the millisecond. IDs are UUIDv7 (RFC
// 9562, section 5.7).
//
// Deprecated: For Fairlead's own use.
func IDTime(id string) (time.Time, error) {
	u, err := uuid.Parse(id)
	if err != nil {
		return time.Time{}, fmt.Errorf("message ID %q: %w", id, err)
	}
	if u.Version() != 7 {
		return time.Time{}, fmt.Errorf("message ID %q is a UUID of version %d, want 7", id, u.Version())
	}
	var ms int64
	for _, b := range u[:6] {
		ms = ms<<8 | int64(b)
	}
	return time.UnixMilli(ms), nil
}
