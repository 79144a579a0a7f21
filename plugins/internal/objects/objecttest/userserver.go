package objecttest

import (
	"errors"
	"io/fs"
	"path"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/userserver"
	"github.com/fairlead-io/fairlead/plugins/internal/objects"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// OnUserServer runs the tests in a new directory on a user's server, and then removes it.
func (s Suite) OnUserServer(t *testing.T, properties Properties) {
	parent, _ := properties["directory"].(string)
	s.Root = path.Join("/", parent, userserver.NewName())[1:] + "/"
	s.Login = func(string) Properties { return properties }
	if !adaptertest.InSecondProcess() {
		Equal(t, s.keys(t), "[]") // also stops at a wrong password or bucket
		defer s.removeRoot(t)
	}
	t.Run("permissions", s.Permissions)
	t.Run("conformance", s.Conformance)
}

// keys returns the keys of all objects below the root.
func (s Suite) keys(t *testing.T) (keys []string) {
	Check(t, s.Store.ListAll(t.Context(), s.Root, func(o objects.Object) bool {
		if strings.HasPrefix(o.Key, s.Root) && !o.Directory {
			keys = append(keys, o.Key)
		}
		return true
	}))
	return keys
}

func (s Suite) removeRoot(t *testing.T) {
	for _, key := range s.keys(t) {
		if err := s.Store.Delete(t.Context(), key, ""); !errors.Is(err, fs.ErrNotExist) {
			Check(t, err)
		}
	}
	folder{Suite: s, prefix: s.Root}.cleanUp(t)
}
