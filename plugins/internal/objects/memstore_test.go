package objects_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/plugins/internal/objects"
	"github.com/fairlead-io/fairlead/sdk"
)

var (
	errLost     = sdk.Unanswered(errors.New("connection reset"))
	errMissing  = response(http.StatusNotFound, 0)
	errNoUpload = response(http.StatusNotFound, objects.MissingUpload)
	errConflict = response(http.StatusPreconditionFailed, 0)
	errDenied   = response(http.StatusForbidden, 0)
)

func response(status int, cause objects.Cause) error {
	return objects.ResponseError(&http.Response{StatusCode: status}, cause, "")
}

// memStore is an in-memory bucket that behaves like S3.
type memStore struct {
	mu      sync.Mutex
	objects map[string]memObject
	uploads map[string]memUpload // by ID
	// before and after hold a hook for the next call of a method, by the method's name. An error from
	// before prevents the request. An error from after replaces its response.
	before, after     map[string]func() error
	ignoresConditions bool
	denied            []string // methods
	calls             []string
}

type memObject struct {
	objects.Object
	content string
}

type memUpload struct {
	objects.Upload
	parts map[string]string // by ID
}

func newStore() *memStore {
	return &memStore{
		objects: map[string]memObject{}, uploads: map[string]memUpload{},
		before: map[string]func() error{}, after: map[string]func() error{},
	}
}

func (s *memStore) fail(method string, err error) { s.before[method] = func() error { return err } }

// deny replaces the bucket's policy.
func (s *memStore) deny(methods ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.denied = methods
}

func (s *memStore) loseResponse(method string) { s.after[method] = func() error { return errLost } }

// writeBefore simulates another client that writes just before the next call of a method.
func (s *memStore) writeBefore(method, key, content string) {
	s.before[method] = func() error {
		s.set(key, content, nil)
		return nil
	}
}

func (s *memStore) set(key, content string, metadata map[string]string) {
	etag := fmt.Sprintf("%x", sha256.Sum256([]byte(content)))
	o := objects.Object{Key: key, Size: int64(len(content)), Modified: time.Now(), ETag: etag, Metadata: metadata}
	s.objects[key] = memObject{o, content}
}

// holds checks the contents of all objects, in the order of their keys.
func (s *memStore) holds(t *testing.T, want ...string) {
	t.Helper()
	var got []string
	for _, key := range slices.Sorted(maps.Keys(s.objects)) {
		got = append(got, s.objects[key].content)
	}
	if !slices.Equal(got, want) {
		t.Fatalf("the store holds %.40q, want %.40q", got, want)
	}
}

// do runs a request between its hooks.
func (s *memStore) do(method string, request func() error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.calls = append(s.calls, method)
	if slices.Contains(s.denied, method) {
		return errDenied
	}
	steps := []func() error{s.before[method], request, s.after[method]}
	delete(s.before, method)
	delete(s.after, method)
	for _, step := range steps {
		if step == nil {
			continue
		}
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

func (s *memStore) conflicts(key, etag string) bool {
	return !s.ignoresConditions && s.objects[key].ETag != etag
}

// withObject runs a request on an existing object, if it has the ETag or that is empty.
func (s *memStore) withObject(method, key, etag string, request func(memObject)) error {
	return s.do(method, func() error {
		o, ok := s.objects[key]
		if !ok {
			return errMissing
		}
		if etag != "" && s.conflicts(key, etag) {
			return errConflict
		}
		request(o)
		return nil
	})
}

// withUpload runs a request on an existing upload.
func (s *memStore) withUpload(method string, u objects.Upload, request func(parts map[string]string) error) error {
	return s.do(method, func() error {
		upload, ok := s.uploads[u.ID]
		if !ok {
			return errNoUpload
		}
		return request(upload.parts)
	})
}

func (s *memStore) List(_ context.Context, prefix string, each func(objects.Object)) error {
	return s.do("List", func() error {
		directories := map[string]bool{}
		for key, o := range s.objects {
			rest, ok := strings.CutPrefix(key, prefix)
			if !ok {
				continue
			}
			name, _, nested := strings.Cut(rest, "/")
			if !nested {
				each(o.Object)
			} else if !directories[name] {
				directories[name] = true
				each(objects.Object{Key: prefix + name + "/", Directory: true})
			}
		}
		return nil
	})
}

func (s *memStore) ListAll(_ context.Context, prefix string, each func(objects.Object) bool) error {
	return s.do("ListAll", func() error {
		for _, key := range slices.Sorted(maps.Keys(s.objects)) {
			if strings.HasPrefix(key, prefix) && !each(s.objects[key].Object) {
				break
			}
		}
		return nil
	})
}

func (s *memStore) Stat(_ context.Context, key string) (found objects.Object, err error) {
	err = s.withObject("Stat", key, "", func(o memObject) { found = o.Object })
	return found, err
}

func (s *memStore) Get(_ context.Context, key, etag string, offset int64) (body io.ReadCloser, actual string, err error) {
	err = s.withObject("Get", key, etag, func(o memObject) {
		body = io.NopCloser(strings.NewReader(o.content[offset:]))
		actual = o.ETag
	})
	return body, actual, err
}

func (s *memStore) Delete(_ context.Context, key, etag string) error {
	return s.withObject("Delete", key, etag, func(memObject) { delete(s.objects, key) })
}

func (s *memStore) Copy(_ context.Context, from objects.Object, to string) error {
	return s.do("Copy", func() error {
		if o, ok := s.objects[to]; ok && o.Metadata[objects.CopyKey] != from.Metadata[objects.CopyKey] {
			return fs.ErrExist
		}
		if s.conflicts(from.Key, from.ETag) {
			return errConflict
		}
		s.set(to, s.objects[from.Key].content, from.Metadata)
		return nil
	})
}

func (*memStore) Address() string { return "mem://bucket" }

func (s *memStore) Put(_ context.Context, w objects.Write, content []byte) error {
	return s.do("Put", func() error {
		if s.conflicts(w.Key, w.Replaces) {
			return errConflict
		}
		s.set(w.Key, string(content), w.Metadata)
		return nil
	})
}

func (s *memStore) Overwrite(_ context.Context, w objects.Write, content io.ReadSeeker, _ []byte) error {
	return s.do("Overwrite", func() error {
		all, err := io.ReadAll(content)
		s.set(w.Key, string(all), w.Metadata)
		return err
	})
}

func (s *memStore) Begin(_ context.Context, w objects.Write) (objects.Upload, error) {
	u := objects.Upload{Key: w.Key, ID: uuid.NewString(), Started: time.Now()}
	return u, s.do("Begin", func() error {
		s.uploads[u.ID] = memUpload{u, map[string]string{}}
		return nil
	})
}

func (s *memStore) Mark(ctx context.Context, key string) (objects.Upload, error) {
	return s.Begin(ctx, objects.Write{Key: key})
}

func (s *memStore) PutPart(_ context.Context, u objects.Upload, number int, content []byte) (string, error) {
	id := fmt.Sprintf("%05d", number)
	return id, s.withUpload("PutPart", u, func(parts map[string]string) error {
		parts[id] = string(content)
		return nil
	})
}

func (s *memStore) Parts(_ context.Context, u objects.Upload) (ids []string, err error) {
	err = s.withUpload("Parts", u, func(parts map[string]string) error {
		ids = slices.Sorted(maps.Keys(parts))
		return nil
	})
	return ids, err
}

func (s *memStore) Complete(_ context.Context, u objects.Upload, w objects.Write, ids []string) error {
	return s.withUpload("Complete", u, func(parts map[string]string) error {
		if s.conflicts(w.Key, w.Replaces) {
			return errConflict
		}
		var content strings.Builder
		for _, id := range ids {
			content.WriteString(parts[id])
		}
		s.set(w.Key, content.String(), w.Metadata)
		delete(s.uploads, u.ID)
		return nil
	})
}

func (s *memStore) Abort(_ context.Context, u objects.Upload) error {
	return s.withUpload("Abort", u, func(map[string]string) error {
		delete(s.uploads, u.ID)
		return nil
	})
}

func (s *memStore) Uploads(_ context.Context, prefix string, each func(objects.Upload)) error {
	return s.do("Uploads", func() error {
		for _, u := range s.uploads {
			if strings.HasPrefix(u.Key, prefix) {
				each(u.Upload)
			}
		}
		return nil
	})
}

func (s *memStore) Close() error { return nil }
