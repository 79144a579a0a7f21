package files

// DirCache caches directories known to exist, so that they are not checked for every message.
// The zero value is ready to use and safe for concurrent use.
//
// Deprecated: For Fairlead's own use.
type DirCache struct{ known lruMap[bool] }

// Ensure calls ensure unless dir is cached, and caches dir on success.
func (k *DirCache) Ensure(dir string, ensure func() error) error {
	if k.known.get(dir) {
		return nil
	}
	if err := ensure(); err != nil {
		return err
	}
	k.known.update(dir, func(known *bool) { *known = true })
	return nil
}

// Forget evicts directories, typically after an error, so that they are checked again.
func (k *DirCache) Forget(dirs ...string) {
	for _, dir := range dirs {
		k.known.remove(dir)
	}
}
