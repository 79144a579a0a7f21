package soap

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"mime"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/memory"
	"github.com/fairlead-io/fairlead/sdk"
)

// unwrapper reads its input twice: to check the whole envelope, and to copy the element in Body.
type unwrapper struct{ settings }

func (p unwrapper) Process(ctx context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
	return memory.HoldLater(ctx, func(reserve memory.Reserve) error { return p.unwrap(in, out, reserve) })
}

func (p unwrapper) unwrap(in *sdk.StepInput, out *sdk.StepOutput, reserve memory.Reserve) error {
	if in.Content.Size() == 0 { // the response of a one-way operation
		return p.checkEmpty("the message is empty")
	}
	root, attached, err := unpack(in, reserve)
	if err != nil {
		return err
	}
	e, err := p.readEnvelope(root)
	if err != nil {
		return err
	}
	if err := p.check(e); err != nil {
		return err
	}
	if in.Request() == nil { // a response keeps the caller's version for the reply
		out.Set(versionProperty, string(e.version))
		out.Set(actionProperty, cmp.Or(httpAction(in), e.action))
	}
	out.Set(typeProperty, e.messageType)
	if e.fault != nil {
		out.Set(codeProperty, e.fault.code)
		out.Set(reasonProperty, e.fault.reason)
	}
	out.SetFormat(formats.UTF8("xml"))
	w := bufio.NewWriter(out.Replace("application/xml"))
	if e.entries > 0 {
		if err := p.copyEntry(w, root, e.unused, attached); err != nil {
			return err
		}
	}
	return cmp.Or(attached.checkUsed(), w.Flush())
}

func (p unwrapper) check(e *envelope) error {
	switch {
	case e.fault != nil && !p.AllowFault:
		return fmt.Errorf("SOAP fault %s: %s", e.fault.code, e.fault.reason)
	case p.Version != "" && e.version != p.Version:
		return fmt.Errorf("the envelope is SOAP %s, but the step's version is %s", e.version, p.Version)
	case e.entries > 1:
		return fmt.Errorf("the SOAP Body has %d elements, but a message can have only one; use an xslt or split step instead", e.entries)
	}
	for _, name := range e.mandatory {
		local := name[strings.LastIndexByte(name, '#')+1:]
		if !slices.Contains(p.Understood, name) && !slices.Contains(p.Understood, local) {
			return fmt.Errorf("SOAP header %s is marked mustUnderstand; list it under understood if the flow handles it or may ignore it", name)
		}
	}
	if e.entries == 0 {
		return p.checkEmpty("the SOAP Body is empty")
	}
	return nil
}

func (p unwrapper) checkEmpty(problem string) error {
	if p.AllowEmpty {
		return nil
	}
	return errors.New(problem + "; set allow_empty to pass on an empty message")
}

// httpAction returns the action from a request's HTTP headers.
func httpAction(in *sdk.StepInput) string {
	_, parameters, _ := mime.ParseMediaType(in.ContentType) // an invalid type has no action
	_, ofRoot, _ := mime.ParseMediaType(parameters["start-info"])
	return cmp.Or(parameters["action"], ofRoot["action"], strings.Trim(in.Context["http.header.soapaction"], `"`))
}

// copyEntry writes the element in Body as a document. It declares the inherited namespaces, because
// values such as xsi:type="a:Order" can use a prefix too.
func (p unwrapper) copyEntry(w *bufio.Writer, in *sdk.StepInput, unused []xmlscan.Binding, attached attachments) error {
	s, t, err := p.scan(in)
	atBody := func() bool { return t.Kind == xmlscan.Start && s.Depth() == 2 && versionOf(t.Name, "Body") != "" }
	for err == nil && !atBody() {
		t, err = s.Next()
	}
	if err != nil {
		return err
	}
	if t, err = nextChild(s); err != nil {
		return err
	}
	nameEnd := bytes.IndexAny(t.Raw, " \t\r\n/>")
	fmt.Fprintf(w, "%s%s", declaration, t.Raw[:nameEnd])
	for _, b := range s.Inherited(nil) {
		if slices.Contains(unused, b) {
			continue
		}
		uri, err := escape(b.URI)
		if err != nil {
			return err
		}
		fmt.Fprintf(w, ` %s="%s"`, strings.TrimSuffix("xmlns:"+b.Prefix, ":"), uri)
	}
	_, _ = w.Write(t.Raw[nameEnd:]) // the next write reports the error
	return walk(s, func(t *xmlscan.Token) error {
		if isInclude(t) {
			return cmp.Or(attached.write(w, attribute(t, "", "href")), skip(s))
		}
		_, err := w.Write(t.Raw)
		return err
	})
}
