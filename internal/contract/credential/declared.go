package credential

import "sync/atomic"

var declared atomic.Pointer[Names]

// Declare sets the user's names for the whole process, like the values in package mask, so that no
// log or error can miss them.
func Declare(names Names) { declared.Store(&names) }

// Declared returns the names of the last call to [Declare].
func Declared() Names {
	if names := declared.Load(); names != nil {
		return *names
	}
	return nil
}

// Includes reports whether a property, an option or a log attribute is a credential.
func (n Names) Includes(name string) bool { return IsName(name) || n.has(name) }
