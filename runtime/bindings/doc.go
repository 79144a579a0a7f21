// Package bindings converts exported BizTalk Server bindings to a commented deployment file.
//
// Settings that have a Fairlead equivalent are converted. Anything else that might matter
// becomes a [Note] with its file and line. Passwords are never copied; they become references to
// secrets that must be set before the file can be deployed. The package makes no connections and
// reads no other files.
package bindings
