package main

import (
	"io/fs"
	"math/bits"
	"time"

	"github.com/cloudsoda/go-smb2"

	"github.com/fairlead-io/fairlead/sdk/files"
)

// File attributes ([MS-FSCC], section 2.6).
const (
	attributeHidden = 0x2
	attributeSystem = 0x4
)

// fileInfo exposes the Windows attributes of a file to package files.
type fileInfo struct{ *smb2.FileStat }

var (
	_ files.Hideable = fileInfo{}
	_ files.Stamped  = fileInfo{}
)

func withAttributes(info fs.FileInfo) fs.FileInfo {
	if stat, ok := info.(*smb2.FileStat); ok {
		return fileInfo{stat}
	}
	return info
}

// Hidden implements [files.Hideable].
func (i fileInfo) Hidden() bool { return i.FileAttributes&(attributeHidden|attributeSystem) != 0 }

// Stamp implements [files.Stamped]. The two times are often equal, so one is rotated.
func (i fileInfo) Stamp() uint64 {
	return bits.RotateLeft64(uint64(i.CreationTime.UnixNano()), 32) ^ uint64(i.ChangeTime.UnixNano())
}

// changeTime is the [files.Location.ChangeTime]. A copy on Windows gets only a new creation time.
func changeTime(info fs.FileInfo) time.Time {
	if i, ok := info.(fileInfo); ok {
		return i.CreationTime
	}
	return time.Time{}
}
