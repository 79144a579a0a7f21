//go:build !linux

package bench

import (
	"errors"
	"testing"
)

func countSyncs(*testing.B, []int) (func() int64, error) { return nil, errors.ErrUnsupported }
