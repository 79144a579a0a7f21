package spooldir

import "golang.org/x/sys/windows"

// Space returns how many bytes this process may still write to dir, and the size of its volume.
// ok is false if that is unknown.
func Space(dir string) (free, total uint64, ok bool) {
	path, err := windows.UTF16PtrFromString(dir)
	if err != nil || windows.GetDiskFreeSpaceEx(path, &free, &total, nil) != nil {
		return 0, 0, false
	}
	return free, total, true
}
