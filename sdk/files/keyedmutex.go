package files

import (
	"context"
	"sync"
)

// KeyedMutex serializes operations on the same file. The zero value is ready to use and safe for
// concurrent use.
//
// Deprecated: For Fairlead's own use.
type KeyedMutex struct {
	mu    sync.Mutex
	files map[string]*keyLock
}

type keyLock struct {
	token chan struct{} // holds a token while unlocked
	users int           // the holder plus waiters
}

// Lock waits until it acquires the lock for file or ctx is canceled. On success, the caller must
// call done to unlock.
func (t *KeyedMutex) Lock(ctx context.Context, file string) (done func(), err error) {
	at := t.join(file)
	select {
	case <-at.token:
		return func() {
			at.token <- struct{}{}
			t.leave(file)
		}, nil
	case <-ctx.Done():
		t.leave(file)
		return nil, context.Cause(ctx)
	}
}

func (t *KeyedMutex) join(file string) *keyLock {
	t.mu.Lock()
	defer t.mu.Unlock()
	at := t.files[file]
	if at == nil {
		if t.files == nil {
			t.files = map[string]*keyLock{}
		}
		at = &keyLock{token: make(chan struct{}, 1)}
		at.token <- struct{}{}
		t.files[file] = at
	}
	at.users++
	return at
}

func (t *KeyedMutex) leave(file string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.files[file].users--; t.files[file].users == 0 {
		delete(t.files, file)
	}
}
