package files

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/fairlead-io/fairlead/sdk"
)

// writeLocks serializes appends and direct uploads to the same file across all send ports in the process.
var writeLocks KeyedMutex

// appendTo appends the content to target. Appended data is not labeled, so after the first byte
// is sent a probe cannot tell whether the message arrived, and any error leaves it in doubt.
// Earlier errors are marked as safe to retry. The exception is a name that contains the message
// ID: that file holds only this message, which makes append usable on servers that cannot
// rename.
func (k *sink) appendTo(ctx context.Context, m *sdk.Message, target string) error {
	if err := CheckContent(m.Body()); err != nil {
		return err
	}
	done, err := writeLocks.Lock(ctx, k.Server+" "+target)
	if err != nil {
		return sdk.Disconnected(err)
	}
	defer done()
	content, err := m.Body().Open()
	if err != nil {
		return sdk.Disconnected(fmt.Errorf("open content: %w", err))
	}
	defer content.Close()
	var size int64 // before the append
	info, err := k.server.Stat(ctx, target)
	switch {
	case err == nil && !info.Mode().IsRegular():
		if err := k.explainPhantom(ctx, target); err != nil {
			return err
		}
		return sdk.Permanent(fmt.Errorf("append to %s: not a regular file", target))
	case err == nil:
		size = k.sizeOf(ctx, target, info, -1) // the reported size may be too small, and appending there would overwrite data
	case !errors.Is(err, fs.ErrNotExist):
		return beforeArrival(fmt.Errorf("append to %s: %w", target, err))
	}
	exists := err == nil
	startsOver := exists && k.Name.Unique() && !isFirstAttempt(m)
	if startsOver && size == m.Body().Size && size > 0 {
		return nil // writes are sequential, so the earlier attempt is complete
	}
	if size != 0 && k.Name.Unique() && hasSiblings(m) && isFirstAttempt(m) {
		return sdk.Permanent(fmt.Errorf("another send port has already written this message to %s; give each port its own directory or name before you resume it", target))
	}
	if startsOver || size != 0 && k.Name.Unique() {
		if err := k.removePartial(ctx, target, size); err != nil {
			return err
		}
		size = 0
	}
	file, err := openToAppend(ctx, k.server, target, size)
	readOnly := exists && errors.Is(err, fs.ErrPermission)
	if readOnly && len(k.Name.Properties()) > 0 {
		return isolated(fmt.Errorf("append to %s: %w; check the user's permissions on the file", target, err))
	}
	if err != nil {
		return beforeArrival(fmt.Errorf("append to %s: %w%s", target, err, remedy(err)))
	}
	if err := copyAll(file, content, m.Body().Size); err != nil {
		_ = file.Close() // the write error matters more
		return k.failedWrite(ctx, target, size, err)
	}
	if err := file.Close(); err != nil {
		return k.failedWrite(ctx, target, size, err)
	}
	info, err = k.server.Stat(ctx, target)
	if err != nil {
		return partialWriteError(target, err)
	}
	want := size + m.Body().Size
	has := k.sizeOf(ctx, target, info, want)
	// A shared file may be larger because of other writers. A message's own file then mixes two attempts.
	mixed := startsOver && has > want && k.SizeIs != sdk.Estimated
	if has < want || mixed {
		return partialWriteError(target, Refused(fmt.Errorf("the file had %d bytes, %d were appended, and it now has %d", size, m.Body().Size, has)))
	}
	return nil
}

// removePartial removes the file that an earlier attempt left. It removes an empty one too, because
// the server may still be writing that attempt's data to it.
func (k *sink) removePartial(ctx context.Context, target string, size int64) error {
	err := removeIfThere(ctx, k.server, target)
	if err == nil {
		return nil
	}
	err = fmt.Errorf("remove %s, left by an earlier attempt: %w", target, err)
	switch {
	case !isRefusal(err):
		return sdk.Interrupted(err)
	case size == 0:
		return nil // the user may not delete, or the server reports a missing file as empty
	}
	return err
}

// failedWrite classifies a failed write to a file that had the given size. If the server had no
// space and the file has not grown, nothing arrived and the port can wait.
func (k *sink) failedWrite(ctx context.Context, target string, size int64, err error) error {
	if errors.Is(err, errNoSpace) {
		if info, statErr := k.server.Stat(ctx, target); statErr == nil && k.sizeOf(ctx, target, info, -1) == size {
			return sdk.Disconnected(fmt.Errorf("write to %s: %w", target, err))
		}
	}
	return partialWriteError(target, err)
}

// partialWriteError reports that some or all of the message may be in the file. It flattens err
// to drop the mark from copyAll, which claims that nothing arrived.
func partialWriteError(target string, err error) error {
	return inDoubtAfter(err, fmt.Errorf("write to %s: %v; the file may contain part of the message", target, err))
}
