package mimestep

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto/rand"
	"fmt"
	"io"
	"mime"
	"mime/quotedprintable"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/internal/mimebase64"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/memory"
	"github.com/fairlead-io/fairlead/sdk"
)

func (s *step) encode(in *sdk.StepInput, out *sdk.StepOutput, reserve memory.Reserve) error {
	w := bufio.NewWriter(out.Replace("message/rfc822")) // Flush reports write errors
	fmt.Fprint(w, "MIME-Version: 1.0\r\n")
	if s.Sign == "" && !s.Encrypt {
		return cmp.Or(s.writeEntity(w, in), w.Flush())
	}
	if in.Content.Size() > maxSecuredBytes {
		return errTooLarge
	}
	if err := reserve(in.Content.Size() * securedCopies); err != nil {
		return err
	}
	entity := new(bytes.Buffer)
	if err := s.writeEntity(entity, in); err != nil {
		return err
	}
	if content := entity.Bytes(); s.Sign != "" {
		entity = new(bytes.Buffer)
		if err := s.writeSigned(entity, content); err != nil {
			return fmt.Errorf("sign: %w", err)
		}
	}
	if !s.Encrypt {
		_, err := entity.WriteTo(w)
		return cmp.Or(err, w.Flush())
	}
	data, err := s.encrypt(entity.Bytes())
	if err != nil {
		return fmt.Errorf("encrypt: %w", err)
	}
	return cmp.Or(writeCMS(w, "mime; smime-type=enveloped-data; name=smime.p7m", data), w.Flush())
}

// writeEntity keeps the content's bytes. go-message's writer would rewrite line endings, and refuse
// character sets other than UTF-8.
func (s *step) writeEntity(w io.Writer, in *sdk.StepInput) error {
	if s.Attachment {
		boundary := rand.Text()
		fmt.Fprintf(w, "Content-Type: multipart/mixed; boundary=%[1]s\r\n\r\n--%[1]s\r\nContent-Type: text/plain\r\n\r\n\r\n--%[1]s\r\n", boundary)
		fmt.Fprintf(w, "Content-Disposition: %s\r\n", mime.FormatMediaType("attachment", map[string]string{"filename": cmp.Or(in.Name, in.ID)}))
		defer fmt.Fprintf(w, "\r\n--%s--\r\n", boundary)
	}
	contentType := "application/octet-stream"
	if mediaType, parameters, err := mime.ParseMediaType(in.ContentType); err == nil && !isComposite(mediaType) {
		contentType = mime.FormatMediaType(mediaType, parameters)
	}
	fmt.Fprintf(w, "Content-Type: %s\r\nContent-Transfer-Encoding: %s\r\nContent-Description: body\r\n\r\n", contentType, cmp.Or(s.TransferEncoding, "base64"))
	switch s.TransferEncoding {
	case "binary":
		_, err := io.Copy(w, in.Content)
		return err
	case "quoted-printable":
		q := quotedprintable.NewWriter(w)
		q.Binary = true
		_, err := io.Copy(q, in.Content)
		return cmp.Or(err, q.Close())
	}
	return mimebase64.Copy(w, bufio.NewReader(in.Content))
}

// isComposite reports whether a type must not be encoded (RFC 2045, 6.4).
func isComposite(mediaType string) bool {
	return strings.HasPrefix(mediaType, "multipart/") || strings.HasPrefix(mediaType, "message/")
}

func (s *step) writeSigned(w io.Writer, entity []byte) error {
	data, err := s.sign(entity, s.Sign == "detached")
	if err != nil {
		return err
	} else if s.Sign != "detached" {
		return writeCMS(w, "mime; smime-type=signed-data; name=smime.p7m", data)
	}
	boundary := rand.Text()
	fmt.Fprint(w, `Content-Type: multipart/signed; protocol="application/pkcs7-signature";`)
	fmt.Fprintf(w, "\r\n micalg=sha-256; boundary=%[1]s\r\n\r\n--%[1]s\r\n%[2]s\r\n--%[1]s\r\n", boundary, entity)
	defer fmt.Fprintf(w, "\r\n--%s--\r\n", boundary)
	return writeCMS(w, "signature; name=smime.p7s", data)
}

func writeCMS(w io.Writer, subtype string, data []byte) error {
	fmt.Fprintf(w, "Content-Type: application/pkcs7-%s\r\nContent-Transfer-Encoding: base64\r\n\r\n", subtype)
	return mimebase64.Copy(w, bytes.NewReader(data))
}
