//go:build !linux

package handler

import "errors"

func memoryOf(int) (int64, error) {
	return 0, errors.New("reading another process's memory usage is supported only on Linux")
}
