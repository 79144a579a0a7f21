package objects

import (
	"context"
	"io"
	"path"
	"strings"
	"time"
)

// The metadata names have no separator: Azure forbids hyphens, and some proxies drop underscores.
const (
	// deliveryKey holds the ID of the delivery that wrote an object.
	deliveryKey = "fairleadid"
	// CopyKey identifies the object that a moved object is a copy of.
	CopyKey = "fairleadcopy"
)

// Store is a bucket or container. It is safe for concurrent use. Error responses are reported with
// [ResponseError]. A request that makes an object visible or deletes one is never retried.
type Store interface {
	// Address returns the URL of the bucket or container, without credentials.
	Address() string
	// List calls each for all objects and directories directly below prefix.
	List(ctx context.Context, prefix string, each func(Object)) error
	// ListAll calls each for the objects at any depth below prefix, until it returns false.
	ListAll(ctx context.Context, prefix string, each func(Object) bool) error
	Stat(ctx context.Context, key string) (Object, error)
	// Get reads an object from offset, if it has the ETag or that is empty. It returns the actual ETag.
	Get(ctx context.Context, key, etag string, offset int64) (io.ReadCloser, string, error)
	// Delete deletes an object, if it has the ETag or that is empty.
	Delete(ctx context.Context, key, etag string) error
	// Copy copies a version of an object and gives the copy from.Metadata. It returns fs.ErrExist if
	// the target exists with another value for CopyKey.
	Copy(ctx context.Context, from Object, to string) error
	// Put writes an object in one request.
	Put(ctx context.Context, w Write, content []byte) error
	// Overwrite writes an object in one request without a condition, so it ignores w.Replaces.
	Overwrite(ctx context.Context, w Write, content io.ReadSeeker, md5 []byte) error

	// Begin starts an upload.
	Begin(ctx context.Context, w Write) (Upload, error)
	// PutPart stores a part, numbered from 1, and returns its ID. An empty object has one empty part.
	PutPart(ctx context.Context, u Upload, number int, content []byte) (string, error)
	// Parts returns the IDs of an incomplete upload's parts, in order.
	Parts(ctx context.Context, u Upload) ([]string, error)
	// Complete turns an upload into an object.
	Complete(ctx context.Context, u Upload, w Write, parts []string) error
	// Abort removes an upload, if the service can. Success does not prove that it was incomplete.
	Abort(ctx context.Context, u Upload) error
	// Mark starts an upload that Uploads lists, and that Abort can always remove.
	Mark(ctx context.Context, key string) (Upload, error)
	// Uploads calls each for the incomplete uploads whose keys start with prefix.
	Uploads(ctx context.Context, prefix string, each func(Upload)) error

	Close() error
}

// Service describes how a kind of store behaves.
type Service struct {
	// Name is the adapter's name.
	Name string
	// ContentETags means that two uploads of the same content have the same ETag.
	ContentETags bool
	// DiscardsUploads means that writing to a key discards its other uploads, and that abandoned
	// uploads expire.
	DiscardsUploads bool
	// CreatesBuckets means that some servers create a missing bucket on the first write.
	CreatesBuckets bool
	Permissions    Permissions
}

// Object is one version of an object, or a directory.
type Object struct {
	Key      string
	Size     int64
	Modified time.Time
	// ETag has no quotes.
	ETag string
	// These are set only by List. Incomplete is for the target of an unfinished copy.
	Directory, Archived, Incomplete bool
	// Grows means that the object is visible while it is being written. It is set only by List.
	Grows bool
	// Metadata has lowercase names, and is set only by Stat.
	Metadata map[string]string
}

// Write describes a new object.
type Write struct {
	Key string
	// Replaces is the ETag that the key must have. If it is empty, the key must be free.
	Replaces    string
	ContentType string
	Metadata    map[string]string

	answer *string // see Confirm
}

// Confirm records how the server identified the object that it stored. version may be empty.
func (w Write) Confirm(etag, version string) {
	if w.answer != nil {
		*w.answer = answerOf(etag, version)
	}
}

func answerOf(etag, version string) string {
	var known []string
	if etag != "" {
		known = append(known, "ETag "+etag)
	}
	if version != "" && version != "null" { // S3's version in a bucket without versioning
		known = append(known, "version "+version)
	}
	return strings.Join(known, ", ")
}

// Upload identifies an incomplete upload.
type Upload struct {
	Key string `json:"key"`
	ID  string `json:"id,omitempty"`
	// Started is zero if it is unknown.
	Started time.Time `json:"started,omitzero"`
}

// keyOf joins path elements to a key, which has no leading slash.
func keyOf(elements ...string) string { return path.Clean("/" + path.Join(elements...))[1:] }

// prefixOf returns the prefix of the keys in a directory.
func prefixOf(dir string) string { return strings.TrimPrefix(keyOf(dir)+"/", "/") }

// Optional returns nil for an empty value, which makes the vendors' SDKs omit it.
func Optional[T ~string](value T) *T {
	if value == "" {
		return nil
	}
	return &value
}

// Unquoted returns the ETag in a header. A proxy may have marked it as weak, unlike that in the listing.
func Unquoted(header string) string { return strings.Trim(strings.TrimPrefix(header, "W/"), `"`) }

// Quoted returns the header value for an ETag, or nil if it is empty.
func Quoted(etag string) *string {
	if etag == "" {
		return nil
	}
	return new(`"` + etag + `"`)
}
