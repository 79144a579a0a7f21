package files_test

import (
	"context"
	"io"
	"io/fs"
	"os"
	"testing"

	"github.com/fairlead-io/fairlead/sdk/files"
)

// draining is a server that writes the data of a broken upload only when the next one begins.
type draining struct {
	styledFolder
	upload    *os.File
	data      string
	removeErr error
}

func (d draining) Append(ctx context.Context, path string, size int64) (io.WriteCloser, error) {
	if _, err := d.upload.WriteString(d.data); err != nil {
		return nil, err
	}
	return d.styledFolder.Append(ctx, path, size)
}

func (d draining) Remove(ctx context.Context, path string) error {
	if d.removeErr != nil {
		return d.removeErr
	}
	return d.styledFolder.Remove(ctx, path)
}

func TestRepeatedAppendIsNotMixedWithAnEarlierAttempt(t *testing.T) {
	const order = "a whole order"
	for name, c := range map[string]struct {
		late      string
		removeErr error
		arrives   bool
	}{
		"late data":                    {order, nil, true},
		"no late data, may not delete": {"", files.Refused(fs.ErrPermission), true},
		"late data, may not delete":    {order, files.Refused(fs.ErrPermission), false},
	} {
		t.Run(name, func(t *testing.T) {
			d, m := newDisk(t), newMessage(t, order)
			server := styledFolder{folder{d.dir}, replaces}
			upload, err := os.OpenFile(server.at(m.ID), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
			if err != nil {
				t.Fatal(err)
			}
			defer upload.Close()
			m.Attempted = true
			err = newSink(t, draining{server, upload, c.late, c.removeErr}, "{{fairlead.id}}", files.ExistsAppend).Send(t.Context(), m)
			got := string(d.received(t)[0].Content)
			if (err == nil) != c.arrives || (got == order) != c.arrives {
				t.Errorf("send returned %v, and the file has %q", err, got)
			}
		})
	}
}
