package soap

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"mime"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/sdk"
)

// wrapper implements the actions wrap, reply and fault.
type wrapper struct {
	settings
	headers, reason sdk.Template
}

func newWrapper(s settings) (*wrapper, error) {
	headers, err := sdk.ParseSecretTemplate(s.Headers)
	if err != nil {
		return nil, sdk.PropertyErrorf("headers", "%v", err)
	}
	if err := checkHeaders(headers); err != nil {
		return nil, sdk.PropertyErrorf("headers", "%v", err)
	}
	reason, err := sdk.ParseTemplate(s.Reason)
	if err != nil {
		return nil, sdk.PropertyErrorf("reason", "%v", err)
	}
	return &wrapper{s, headers, reason}, nil
}

// checkHeaders ensures that the headers are well-formed with any values. It does not pass on the
// scanner's errors, which could quote a secret.
func checkHeaders(headers sdk.Template) error {
	const value = "&#x10FFFD;" // a reference is valid only where escaping works
	malformed := errors.New("must be well-formed XML elements that declare their prefixes, with placeholders only in text and attribute values; put a secret that contains & or < into <![CDATA[...]]>")
	sample := `<Header xmlns:soap="urn:soap">` + strings.Join(headers.Literals(), value) + "</Header>"
	s, err := xmlscan.New(strings.NewReader(sample))
	if err != nil {
		return malformed
	}
	if _, err := s.Next(); err != nil {
		return malformed
	}
	err = eachChild(s, func(*xmlscan.Token) error {
		return walk(s, func(t *xmlscan.Token) error {
			if strings.Contains(string(t.AppendText(nil)), value) {
				return malformed
			}
			return nil
		})
	})
	if err != nil || finish(s) != nil {
		return malformed
	}
	return nil
}

func (p *wrapper) Process(_ context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
	v := cmp.Or(p.Version, version(in.Context[versionProperty]))
	if namespaces[v] == "" {
		return errors.New("the caller's SOAP version is unknown; unwrap the request in the location's steps, or set version")
	}
	headers, err := p.headers.ExpandFunc(messageOf(in), time.Now(), func(_, _, value string) (string, error) { return escape(value) })
	if err != nil {
		return fmt.Errorf("headers: %w", err)
	}
	out.SetFormat(formats.UTF8("xml"))
	w := bufio.NewWriter(out.Replace(p.contentType(v, in))) // Flush reports errors
	fmt.Fprintf(w, `%s<soap:Envelope xmlns:soap="%s">`, declaration, namespaces[v])
	if headers != "" {
		fmt.Fprintf(w, "<soap:Header>%s</soap:Header>", strings.TrimSpace(headers))
	}
	fmt.Fprint(w, "<soap:Body>")
	status, err := p.writeBody(w, v, in)
	if err != nil {
		return err
	}
	fmt.Fprint(w, "</soap:Body></soap:Envelope>")
	if p.Action != "wrap" {
		out.Set(statusProperty, status)
	}
	return w.Flush()
}

func (p *wrapper) contentType(v version, in *sdk.StepInput) string {
	parameters := map[string]string{"charset": "utf-8"}
	if action := in.Context[actionProperty]; action != "" && p.Action == "wrap" {
		parameters["action"] = action // an http port's default for soap_action, in both versions
	}
	return mime.FormatMediaType(mediaTypes[v], parameters)
}

// writeBody writes the content of Body, and returns the HTTP status for a reply.
func (p *wrapper) writeBody(w *bufio.Writer, v version, in *sdk.StepInput) (status string, _ error) {
	switch {
	case p.Action == "fault":
		return p.writeFault(w, v, in)
	case in.Content.Size() == 0 && p.AllowEmpty:
		return "200", nil
	case in.Content.Size() == 0:
		return "", errors.New("the message is empty; set allow_empty to send an empty Body")
	}
	faultVersion, err := p.copyDocument(w, in)
	switch faultVersion {
	case "":
		return "200", err
	case v:
		return "500", err
	}
	return "", fmt.Errorf("a SOAP %s fault would look like a result in SOAP %s; write a new one with action fault", faultVersion, v)
}

// copyDocument copies the input's root element. If that is a Fault, it returns its version.
func (p *wrapper) copyDocument(w *bufio.Writer, in *sdk.StepInput) (version, error) {
	s, root, err := p.scan(in)
	if err != nil {
		return "", err
	}
	if versionOf(root.Name, "Envelope") != "" {
		return "", errors.New("the message already has a SOAP envelope; unwrap it first, or remove this step")
	}
	faultVersion := versionOf(root.Name, "Fault")
	_, _ = w.Write(root.Raw) // the next write reports the error
	err = walk(s, func(t *xmlscan.Token) error {
		_, err := w.Write(t.Raw)
		return err
	})
	if err != nil {
		return "", err
	}
	return faultVersion, finish(s)
}

// faultForm describes the faults of one version.
type faultForm struct {
	// head is a format for the code and the reason.
	head, detailTag          string
	senderCode, receiverCode string
	senderStatus             string
}

var faultForms = map[version]faultForm{
	soap11: {
		head:      `<faultcode>soap:%s</faultcode><faultstring>%s</faultstring>`,
		detailTag: "detail", senderCode: "Client", receiverCode: "Server", senderStatus: "500",
	},
	soap12: {
		head:      `<soap:Code><soap:Value>soap:%s</soap:Value></soap:Code><soap:Reason><soap:Text xml:lang="en">%s</soap:Text></soap:Reason>`,
		detailTag: "soap:Detail", senderCode: "Sender", receiverCode: "Receiver", senderStatus: "400",
	},
}

func (p *wrapper) writeFault(w *bufio.Writer, v version, in *sdk.StepInput) (status string, _ error) {
	reason, err := p.reason.ExpandText(messageOf(in), time.Now())
	if err != nil {
		return "", fmt.Errorf("reason: %w", err)
	}
	if reason, err = escape(reason); err != nil {
		return "", fmt.Errorf("reason %w", err)
	}
	form := faultForms[v]
	code := form.senderCode
	status = form.senderStatus
	if p.Code == "receiver" {
		code = form.receiverCode
		status = "500"
	}
	fmt.Fprintf(w, "<soap:Fault>"+form.head, code, reason)
	if p.Detail {
		fmt.Fprintf(w, "<%s>", form.detailTag)
		if _, err := p.copyDocument(w, in); err != nil {
			return "", err
		}
		fmt.Fprintf(w, "</%s>", form.detailTag)
	}
	fmt.Fprint(w, "</soap:Fault>")
	return status, nil
}

// messageOf returns the values for placeholders.
func messageOf(in *sdk.StepInput) *sdk.Message {
	id := cmp.Or(in.Context["fairlead.id"], in.ID) // they differ for a part
	return &sdk.Message{ID: id, Context: in.Context, Parts: []sdk.MessagePart{{Name: in.Name}}}
}

// escape makes a value safe in text and in both kinds of attribute quotes.
func escape(value string) (string, error) {
	escaped, err := xmlscan.AppendEscaped(nil, value)
	if err != nil || !utf8.ValidString(value) {
		return "", errors.New("has a character that XML cannot hold")
	}
	return strings.ReplaceAll(string(escaped), "'", "&apos;"), nil
}
