package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// checkedNames is the connection pool of a send port. It refuses names that Windows treats
// specially. A receive location reads whatever the server lists.
type checkedNames struct{ *files.Connections }

var _ files.NameChecker = checkedNames{}

// CheckName implements [files.NameChecker].
func (checkedNames) CheckName(name string) error {
	if err := checkElements(name); err != nil {
		return sdk.Permanent(fmt.Errorf("%w; change the port's name or directory, or rename the file at its source", err))
	}
	return nil
}

// checkElements checks each name in a path against the rules of Windows.
func checkElements(name string) error {
	for element := range strings.SplitSeq(inShare(name), "/") {
		if err := files.CheckWindowsName(element); err != nil {
			return fmt.Errorf("%q %w", element, err)
		}
	}
	return nil
}

// checkTemplate rejects a path that is invalid whatever the message's properties are.
func checkTemplate(property string, t sdk.Template) error {
	m := &sdk.Message{ID: "x", Context: map[string]string{}}
	for _, name := range t.Properties() {
		m.Context[name] = "x"
	}
	sample, err := t.Expand(m, time.Now())
	if err != nil {
		return nil //nolint:nilerr // the port reports this for each message
	}
	return checkSample(property, sample)
}

// checkSample checks one value of a property. It ignores backslashes, which have their own error.
func checkSample(property, sample string) error {
	if err := checkElements(sample); err != nil && !strings.Contains(sample, `\`) {
		return sdk.PropertyErrorf(property, "yields an invalid name: %v", err)
	}
	return nil
}

// explainVeto replaces a "not found" error for a new name in an existing directory. That is how
// Samba refuses the names in its veto files setting.
func (s *share) explainVeto(ctx context.Context, name string, err error) error {
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if dir, statErr := s.WithContext(ctx).Stat(inShare(path.Dir(name))); statErr != nil || !dir.IsDir() {
		return err
	}
	base := path.Base(name)
	vetoed := fmt.Errorf("the server refuses the name %q although its directory exists; check the veto files setting of Samba", base)
	switch {
	case strings.HasPrefix(base, files.TemporaryPrefix):
		return files.Refused(fmt.Errorf("%w, or set temporary_names: visible", vetoed))
	case strings.HasPrefix(base, files.Visible(files.TemporaryPrefix)):
		return files.Refused(fmt.Errorf("%w, or set temporary_names: short", vetoed))
	case isShortName(base):
		return files.Refused(vetoed)
	}
	return files.Counted(files.Refused(vetoed)) // other names may be allowed
}
