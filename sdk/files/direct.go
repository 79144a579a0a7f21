package files

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
)

// UploadMode holds the direct_upload property, for a send port whose server is an [Overwriter].
type UploadMode struct {
	DirectUpload bool `json:"direct_upload" jsonschema:"default=false" jsonschema_description:"Upload straight to the final name, for servers that cannot rename, such as those in front of an object store. Consumers may see a partial file, and after a failure the port's in_doubt setting decides. Requires if_exists: replace."`
}

// Conflicts returns an [sdk.PropertyError] for each property that needs a temporary file. own
// reports which of the adapter's own such properties are set.
func (u UploadMode) Conflicts(p Placement, own map[string]bool) []error {
	if !u.DirectUpload {
		return nil
	}
	var errs []error
	if p.IfExists != ExistsReplace {
		errs = append(errs, sdk.PropertyErrorf("if_exists", "must be replace with direct_upload, because a retry overwrites a partial upload; to keep every file, put {{fairlead.id}} in the name"))
	}
	common := map[string]bool{"mode": p.Mode != "", "keep_time": p.KeepTime}
	for _, properties := range []map[string]bool{common, own} {
		for property, set := range properties {
			if set {
				errs = append(errs, sdk.PropertyErrorf(property, "conflicts with direct_upload, which writes no temporary file; remove one of them"))
			}
		}
	}
	return errs
}

// sendDirect uploads a message under its final name. Every attempt writes the whole file.
func (k *sink) sendDirect(ctx context.Context, m *sdk.Message, at place) error {
	if err := CheckContent(m.Body()); err != nil {
		return err
	}
	target := path.Join(at.Directory, at.Name)
	unlock, err := writeLocks.Lock(ctx, k.Server+" "+strings.ToLower(target))
	if err != nil {
		return sdk.Disconnected(err)
	}
	defer unlock()
	return k.inOrder(ctx, k.newStaged(m, at, false), target, m, func() error {
		return k.writeDirect(ctx, m, target)
	})
}

// writeDirect writes the checksum file last, so that consumers can use it as a done file.
func (k *sink) writeDirect(ctx context.Context, m *sdk.Message, target string) error {
	content, err := m.Body().Open()
	if err != nil {
		return sdk.Disconnected(fmt.Errorf("open content: %w", err))
	}
	defer content.Close()
	sidecar := k.Placement.SidecarName(target)
	if err := k.removeOldSidecar(ctx, sidecar); err != nil {
		return err
	}
	sums := NewSums(k.Placement.Checksum)
	if err := k.overwrite(ctx, target, io.TeeReader(content, sums), m.Body().Size); err != nil {
		return err
	}
	if sidecar != "" {
		line := k.Placement.Sidecar(path.Base(target), sums)
		if err := k.overwrite(ctx, sidecar, bytes.NewReader(line), int64(len(line))); err != nil {
			return inDoubtAfter(err, fmt.Errorf("%s was uploaded, but its checksum file failed: %v", target, err))
		}
	}
	m.ReportWritten(target)
	return nil
}

// removeOldSidecar keeps an earlier file's checksum from announcing an unfinished upload.
func (k *sink) removeOldSidecar(ctx context.Context, sidecar string) error {
	if sidecar == "" || k.Placement.WriteOnly {
		return nil
	}
	if _, err := k.statFinal(ctx, sidecar); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := k.server.Remove(ctx, sidecar); err != nil { // FTP reports a denial like a missing file
		return beforeArrival(fmt.Errorf("remove the old checksum file %s: %w; allow the user to delete it, or set write_only: true", sidecar, err))
	}
	return nil
}

// overwrite writes a file in place. Once the file is open, an error leaves the message in doubt.
func (k *sink) overwrite(ctx context.Context, target string, content io.Reader, size int64) error {
	file, err := openToOverwrite(ctx, k.server, target)
	if err != nil {
		return k.explainUnopened(ctx, target, err)
	}
	if err := copyAll(file, content, size); err != nil {
		_ = file.Close() // the write error matters more
		return k.failedWrite(ctx, target, 0, err)
	}
	if err := file.Close(); err != nil {
		return k.failedWrite(ctx, target, 0, err)
	}
	if err := k.confirmStored(ctx, target, size); err != nil {
		return inDoubtAfter(err, fmt.Errorf("verify the upload of %s: %v; check that the server can store the file, "+
			"or set write_only: true if it hides or removes files as soon as they arrive", target, err))
	}
	return nil
}

// explainUnopened makes the port wait, unless an existing file blocks only this message's name.
func (k *sink) explainUnopened(ctx context.Context, target string, err error) error {
	refused := isRefusal(err) && !sdk.IsDisconnected(err)
	if refused && len(k.Name.Properties()) > 0 {
		if _, statErr := k.statFinal(ctx, target); statErr == nil {
			return isolated(fmt.Errorf("overwrite %s: %w; remove the file, or allow the user to overwrite it", target, err))
		}
	}
	return beforeArrival(fmt.Errorf("create %s: %w%s", target, err, remedy(err)))
}

// confirmStored checks an upload's size. MinIO confirms an upload that its store has refused.
func (k *sink) confirmStored(ctx context.Context, target string, size int64) error {
	if k.Placement.WriteOnly {
		return nil
	}
	info, err := k.server.Stat(ctx, target)
	switch {
	case err != nil:
		return err
	case info.IsDir():
		return fs.ErrNotExist
	case k.SizeIs == sdk.Estimated:
		return nil
	}
	if has := k.sizeOf(ctx, target, info, size); has != size {
		return Refused(fmt.Errorf("the server has %d of %d bytes", has, size))
	}
	return nil
}

// testDirectUpload is [WriteTest] without the rename.
func (k *sink) testDirectUpload(ctx context.Context, x *sdk.Examination, dir string) error {
	const content = "test\n"
	name := path.Join(dir, AttemptName("write-test"))
	err := session(ctx, k.server, false, func(on FileSystem) (bool, error) {
		return false, k.on(on).overwrite(ctx, name, strings.NewReader(content), int64(len(content)))
	})
	removeErr := removeIfThere(ctx, k.server, name)
	if err != nil {
		return fmt.Errorf("write test: %w", errors.Join(err, removeErr))
	}
	if removeErr != nil {
		x.Warn("cannot remove the write test file %s: %v", name, removeErr)
	}
	x.Step("write test", "wrote "+name)
	return nil
}
