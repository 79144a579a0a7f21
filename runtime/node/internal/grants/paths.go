package grants

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/internal/lib/confine"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// Confinement keeps the paths of one endpoint or step within its application's directories. The
// zero value confines nothing.
type Confinement struct {
	// Directories are the granted directories, and Paths are the paths in them that the settings name.
	Directories, Paths []string
}

// Confinement returns the confinement of an endpoint or step with the given settings, as written.
//
// It leaves out a path that no directory grant covers, because an admin deployed it, and a file
// with a grant of its own, which may be a link like a granted directory.
func (s Set) Confinement(schema []byte, settings map[string]any) Confinement {
	var c Confinement
	var files Set
	for _, grant := range s {
		switch kind, value, _ := strings.Cut(grant, ":"); {
		case kind == Directory && value == "*":
			return Confinement{}
		case kind == Directory:
			c.Directories = append(c.Directories, value)
		case kind == File:
			files = append(files, grant)
		}
	}
	if len(c.Directories) == 0 {
		return Confinement{}
	}
	named := &collector{schemas: map[string]map[string]any{}}
	named.endpoint("", schema, settings, "")
	for _, u := range named.uses {
		isPath := u.kind == Directory || u.kind == File && !files.Allows(File, u.value)
		if isPath && s.Allows(Directory, u.value) {
			c.Paths = append(c.Paths, u.value)
		}
	}
	if len(c.Paths) == 0 {
		return Confinement{}
	}
	c.Paths = append(c.Paths, named.archives...)
	// A grant with a reference only applies to settings that have the same text.
	c.Directories = slices.DeleteFunc(c.Directories, func(dir string) bool { return isOpaque(dir) && !slices.Contains(c.Paths, dir) })
	return c
}

// Check resolves the references in the confinement, and returns the result. It returns an error if a
// link on this node takes one of the paths out of the directories.
func (c Confinement) Check(ctx context.Context, r config.Resolver) (resolved Confinement, err error) {
	if resolved.Directories, err = resolveAll(ctx, r, c.Directories); err != nil {
		return Confinement{}, err
	}
	if resolved.Paths, err = resolveAll(ctx, r, c.Paths); err != nil {
		return Confinement{}, err
	}
	for _, path := range resolved.Paths {
		if err := checkLinks(ctx, resolved.Directories, path); err != nil {
			return Confinement{}, errors.New(mask.Text(err.Error()))
		}
	}
	return resolved, nil
}

func resolveAll(ctx context.Context, r config.Resolver, paths []string) (resolved []string, err error) {
	for _, path := range paths {
		if path, err = r.Text(ctx, path); err != nil {
			return nil, err
		}
		resolved = append(resolved, fixedDir(path))
	}
	return resolved, nil
}

const linkCheckTimeout = 10 * time.Second

// linkChecks limits the goroutines that a hung mount can block to one per path.
var linkChecks singleflight.Group

func checkLinks(ctx context.Context, directories []string, path string) error {
	ctx, cancel := context.WithTimeout(ctx, linkCheckTimeout)
	defer cancel()
	key := path + "\x00" + strings.Join(directories, "\x00")
	select {
	case result := <-linkChecks.DoChan(key, func() (any, error) { return path, confine.Check(directories, path) }):
		return result.Err
	case <-ctx.Done():
		return fmt.Errorf("check %s for links: %w; check that its file system responds on this node", path, ctx.Err())
	}
}
