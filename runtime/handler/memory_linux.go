package handler

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strconv"
)

// memoryOf returns the process's private resident memory in bytes. It excludes file-backed
// pages, which the kernel can reclaim. PID 0 means the runtime itself.
func memoryOf(pid int) (int64, error) {
	process := "self"
	if pid > 0 {
		process = strconv.Itoa(pid)
	}
	data, err := os.ReadFile("/proc/" + process + "/statm") // size, resident and shared pages, and more
	if err != nil {
		return 0, fmt.Errorf("read process memory usage: %w", err)
	}
	fields := bytes.Fields(data)
	if len(fields) < 3 {
		return 0, errors.New("read process memory usage: unexpected format in /proc")
	}
	resident, err1 := strconv.ParseInt(string(fields[1]), 10, 64)
	shared, err2 := strconv.ParseInt(string(fields[2]), 10, 64)
	return (resident - shared) * int64(os.Getpagesize()), errors.Join(err1, err2)
}
