package kept

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// header is an item's stored metadata.
type header struct {
	Record, Key, Message string
	Item, Content        []byte // protobuf-encoded; Content omits data that is stored separately
	Parts                []part
	At                   time.Time
	// Known, Direct and Pieces are used only on queue servers. See [Item] and the pieces type.
	Known  bool   `json:",omitempty"`
	Direct bool   `json:",omitempty"`
	Pieces string `json:",omitempty"`
}

type part struct {
	Size   int64
	SHA256 string
}

func (h *header) size() (n int64) {
	for _, p := range h.Parts {
		n += p.Size
	}
	return n
}

// write creates an item's directory. When it returns nil, everything in the directory is
// synced to disk.
func write(path string, c Copy, at time.Time) error {
	if err := errors.Join(os.RemoveAll(path), os.Mkdir(path, 0o700)); err != nil {
		return err
	}
	content, parts, err := writeParts(path, c)
	if err != nil {
		return err
	}
	text, err := encodeHeader(header{At: at, Parts: parts}, c, content)
	if err != nil {
		return err
	}
	return writeHeader(path, text)
}

// writeHeader completes an item's directory.
func writeHeader(path string, text []byte) error {
	err := writeFile(filepath.Join(path, headFile), func(f *os.File) error {
		_, err := f.Write(text)
		return err
	})
	return errors.Join(err, durable.Directory(path))
}

// writeParts writes the parts that need files, and returns the content for the header.
func writeParts(path string, c Copy) (content *adapterpb.Content, parts []part, err error) {
	if c.MayInline && c.size() <= maxHeaderContent {
		return inMemory(c.Content)
	}
	for n, p := range c.Content.GetParts() {
		written, err := writePart(partFile(path, n), p)
		if err != nil {
			return nil, nil, err
		}
		parts = append(parts, written)
	}
	return withoutData(c.Content), parts, nil
}

// withoutData returns a copy of the content without the data of its parts.
func withoutData(c *adapterpb.Content) *adapterpb.Content {
	bare := &adapterpb.Content{Context: c.GetContext(), Gone: c.GetGone(), Digest: c.GetDigest(), Unversioned: c.GetUnversioned()}
	for _, p := range c.GetParts() {
		bare.Parts = append(bare.Parts, &adapterpb.Part{Name: p.GetName(), ContentType: p.GetContentType(), Size: p.GetSize(), Sha256: p.GetSha256()})
	}
	return bare
}

// encodeHeader fills in the rest of h from c and content, and encodes it with a leading checksum.
func encodeHeader(h header, c Copy, content *adapterpb.Content) ([]byte, error) {
	h.Record, h.Key, h.Message = c.Record, c.Item.GetKey(), c.Message
	var errs [3]error
	h.Item, errs[0] = proto.Marshal(c.Item)
	h.Content, errs[1] = proto.Marshal(content)
	text, err := json.Marshal(h)
	errs[2] = err
	if err := errors.Join(errs[:]...); err != nil {
		return nil, err
	}
	sum := sha256.Sum256(text)
	return append([]byte(hex.EncodeToString(sum[:])+"\n"), text...), nil
}

func partFile(path string, n int) string { return filepath.Join(path, fmt.Sprintf("part-%d", n)) }

func writePart(path string, p *adapterpb.Part) (written part, err error) {
	err = writeFile(path, func(f *os.File) (err error) {
		written, err = copyPart(f, p)
		return err
	})
	return written, err
}

// copyPart writes a part's content and verifies its size.
func copyPart(to io.Writer, p *adapterpb.Part) (written part, err error) {
	sum := sha256.New()
	both := io.MultiWriter(to, sum)
	if p.GetSpooled() == "" {
		n, err := both.Write(p.GetInline())
		written.Size = int64(n)
		if err != nil {
			return written, err
		}
	} else {
		from, err := os.Open(p.GetSpooled())
		if err != nil {
			return written, err
		}
		defer from.Close()
		if written.Size, err = io.Copy(both, from); err != nil {
			return written, err
		}
	}
	written.SHA256 = hex.EncodeToString(sum.Sum(nil))
	if written.Size != p.GetSize() {
		return written, fmt.Errorf("copied %d bytes, expected %d", written.Size, p.GetSize())
	}
	return written, nil
}

// writeFile creates a file. When it returns nil, the file is synced to disk.
func writeFile(path string, write func(*os.File) error) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	err = write(f)
	if err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

// readHeader reads an item's header. The error is os.ErrNotExist if the item has none.
func readHeader(path string) (*header, error) {
	path = filepath.Join(path, headFile)
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return decodeHeader(path, b)
}

// decodeHeader decodes the output of encodeHeader. path is only used in errors.
func decodeHeader(path string, b []byte) (*header, error) {
	text, err := verifyHeader(path, b)
	if err != nil {
		return nil, err
	}
	return parseHeader(path, text)
}

// decodeMetadata is like decodeHeader, but omits Content, which would take most of the time.
func decodeMetadata(path string, b []byte) (*header, error) {
	text, err := verifyHeader(path, b)
	if err != nil {
		return nil, err
	}
	if before, rest, ok := bytes.Cut(text, []byte(`,"Content":"`)); ok { // quotes in strings are escaped
		_, after, _ := bytes.Cut(rest, []byte(`"`))
		text = slices.Concat(before, after)
	}
	return parseHeader(path, text)
}

// verifyHeader checks the checksum, and returns the text after it.
func verifyHeader(path string, b []byte) ([]byte, error) {
	const digits = 2 * sha256.Size
	if len(b) <= digits {
		return nil, fmt.Errorf("%s is truncated", path)
	}
	text := b[digits+1:]
	if sum := sha256.Sum256(text); hex.EncodeToString(sum[:]) != string(b[:digits]) {
		return nil, fmt.Errorf("%s is corrupt: SHA-256 mismatch", path)
	}
	return text, nil
}

func parseHeader(path string, text []byte) (*header, error) {
	h := &header{}
	if err := json.Unmarshal(text, h); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return h, nil
}

// readPart verifies the checksum of a part's file, and sets p's content to the file's path,
// or to its bytes if the part is small.
func readPart(path string, want part, p *adapterpb.Part) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	sum := sha256.New()
	p.Content = &adapterpb.Part_Spooled{Spooled: path}
	if want.Size <= inlineMax {
		data, err := io.ReadAll(io.LimitReader(f, inlineMax+1))
		if err != nil {
			return err
		}
		sum.Write(data)
		p.Content = &adapterpb.Part_Inline{Inline: data}
	} else if _, err := io.Copy(sum, f); err != nil {
		return err
	}
	if hex.EncodeToString(sum.Sum(nil)) != want.SHA256 {
		return fmt.Errorf("%s is corrupt: SHA-256 mismatch", path)
	}
	return nil
}
