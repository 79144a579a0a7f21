package mimestep

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"mime"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/cms"
	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/internal/mail/parts"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/memory"
	"github.com/fairlead-io/fairlead/sdk"
)

// maxLayers allows a message that is signed, encrypted and signed again.
const maxLayers = 3

// maxHeaderBytes limits the search for MIME-Version. Mail relays put many fields before it.
const maxHeaderBytes = 64 << 10

var (
	// versionHeader matches only before the first empty line.
	versionHeader = regexp.MustCompile(`(?i)^([^\r\n].*\n)*?MIME-Version[ \t]*:`)
	errUnsigned   = errors.New("the message is not signed; set allow_unsigned to accept it")
	// errUnreadable replaces all errors about encrypted content, because a sender who can tell them
	// apart can decrypt another sender's message.
	errUnreadable = errors.New("the encrypted message cannot be decrypted, or its content or signature is invalid; check identity and partner_certificates")
)

func (s *step) requiresSignature() bool { return len(s.partners) > 0 && !s.AllowUnsigned }

func (s *step) decode(in *sdk.StepInput, out *sdk.StepOutput, reserve memory.Reserve) error {
	start, err := io.ReadAll(io.NewSectionReader(in.Content, 0, maxHeaderBytes))
	header := bytes.TrimLeft(start, "\ufeff\r\n")
	skipped := int64(len(start) - len(header))
	switch {
	case err != nil:
		return err
	case versionHeader.Match(header):
	case !s.AllowOther:
		return errors.New("the content has no MIME-Version header; set allow_other to pass it on")
	case s.requiresSignature():
		return errUnsigned
	default:
		out.Set(signerProperty, "")
		return nil
	}
	u := unwrapper{step: s, reserve: reserve}
	m, err := u.unwrap(io.NewSectionReader(in.Content, skipped, in.Content.Size()-skipped))
	if err != nil && u.encrypted {
		return errUnreadable
	} else if err != nil {
		return err
	}
	out.Set(signerProperty, u.signer)
	return s.writeParts(m, out)
}

// unwrapper removes the S/MIME layers of one message.
type unwrapper struct {
	*step
	reserve           memory.Reserve
	signer            string
	signed, encrypted bool
}

func (u *unwrapper) unwrap(entity *io.SectionReader) (*parts.Mail, error) {
	for range maxLayers + 1 {
		m, err := parts.Read(entity, entity.Size())
		if err != nil {
			return nil, fmt.Errorf("malformed MIME: %w", err)
		} else if len(m.Remarks) > 0 { // a mail client tolerates these, but content may be missing
			return nil, fmt.Errorf("malformed MIME: %s", m.Remarks[0])
		}
		if !slices.ContainsFunc(m.Parts, isCMS) {
			if u.requiresSignature() && !u.signed {
				return nil, errUnsigned
			}
			return m, nil
		}
		inner, err := u.openLayer(m, entity)
		if err != nil {
			return nil, err
		}
		entity = io.NewSectionReader(bytes.NewReader(inner), 0, int64(len(inner)))
	}
	return nil, fmt.Errorf("the message has more than %d S/MIME layers", maxLayers)
}

func isCMS(p parts.Part) bool { return strings.Contains(p.MediaType, "pkcs7-") }

func (u *unwrapper) openLayer(m *parts.Mail, entity *io.SectionReader) ([]byte, error) {
	mediaType, parameters, _ := mime.ParseMediaType(m.Header.Get("Content-Type")) // a malformed one is refused below
	detached := mediaType == "multipart/signed"
	if !detached && len(m.Parts) > 1 {
		return nil, errors.New("S/MIME must cover the whole message, but covers only some parts")
	} else if entity.Size() > maxSecuredBytes {
		return nil, errTooLarge
	}
	if err := u.reserve(entity.Size() * securedCopies); err != nil {
		return nil, err
	}
	p, err := parseCMS(m.Open(len(m.Parts) - 1))
	if err != nil {
		return nil, err
	}
	var content []byte
	switch {
	case detached:
		content, err = signedEntity(entity, parameters["boundary"])
	case p.Kind == cms.Signed:
		content, err = io.ReadAll(p.Content())
	case p.Kind == cms.Encrypted:
		u.encrypted = u.own.Leaf != nil
		return u.decrypt(p)
	default:
		err = errors.New("compressed S/MIME is not supported")
	}
	if err != nil {
		return nil, err
	}
	u.signer, err = u.verify(p, content)
	if err != nil && detached && !bytes.Contains(content, []byte("\r\n")) { // Unix stores mail with LF, but it is signed with CRLF
		content = bytes.ReplaceAll(content, []byte("\n"), []byte("\r\n"))
		u.signer, err = u.verify(p, content)
	}
	u.signed = err == nil
	return content, err
}

// signedEntity returns the exact bytes of the first part of a multipart/signed.
func signedEntity(entity io.Reader, boundary string) ([]byte, error) {
	data, err := io.ReadAll(entity)
	if err != nil {
		return nil, err
	}
	pieces := bytes.SplitN(data, []byte("\n--"+boundary), 5)
	if boundary == "" || len(pieces) != 4 {
		return nil, errors.New("malformed MIME: multipart/signed must have a boundary and two parts")
	}
	ending, content, _ := bytes.Cut(pieces[1], []byte("\n"))
	if bytes.HasSuffix(ending, []byte("\r")) {
		content = bytes.TrimSuffix(content, []byte("\r"))
	}
	return content, nil
}

func (s *step) writeParts(m *parts.Mail, out *sdk.StepOutput) error {
	var kept []int
	for i, p := range m.Parts {
		if p.MediaType == "message/partial" {
			return errors.New("the message is a fragment (message/partial); ask the sender to send it whole")
		} else if p.Size > 0 || p.Name != "" || p.Body {
			kept = append(kept, i)
		}
	}
	if len(kept) == 0 {
		kept = []int{0}
	}
	if !s.Split {
		if len(kept) > 1 {
			return fmt.Errorf("the message has %d parts; set split to deliver each of them", len(kept))
		}
		out.SetFormat(formatOf(m.Parts[kept[0]]))
		out.Set(nameProperty, m.Parts[kept[0]].Name)
		_, err := io.Copy(out.Replace(m.Parts[kept[0]].ContentType), m.Open(kept[0]))
		return err
	}
	for _, i := range kept {
		out.SetFormat(formatOf(m.Parts[i]))
		part := sdk.StepPart{ContentType: m.Parts[i].ContentType, Context: map[string]string{nameProperty: m.Parts[i].Name}}
		if _, err := io.Copy(out.Part(part), m.Open(i)); err != nil {
			return err
		}
	}
	return nil
}

// formatOf passes a part's charset to later steps. It is only assumed, because senders mislabel
// attachments, most often as ASCII or UTF-8.
func formatOf(p parts.Part) sdk.Format {
	_, parameters, _ := mime.ParseMediaType(p.ContentType) // a malformed type has no charset
	c, err := text.Lookup(parameters["charset"])
	if err != nil || c.IsUnicode() || strings.Contains(parameters["charset"], "ascii") {
		return sdk.Format{}
	}
	return sdk.Format{Encoding: c.Name(), Assumed: true}
}
