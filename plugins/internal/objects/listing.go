package objects

import (
	"context"
	"maps"
	"path"
	"strings"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/fairlead-io/fairlead/sdk/files"
)

// maxUnwanted limits the objects that a listing returns from directories that the location does not
// read, such as move_to. It is one page on S3.
const maxUnwanted = 1000

// snapshot holds the entries of the directories that a poll has listed ahead, by prefix.
type snapshot map[string][]Object

type snapshotKey struct{}

// withSnapshot starts a poll. The context carries the snapshot, so no other call sees old entries.
func withSnapshot(ctx context.Context) context.Context {
	return context.WithValue(ctx, snapshotKey{}, snapshot{})
}

// add records an entry and the directories that lead to it. The listing's prefix must be in s.
func (s snapshot) add(parent string, o Object) {
	if _, known := s[parent]; !known {
		grandparent, _ := path.Split(strings.TrimSuffix(parent, "/"))
		s.add(grandparent, Object{Key: parent, Directory: true})
	}
	s[parent] = append(s[parent], o)
}

// lister lists a directory together with its subdirectories, because services bill each request.
type lister struct {
	store    Store
	filter   *files.Filter
	maxDepth int
	// root and archive are the prefixes of directory and move_to.
	root, archive string
	// shallow has the prefixes that must be listed without their subdirectories.
	shallow *lru.Cache[string, struct{}]
}

func newLister(location Location, store Store) (*lister, error) {
	filter, err := location.Filter()
	if err != nil {
		return nil, err
	}
	l := &lister{store: store, filter: filter, maxDepth: location.MaxDepth, root: prefixOf(location.Directory)}
	l.archive = prefixOf(location.Archive("/" + l.root))
	l.shallow, _ = lru.New[string, struct{}](maxRemembered) // fails only for a size below 1
	return l, nil
}

// list has the result of [Store.List].
func (l *lister) list(ctx context.Context, prefix string, each func(Object)) error {
	ahead, polling := ctx.Value(snapshotKey{}).(snapshot)
	_, listed := ahead[prefix]
	needed := polling && !listed
	if needed && l.descends(prefix) {
		found, err := l.listTree(ctx, prefix)
		if err != nil {
			return err
		}
		maps.Copy(ahead, found)
	}
	entries, listed := ahead[prefix]
	if !listed {
		err := l.store.List(ctx, prefix, each)
		if isDenied(err) { // the delimiter makes no difference after all
			l.shallow.Remove(prefix)
		}
		return err
	}
	delete(ahead, prefix) // a caller that asks again wants to see changes
	for _, o := range entries {
		each(o)
	}
	return nil
}

// descends reports whether to list a prefix with its subdirectories.
func (l *lister) descends(prefix string) bool {
	depth := strings.Count(strings.TrimPrefix(prefix, l.root), "/")
	return depth < l.maxDepth && !l.shallow.Contains(prefix)
}

// listTree returns all directories at and below prefix. It returns none if that is wasteful, or if
// a policy allows only listings with a delimiter.
func (l *lister) listTree(ctx context.Context, prefix string) (snapshot, error) {
	found := snapshot{prefix: nil}
	unwanted := 0
	err := l.store.ListAll(ctx, prefix, func(o Object) bool {
		parent, _ := path.Split(o.Key)
		if !strings.HasPrefix(parent, prefix) {
			parent = prefix // reported as an odd name
		}
		found.add(parent, o)
		if !l.reads(ctx, parent) {
			unwanted++
		}
		return unwanted < maxUnwanted
	})
	if unwanted >= maxUnwanted || isDenied(err) {
		l.shallow.Add(prefix, struct{}{})
		return nil, nil
	}
	return found, err
}

// reads reports whether a poll visits a directory, by walking a tree that has only the path to it.
func (l *lister) reads(ctx context.Context, prefix string) (reached bool) {
	rest := strings.TrimPrefix(prefix, l.root)
	next := func(context.Context, string) ([]string, error) {
		name, below, more := strings.Cut(rest, "/")
		if !more {
			reached = true
			return nil, nil
		}
		rest = below
		return []string{name}, nil
	}
	isArchive := func(dir string) bool { return l.root+dir+"/" == l.archive }
	_ = l.filter.Walk(ctx, next, isArchive) // next never fails
	return reached
}
