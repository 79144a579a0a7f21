package soap

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"maps"
	"mime"
	"mime/multipart"
	"net/textproto"
	"net/url"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/internal/mimebase64"
	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/memory"
	"github.com/fairlead-io/fairlead/sdk"
)

// Limits of an MTOM message, which is held in memory.
const (
	maxPackageBytes = 64 << 20
	maxAttachments  = 1000
)

// attachments holds the parts of an MTOM message that have not been written yet, by content ID.
type attachments map[string][]byte

// unpack returns the envelope of an MTOM message and its other parts. It returns other input as is.
func unpack(in *sdk.StepInput, reserve memory.Reserve) (root *sdk.StepInput, _ attachments, _ error) {
	media, parameters, _ := mime.ParseMediaType(in.ContentType) // an invalid type is not MTOM
	if media != "multipart/related" {
		return in, nil, nil
	}
	if in.Content.Size() > maxPackageBytes {
		return nil, nil, fmt.Errorf("the MTOM message exceeds the limit of %d MiB", maxPackageBytes>>20)
	}
	if err := reserve(2 * in.Content.Size()); err != nil {
		return nil, nil, err
	}
	start := strings.Trim(parameters["start"], "<>")
	attached := attachments{}
	parts := multipart.NewReader(in.Content, parameters["boundary"])
	for {
		header, data, err := readPart(parts)
		if err == io.EOF { //nolint:errorlint // a wrapped EOF means that the message is truncated
			break
		} else if err != nil {
			return nil, nil, fmt.Errorf("read the MTOM message: %w", err)
		}
		id := strings.Trim(header.Get("Content-Id"), "<>")
		switch {
		case root == nil && id == cmp.Or(start, id):
			content := io.NewSectionReader(bytes.NewReader(data), 0, int64(len(data)))
			root = &sdk.StepInput{ContentType: header.Get("Content-Type"), Content: content}
		case attached[id] != nil:
			return nil, nil, fmt.Errorf("several attachments have the content ID %.100q", id)
		case len(attached) == maxAttachments:
			return nil, nil, fmt.Errorf("the MTOM message exceeds the limit of %d attachments", maxAttachments)
		default:
			attached[id] = data
		}
	}
	if root == nil {
		return nil, nil, errors.New("the MTOM message has no root part")
	}
	return root, attached, nil
}

func readPart(parts *multipart.Reader) (textproto.MIMEHeader, []byte, error) {
	part, err := parts.NextPart()
	if err != nil {
		return nil, nil, err
	}
	var r io.Reader = part
	if strings.EqualFold(part.Header.Get("Content-Transfer-Encoding"), "base64") {
		r = mimebase64.NewReader(part)
	}
	data, err := io.ReadAll(r)
	return part.Header, data, err
}

func isInclude(t *xmlscan.Token) bool {
	return t.Kind == xmlscan.Start && t.Name.Space == "http://www.w3.org/2004/08/xop/include" && string(t.Name.Local) == "Include"
}

// write writes the attachment that a cid: URL names as base64. MTOM allows one reference to each.
func (a attachments) write(w io.Writer, href string) error {
	id, err := url.PathUnescape(strings.TrimPrefix(href, "cid:"))
	data, ok := a[id]
	if err != nil || !ok {
		return fmt.Errorf("attachment %.100q is missing, or is included twice", href)
	}
	delete(a, id)
	encoder := base64.NewEncoder(base64.StdEncoding, w)
	_, err = encoder.Write(data)
	return cmp.Or(err, encoder.Close())
}

func (a attachments) checkUsed() error {
	if len(a) == 0 {
		return nil
	}
	return fmt.Errorf("attachment %.100q would be lost, because the Body has no xop:Include for it", slices.Sorted(maps.Keys(a))[0])
}
