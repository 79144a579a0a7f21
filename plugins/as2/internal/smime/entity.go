// Package smime adds and removes the S/MIME layers of an AS2 message: signature, compression and
// encryption. It keeps the exact bytes of each layer, which digests cover and MIME libraries discard.
// Large content stays on disk.
package smime

import (
	"crypto/rand"
	"fmt"
	"io"
	"mime/quotedprintable"
	"net/http"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/parts"
	"github.com/fairlead-io/fairlead/plugins/internal/mimebase64"
)

// Entity is a MIME header with its body. Use [Open] to read its sections.
type Entity struct {
	Header parts.Header
	Body   *io.SectionReader
	// Whole is the header and the body. It is only the body if the header traveled in HTTP.
	Whole *io.SectionReader
}

// NewEntity returns an entity with a binary body. Partners then leave its line endings alone.
func NewEntity(contentType, disposition string, body *io.SectionReader) Entity {
	return compose(body,
		parts.Field{Name: "Content-Type", Value: contentType},
		parts.Field{Name: "Content-Transfer-Encoding", Value: "binary"},
		parts.Field{Name: "Content-Disposition", Value: disposition})
}

// NewMultipart returns an entity with the given parts, each of which includes its header.
func NewMultipart(contentType string, members ...*io.SectionReader) Entity {
	boundary := rand.Text()
	var sections []*io.SectionReader
	for _, member := range members {
		sections = append(sections, Text("--"+boundary+"\r\n"), member, Text("\r\n"))
	}
	sections = append(sections, Text("--"+boundary+"--\r\n"))
	return compose(join(sections...), parts.Field{Name: "Content-Type", Value: contentType + `; boundary="` + boundary + `"`})
}

func compose(body *io.SectionReader, header ...parts.Field) Entity {
	var head string
	for _, f := range header {
		head += f.Name + ": " + f.Value + "\r\n"
	}
	return Entity{Header: header, Body: body, Whole: join(Text(head+"\r\n"), body)}
}

// FromHTTP returns the entity of a request or a response.
func FromHTTP(header http.Header, body *io.SectionReader) Entity {
	e := Entity{Body: body, Whole: body}
	for _, name := range []string{"Content-Type", "Content-Transfer-Encoding", "Content-Disposition"} {
		e.Header = append(e.Header, parts.Field{Name: name, Value: header.Get(name)})
	}
	return e
}

// Document returns a payload as it is delivered. A multipart keeps a header, because its parts cannot
// be found without the boundary. To a reader that gets the type elsewhere, that header is a preamble.
func (e Entity) Document() *io.SectionReader {
	if !strings.HasPrefix(e.Header.MediaType(), "multipart/") {
		return e.Body
	}
	version := parts.Field{Name: "MIME-Version", Value: "1.0"}
	return compose(e.Body, version, parts.Field{Name: "Content-Type", Value: e.Header.Get("Content-Type")}).Whole
}

func (e Entity) transferEncoding() string {
	return strings.ToLower(e.Header.Get("Content-Transfer-Encoding"))
}

// Decode returns an entity's body without its transfer encoding.
func (s *Scratch) Decode(e Entity) (*io.SectionReader, error) {
	switch encoding := e.transferEncoding(); encoding {
	case "", "binary", "8bit", "7bit":
		return e.Body, nil
	case "base64":
		return s.decodeBase64(e.Body)
	case "quoted-printable":
		return s.Copy(quotedprintable.NewReader(Open(e.Body)))
	default:
		return nil, fmt.Errorf("the transfer encoding %.40q is not supported", encoding)
	}
}

func (s *Scratch) decodeBase64(text *io.SectionReader) (*io.SectionReader, error) {
	return s.Copy(mimebase64.NewReader(Open(text)))
}
