package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/sdk"
)

// safeAge is how long a temporary file must survive. A cleanup job may remove older ones.
const safeAge = time.Minute

// pausedDirectory has a consumer that takes temporary files, and would get empty and partial files.
// The first loss pauses uploads to the directory. They resume if an empty test file survives, so
// that a one-time cleanup does not stop the port. The directory's lock guards it.
type pausedDirectory struct {
	taken     string // the first file
	testFile  string
	testedAt  time.Time // zero until testFile exists
	confirmed bool      // testFile was taken too
}

// pause records that another program has taken a file of s.
func (k *sink) pause(s *staged, name string) {
	first := &pausedDirectory{taken: serverName(s.names, name), testFile: path.Join(s.temporary, sharedName(uuid.NewString()))}
	k.paused.update(s.temporary, func(p **pausedDirectory) { *p = cmp.Or(*p, first) })
}

// checkNotTaken returns an error while uploads to dir are paused.
func (k *sink) checkNotTaken(ctx context.Context, dir string) error {
	if k.paused.get(dir) == nil {
		return nil
	}
	done, err := k.locks.Lock(ctx, dir)
	if err != nil {
		return sdk.Disconnected(err)
	}
	defer done()
	p := k.paused.get(dir)
	if p == nil {
		return nil
	}
	survived, err := k.testSurvival(ctx, p)
	if survived {
		k.paused.remove(dir)
		k.lostUploads.Store(0)
	}
	if survived || err != nil {
		return beforeArrival(err)
	}
	next := "uploads resume if a test file stays for one minute"
	if p.confirmed {
		next = "then restart the host"
	}
	err = fmt.Errorf("uploads are paused because another program took the temporary file %s; the receiver may have empty marker files or partial files; "+
		"make it ignore temporary names, or set temporary_directory; %s", Text(p.taken), next)
	if k.hasOwnDirectories() && k.TemporaryDirectory == "" {
		return isolated(err)
	}
	return sdk.Throttled(err, 0) // no message is at fault, even while staged ones are still published
}

// testSurvival creates or checks the test file, and reports whether it has reached safeAge.
func (k *sink) testSurvival(ctx context.Context, p *pausedDirectory) (bool, error) {
	if p.confirmed {
		return false, nil
	}
	if p.testedAt.IsZero() {
		if err := createEmpty(ctx, k.server, p.testFile); err != nil && !errors.Is(isFree(ctx, k.server, p.testFile), fs.ErrExist) {
			return false, fmt.Errorf("create the test file %s: %w%s", p.testFile, err, remedy(err))
		}
		p.testedAt = time.Now()
		return false, nil
	}
	there, err := k.exists(ctx, p.testFile)
	if err == nil && !there {
		err = k.checkDirectory(ctx, path.Dir(p.testFile))
		p.confirmed = err == nil
	}
	if !there || time.Since(p.testedAt) < safeAge {
		return false, err
	}
	_ = k.server.Remove(ctx, p.testFile) // a leftover is harmless, as the test has shown
	return true, nil
}
