package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/program"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/repeats"
	"github.com/fairlead-io/fairlead/sdk"
)

// watchInterval is the shortest pause between two checks of the parts folder.
const watchInterval = 50 * time.Millisecond

// watchParts returns an error once the parts folder breaks a limit, or nil when ctx is done.
func (s *step) watchParts(ctx context.Context, dir string) error {
	timer := time.NewTimer(watchInterval)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-timer.C:
		}
		began := time.Now()
		// The folder may be unreadable for a moment, because the program is recreating it.
		if _, err := s.listParts(dir); err != nil && !sdk.IsBusy(err) {
			return err
		}
		timer.Reset(max(watchInterval, 4*time.Since(began)))
	}
}

// listParts checks the parts folder against the limits, and returns the names in it, unsorted.
func (s *step) listParts(dir string) (names []string, err error) {
	f, err := os.Open(dir)
	if err != nil {
		return nil, program.SpoolError(err)
	}
	defer f.Close()
	var size int64
	for {
		entries, err := f.ReadDir(1024)
		if errors.Is(err, io.EOF) {
			return names, nil
		} else if err != nil {
			return nil, program.SpoolError(err)
		}
		for _, e := range entries {
			info, err := e.Info()
			if errors.Is(err, fs.ErrNotExist) { // a running program has renamed it
				continue
			} else if err != nil {
				return nil, program.SpoolError(err)
			}
			names, size = append(names, e.Name()), size+info.Size()
			switch {
			case !info.Mode().IsRegular():
				return nil, fmt.Errorf("%s created %q in $FAIRLEAD_PARTS, which is not a regular file; folders and links are not allowed there", s.Run[0], e.Name())
			case size > s.MaxOutput:
				return nil, s.tooLarge()
			case len(names) > s.MaxParts:
				return nil, fmt.Errorf("%s wrote more than %d parts; raise max_parts if that is expected", s.Run[0], s.MaxParts)
			}
		}
	}
}

func (s *step) collectParts(dir string, r result, diagnostics *program.Tail, guard *repeats.Guard, out *sdk.StepOutput) error {
	if info, err := os.Lstat(dir); errors.Is(err, fs.ErrNotExist) || err == nil && !info.IsDir() {
		return fmt.Errorf("%s removed $FAIRLEAD_PARTS; it must write its parts into that folder", s.Run[0])
	}
	names, err := s.listParts(dir)
	if err != nil {
		return err
	}
	slices.Sort(names) // every run must give the same order
	for _, name := range slices.Sorted(maps.Keys(r.Parts)) {
		if _, found := slices.BinarySearch(names, name); !found {
			return fmt.Errorf("%s described the part %q in $FAIRLEAD_RESULT, but did not write it to $FAIRLEAD_PARTS", s.Run[0], name)
		}
	}
	switch {
	case len(names) == 0 && s.AllowEmpty:
		out.Drop(s.Run[0] + " wrote no parts")
	case len(names) == 0:
		return diagnostics.Explain(s.Run[0] + " wrote no files to $FAIRLEAD_PARTS; check that the program recognizes the input")
	}
	for _, name := range names {
		d := r.Parts[name]
		part := sdk.StepPart{Name: cmp.Or(d.Name, name), Position: d.Position, ContentType: cmp.Or(d.ContentType, r.ContentType), Context: prefixed(d.Properties)}
		var w io.Writer
		if d.Error != "" {
			w = out.BadPart(part, errors.New(d.Error))
		} else {
			w = out.Part(part)
		}
		path := filepath.Join(dir, name)
		n, err := program.CopyFile(w, path)
		switch {
		case errors.Is(err, fs.ErrPermission):
			return fmt.Errorf("%s wrote the part %q without permission to read it", s.Run[0], name)
		case err != nil:
			return err
		case n == 0 && !s.AllowEmpty && d.Error == "":
			return fmt.Errorf("%s wrote the empty part %q; check the program and its input", s.Run[0], name)
		}
		if err := guard.CheckFile(path); err != nil {
			return err
		}
		_ = os.Remove(path) // frees the space early
	}
	return nil
}

func isEmptyDir(dir string) bool {
	f, err := os.Open(dir)
	if err != nil {
		return true
	}
	defer f.Close()
	names, _ := f.Readdirnames(1)
	return len(names) == 0
}
