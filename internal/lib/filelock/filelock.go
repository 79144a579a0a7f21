// Package filelock takes exclusive locks on files. A lock ends when its file is closed, even if the
// process is killed.
package filelock

import "errors"

// ErrHeld is returned if the file is already locked.
var ErrHeld = errors.New("the lock is held")
