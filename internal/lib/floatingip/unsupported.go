//go:build !linux

package floatingip

import (
	"errors"
	"runtime"
	"time"
)

// Refusal returns why this process cannot manage addresses.
func Refusal() string { return "runs " + runtime.GOOS + ", but a floating address needs Linux" }

// WithholdCapabilities does nothing on this platform.
func WithholdCapabilities() error { return nil }

// Renew is not supported on this platform.
func (Address) Renew(time.Duration) error { return errors.ErrUnsupported }

// Remove does nothing, because Renew never adds the address.
func (Address) Remove() error { return nil }

// CheckLink is not supported on this platform.
func (Address) CheckLink() error { return errors.ErrUnsupported }

// Announce is not supported on this platform.
func (Address) Announce() error { return errors.ErrUnsupported }
