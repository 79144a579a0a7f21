package send

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/invopop/jsonschema"
	"golang.org/x/text/encoding/unicode"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/sdk"
)

// soapVersion is "1.1", "1.2", or "" for plain HTTP.
type soapVersion string

const (
	soap11 soapVersion = "1.1"
	soap12 soapVersion = "1.2"

	envelope11 = "http://schemas.xmlsoap.org/soap/envelope/"
	envelope12 = "http://www.w3.org/2003/05/soap-envelope"
)

// UnmarshalJSON also accepts a number, which is how YAML reads an unquoted 1.1.
func (v *soapVersion) UnmarshalJSON(data []byte) error {
	if *v = soapVersion(bytes.Trim(data, `"`)); *v != soap11 && *v != soap12 {
		return errors.New("must be 1.1 or 1.2")
	}
	return nil
}

// JSONSchema allows the versions as strings and as numbers.
func (soapVersion) JSONSchema() *jsonschema.Schema {
	return &jsonschema.Schema{Enum: []any{"1.1", "1.2", 1.1, 1.2}}
}

func (b *builder) addSOAPHeaders(h http.Header, m *sdk.Message, now time.Time) error {
	media, params, _ := mime.ParseMediaType(h.Get("Content-Type")) // an invalid type is replaced
	action, err := b.action.ExpandFunc(m, now, checkHeaderValue)
	if err != nil {
		return fmt.Errorf("soap_action: %w", err)
	}
	if b.action.String() == "" {
		action = cmp.Or(params["action"], strings.Trim(m.Context[headerPrefix+"soapaction"], `"`))
	}
	if strings.ContainsAny(action, `"\`) || safeValue(action) != action {
		return errors.New("the SOAP action contains a quote, a backslash or a control character")
	}
	if b.soap == soap11 {
		h["SOAPAction"] = []string{`"` + action + `"`} // some servers require this spelling
	}
	if media == "multipart/related" {
		return nil // MTOM: the content type has the boundary
	}
	charset := cmp.Or(params["charset"], declaredCharset(m.Body()))
	contentType := mime.FormatMediaType("text/xml", map[string]string{"charset": charset})
	if b.soap == soap12 {
		contentType = mime.FormatMediaType("application/soap+xml", map[string]string{"charset": charset})
		if action != "" {
			contentType += `; action="` + action + `"`
		}
	}
	h.Set("Content-Type", contentType)
	return nil
}

// declaredCharset returns the encoding of an XML document. Servers trust the header over the
// document, so a wrong charset would corrupt text.
func declaredCharset(part *sdk.MessagePart) string {
	var start []byte
	if r, err := part.Open(); err == nil { // sending reports read errors
		start, _ = io.ReadAll(io.LimitReader(r, text.HeadBytes))
		_ = r.Close()
	}
	d, unknown := text.Source{XML: true}.Choose(start)
	if name := text.XMLEncoding(start); name != "" && (unknown != nil || !d.Charset.IsUnicode()) {
		return strings.ToLower(name) // the server may know more character sets
	}
	return strings.ToLower(d.Charset.DeclaredName(d.BOMSize > 0))
}

// fault is a SOAP fault of either version.
type fault struct {
	Code11   string       `xml:"faultcode"`
	Reason11 string       `xml:"faultstring"`
	Code12   string       `xml:"Code>Value"`
	Reason12 string       `xml:"Reason>Text"`
	Detail11 *faultDetail `xml:"detail"`
	Detail12 *faultDetail `xml:"Detail"`

	damaged bool
}

type faultDetail struct {
	Text    string                       `xml:",chardata"`
	Entries []struct{ XMLName xml.Name } `xml:",any"`
}

// diagnosticNamespaces are those in which frameworks describe any unhandled exception.
var diagnosticNamespaces = []string{
	"http://xml.apache.org/axis/",
	"http://jax-ws.dev.java.net/",
	"http://cxf.apache.org/fault",
	"http://schemas.datacontract.org/2004/07/System.ServiceModel",
}

// isDeclared reports whether the fault is complete and has a detail from the application.
func (f *fault) isDeclared() bool {
	detail := cmp.Or(f.Detail11, f.Detail12)
	if detail == nil || f.damaged {
		return false
	}
	for _, entry := range detail.Entries {
		if !slices.Contains(diagnosticNamespaces, entry.XMLName.Space) {
			return true
		}
	}
	return strings.TrimSpace(detail.Text) != ""
}

func (f *fault) code() string { return strings.TrimSpace(cmp.Or(f.Code11, f.Code12)) }

func (f *fault) String() string {
	return fmt.Sprintf("SOAP fault %s: %s", f.code(), cmp.Or(f.Reason11, f.Reason12))
}

// blamesSender reports whether the server refused the message itself. SOAP 1.1 refines codes with
// dots, as in Client.Authentication.
func (f *fault) blamesSender() bool {
	code := f.code()
	class, _, _ := strings.Cut(code[strings.LastIndexByte(code, ':')+1:], ".")
	return slices.Contains([]string{"Client", "Sender", "VersionMismatch", "MustUnderstand", "DataEncodingUnknown", "ActionNotSupported"}, class)
}

// parseSOAP returns the fault in a response, or nil. valid reports whether the response has a
// complete Body, or confirms a one-way operation by being empty. The start of a result suffices
// only if the response exceeds the size limit.
func parseSOAP(resp *response) (f *fault, valid bool) {
	if len(bytes.TrimSpace(resp.body)) == 0 {
		// A connection may have closed after the headers of an envelope.
		announced := resp.unframed && resp.status == http.StatusOK && resp.header.Get("Content-Type") != ""
		return nil, !resp.partial && !announced
	}
	r, ended := bytes.NewReader(resp.body), envelopeEnd.Match(resp.body)
	media, params := parseContentType(resp.header.Get("Content-Type"))
	if media != "multipart/related" {
		return parseEnvelope(r, params["charset"], resp.partial, ended)
	}
	for parts := multipart.NewReader(r, params["boundary"]); !valid; { // the root need not be first
		part, err := parts.NextPart()
		if err != nil {
			break
		}
		_, partParams := parseContentType(part.Header.Get("Content-Type"))
		f, valid = parseEnvelope(part, partParams["charset"], resp.partial, ended)
	}
	return f, valid
}

func parseEnvelope(r io.Reader, charset string, partial, ended bool) (f *fault, valid bool) {
	d := newXMLDecoder(r, charset)
	if !isSOAPElement(nextElement(d), "Envelope") {
		return nil, false
	}
	start := nextElement(d)
	if start.Name.Local == "Header" && d.Skip() == nil {
		start = nextElement(d)
	}
	if !isSOAPElement(start, "Body") {
		return nil, false
	}
	return parseBody(d, partial, ended)
}

// parseBody checks every child of Body, because SOAP 1.1 allows other entries before a fault. ended
// means that the response has the envelope's end tag.
func parseBody(d *xml.Decoder, partial, ended bool) (f *fault, valid bool) {
	for hasResult := false; ; {
		offset := d.InputOffset()
		token, err := d.Token()
		if err != nil {
			return nil, partial && hasResult && d.InputOffset() == offset // a partial tag may be a fault
		}
		switch t := token.(type) {
		case xml.EndElement:
			return nil, true
		case xml.StartElement:
			if t.Name.Local == "Fault" {
				f = new(fault)
				f.damaged = d.DecodeElement(f, &t) != nil // the code comes first, so it is still usable
				hasText := cmp.Or(f.Code11, f.Code12, f.Reason11, f.Reason12) != ""
				// Some servers omit the namespace, but a result may be named Fault too.
				if isSOAPElement(t, "Fault") || t.Name.Space == "" && hasText {
					return f, true
				}
				hasResult = true
				continue
			}
			hasResult = true
			if err := d.Skip(); err != nil {
				return nil, partial || ended // services put invalid characters into results
			}
		}
	}
}

var envelopeEnd = regexp.MustCompile(`</(?:[\w.-]+:)?Envelope\s*>`)

func isSOAPElement(e xml.StartElement, name string) bool {
	return e.Name.Local == name && (e.Name.Space == envelope11 || e.Name.Space == envelope12)
}

var xmlDeclaration = regexp.MustCompile(`^\s*<\?xml\s[^>]*>`)

// newXMLDecoder uses charset unless the document declares an encoding. It replaces invalid bytes,
// so that mislabeled text cannot hide the elements after it.
func newXMLDecoder(r io.Reader, charset string) *xml.Decoder {
	decoded := bufio.NewReader(text.Source{XML: true, Declared: text.LookupLabel(charset), Lenient: true}.NewReader(r))
	start, _ := decoded.Peek(decoded.Size())
	_, _ = decoded.Discard(len(xmlDeclaration.Find(start))) // encoding/xml rejects version 1.1
	return xml.NewDecoder(unicode.UTF8.NewDecoder().Reader(decoded))
}

// nextElement returns the next child element, or the zero value if there is none.
func nextElement(d *xml.Decoder) xml.StartElement {
	for {
		token, err := d.Token()
		if _, end := token.(xml.EndElement); end || err != nil {
			return xml.StartElement{}
		}
		if start, ok := token.(xml.StartElement); ok {
			return start
		}
	}
}
