//go:build !linux

package bench

import (
	"errors"
	"testing"
)

func countEvents(*testing.B, []int, ...string) (func() int64, error) {
	return nil, errors.ErrUnsupported
}
