package files

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
)

// Probe reports whether the message has been written.
//
//   - A file with the final name and the message's size and content proves arrival. If the name
//     contains the message ID and no other port sends the message, the size is enough.
//   - A temporary file without the final file proves absence, because a message arrives when its
//     last temporary file is renamed. A file that is being hard-linked proves nothing.
//   - If neither exists, the result is Unknown: either nothing was written, or a consumer has
//     already taken the file.
//   - An append leaves no evidence, so the result is Unknown, unless the name contains the message
//     ID. Then the file's size decides.
//   - A direct upload is Unknown: a file of the right size may still have gaps.
func (k *sink) Probe(ctx context.Context, m *sdk.Message) (sdk.Arrival, error) {
	at, err := k.placeOf(m)
	known := k.records.get(m.DeliveryID())
	absent := known.absent && (k.OneTemporary || known.isolated)
	if err != nil || absent {
		return sdk.Absent, nil // either Send rejects the message with a reason, or every attempt failed before it could arrive
	}
	if k.DirectUpload || k.Placement.WriteOnly {
		return sdk.Unknown, nil
	}
	arrival := sdk.Unknown
	err = session(ctx, k.server, false, func(on FileSystem) (bool, error) {
		if k.Placement.IfExists == ExistsAppend {
			arrival, err = k.on(on).probeAppended(ctx, at, m)
		} else {
			arrival, err = k.on(on).probe(ctx, at, m)
		}
		return true, k.on(on).isolate(ctx, at, beforeArrival(err))
	})
	if err != nil {
		return sdk.Unknown, beforeArrival(fmt.Errorf("probe %s: %w", at.Name, err))
	}
	m.ReportAnswer(k.Address, "")
	return arrival, nil
}

func (k *sink) probeAppended(ctx context.Context, at place, m *sdk.Message) (sdk.Arrival, error) {
	if !k.Name.Unique() {
		return sdk.Unknown, nil
	}
	target := path.Join(at.Directory, at.Name)
	info, err := k.statFinal(ctx, target)
	if errors.Is(err, fs.ErrNotExist) && len(at.bare) > 0 {
		target = path.Join(at.Directory, at.bare[0])
		info, err = k.statFinal(ctx, target)
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return sdk.Unknown, nil // a consumer may have taken it
	case err != nil:
		return sdk.Unknown, err
	case k.sizeOf(ctx, target, info, m.Body().Size) == m.Body().Size:
		if hasSiblings(m) {
			if same, err := k.sameContent(ctx, target, m, true); !same || err != nil {
				return sdk.Unknown, err
			}
		}
		m.ReportWritten(target)
		return sdk.Arrived, nil
	}
	return sdk.Absent, nil // the next attempt starts over
}

func (k *sink) probe(ctx context.Context, at place, m *sdk.Message) (sdk.Arrival, error) {
	// Check temporary files first, so that a file renamed between the two checks is found by the
	// second.
	temps, _, err := k.temps(ctx, at, m.DeliveryID())
	if err != nil {
		return sdk.Unknown, err
	}
	// If all attempts share one temporary name and that file exists, the last attempt did not
	// rename it. A file under a final name that other messages also use then belongs to another
	// message.
	there, err := k.arrived(ctx, at, m, !k.OneTemporary || len(temps) == 0)
	switch {
	case err != nil:
		return sdk.Unknown, err
	case there:
		return sdk.Arrived, k.removeTemps(ctx, at, m.DeliveryID())
	case len(temps) == 0:
		return sdk.Unknown, nil
	}
	k.setLeftovers(m.DeliveryID(), true)
	if slices.ContainsFunc(temps, func(t attempt) bool { return strings.HasSuffix(t.path, linkingSuffix) }) {
		return sdk.Unknown, nil
	}
	return sdk.Absent, k.restoreOriginals(ctx, at, m.DeliveryID()) // restore now, because the message may never be retried
}

// arrived checks each possible final name for the message's file. Names that other messages also
// use are checked only if shared is set.
func (k *sink) arrived(ctx context.Context, at place, m *sdk.Message, shared bool) (bool, error) {
	for _, name := range append(at.Names(), at.bare...) {
		unique := k.Name.Unique() || name != at.Name
		if !unique && !shared {
			continue
		}
		target := path.Join(at.Directory, name)
		there, err := k.hasContent(ctx, target, unique, m)
		if there {
			err = k.syncNames(ctx, at.Directory) // the attempt may have ended before its own sync
		}
		if err != nil {
			return false, err
		}
		if there {
			m.ReportWritten(target)
			return true, nil
		}
	}
	return false, nil
}

// hasContent reports whether target is a file with the message's content. If the port replaces
// files, any such file counts, because rewriting it would change nothing.
func (k *sink) hasContent(ctx context.Context, target string, unique bool, m *sdk.Message) (bool, error) {
	info, err := k.statFinal(ctx, target)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil || !info.Mode().IsRegular() {
		return false, err
	}
	if k.SizeIs == sdk.Estimated {
		return unique, nil
	}
	if k.sizeOf(ctx, target, info, m.Body().Size) != m.Body().Size {
		return false, nil
	}
	if unique && !hasSiblings(m) {
		return true, nil
	}
	if !unique {
		if made, err := k.madeFor(ctx, m, target, info); !made || err != nil {
			return false, err
		}
	}
	return k.sameContent(ctx, target, m, unique)
}

// sameContent compares a file with the message. It returns ifUnreadable if the file cannot be read.
func (k *sink) sameContent(ctx context.Context, target string, m *sdk.Message, ifUnreadable bool) (bool, error) {
	if same, known, err := k.sameByServer(ctx, target, m); known || err != nil {
		return same, err
	}
	want, err := contentSum(m.Body())
	if err != nil {
		return false, err
	}
	file, err := openSized(ctx, k.server, target, 0, m.Body().Size)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) { // a drop box forbids downloads
		return ifUnreadable, nil
	}
	if err != nil {
		return false, err
	}
	sum := sha256.New()
	_, err = io.Copy(sum, file)
	if err := errors.Join(err, file.Close()); err != nil {
		return false, err
	}
	return bytes.Equal(sum.Sum(nil), want), nil
}

// madeFor reports whether the file is at least as new as the message.
func (k *sink) madeFor(ctx context.Context, m *sdk.Message, target string, info fs.FileInfo) (bool, error) {
	known, err := statListed(ctx, k.server, path.Dir(target), []fs.FileInfo{info})
	if err != nil || known[0] == nil {
		return false, err
	}
	at := known[0].ModTime()
	return at.IsZero() || k.Placement.MadeFor(m, at, k.TimePrecision), nil
}

func contentSum(part *sdk.MessagePart) ([]byte, error) {
	if len(part.SHA256) == sha256.Size {
		return part.SHA256, nil
	}
	content, err := part.Open()
	if err != nil {
		return nil, fmt.Errorf("open content: %w", err)
	}
	defer content.Close()
	sum := sha256.New()
	if _, err := io.Copy(sum, content); err != nil {
		return nil, fmt.Errorf("read content: %w", err)
	}
	return sum.Sum(nil), nil
}
