package xmlsteps

import (
	"bufio"
	"cmp"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"path"
	"regexp"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/internal/steps/stylesheet"
	"github.com/fairlead-io/fairlead/internal/steps/xmlengine"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/program"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/repeats"
	"github.com/fairlead-io/fairlead/sdk"
)

// XSLT returns the xslt step.
func XSLT() sdk.StepType {
	return sdk.NewStep(sdk.StepInfo{Name: "xslt", Summary: "Transforms XML with an XSLT 1.0 stylesheet or a BizTalk map."}, openXSLT)
}

type xsltStep struct {
	xsltSettings
	requirements
	*program.Share
	// readsRequest means that the stylesheet declares requestParameter.
	readsRequest bool

	engine      engine
	contentType string
	format      sdk.Format
	// method is that of xsl:output, or "" if it is unset or ambiguous.
	method string
	// required is the result of [stylesheet.Sheet.RequiredElements].
	required [][]xml.Name
}

func (s xsltSettings) newStep(env sdk.StepEnv) (*xsltStep, error) {
	if err := s.CheckEncoding(); err != nil {
		return nil, err
	}
	sheet, err := stylesheet.Load(path.Clean(s.Stylesheet), env.Files)
	if err != nil {
		return nil, sdk.PropertyErrorf("stylesheet", "%v", err)
	}
	objects, err := s.extensionObjects(sheet, env.Files)
	if err != nil {
		return nil, sdk.PropertyErrorf("extensions", "%v", err)
	}
	needs := xmlengine.ForStylesheet(sheet.Info, s.Engine, s.Extensions != "")
	if err := s.checkAgainst(sheet, needs[0]); err != nil {
		return nil, err
	}
	step := &xsltStep{xsltSettings: s, requirements: requirements{needs, env.CommandDir}}
	step.contentType = cmp.Or(sheet.MediaType, map[string]string{"text": "text/plain", "html": "text/html"}[sheet.Method], "application/xml")
	step.required = sheet.RequiredElements()
	if !sheet.SeveralMethods {
		step.method = sheet.Method
	}
	step.readsRequest = s.wantsRequest(sheet)
	// Output in UTF-16 has a byte order mark, which determines its encoding.
	if c, err := text.Lookup(sheet.Encoding); err == nil && !sheet.SeveralEncodings && (c == text.UTF8 || !c.IsUnicode()) {
		step.format.Encoding = c.Name()
	}
	if needs[0] == xmlengine.Xsltproc {
		step.engine, err = newXsltproc(s, sheet)
	} else {
		step.engine = newDotNet(s, sheet, objects, env.CommandDir)
	}
	return step, err
}

func openXSLT(ctx context.Context, s xsltSettings, env sdk.StepEnv) (sdk.Step, error) {
	step, err := s.newStep(env)
	if err != nil {
		return nil, err
	}
	step.engine, step.Share = program.Join(env.Endpoint, s.MaxProcesses, step.engine, step.engine.close, s, env.CommandDir, env.Files)
	if err = step.check(); err == nil {
		err = step.engine.compile(ctx)
	}
	if d, ok := step.engine.(*dotNet); ok && err == nil && s.Extensions != "" {
		err = d.checkExtensions(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, step.Close())
	}
	return step, nil
}

// Process implements [sdk.Step].
func (s *xsltStep) Process(ctx context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
	if err := s.check(); err != nil { // the permission may have been withdrawn
		return err
	}
	return s.Do(ctx, errOverloaded, func() error {
		return s.withInput(ctx, in, out, func(m *message) error {
			return retryCrash(func() error { return s.transform(ctx, m, repeats.NewGuard(in), out) })
		})
	})
}

// transform spools the result, because a run that crashes may already have written a part of it.
func (s *xsltStep) transform(ctx context.Context, m *message, guard *repeats.Guard, out *sdk.StepOutput) error {
	result, err := tempFile(out)
	if err != nil {
		return err
	}
	defer result.Close()
	tooLarge := fmt.Errorf("%s wrote more than %d bytes; raise max_output if that is expected", s.Stylesheet, s.MaxOutput)
	if err := s.engine.process(ctx, m, program.LimitWriter(result, s.MaxOutput, tooLarge)); err != nil {
		return err
	}
	if isEmpty(io.NewSectionReader(result, 0, s.MaxOutput)) {
		return fmt.Errorf("%s produced no output; check that it has a template for the root element %s in namespace %q", s.Stylesheet, m.root.Local, m.root.Space)
	}
	if s.lacksElement(io.NewSectionReader(result, 0, s.MaxOutput)) {
		return fmt.Errorf(`%s produced XML without an element; check that it has a template for the root element %s in namespace %q, or set method="text" on xsl:output`, s.Stylesheet, m.root.Local, m.root.Space)
	}
	if err := s.checkMatched(m); err != nil {
		return err
	}
	if err := guard.CheckFile(result.Name()); err != nil {
		return err
	}
	_, err = program.CopyFile(out.Replace(s.contentType), result.Name())
	out.SetFormat(s.format)
	return err
}

// lacksElement reports a result that is declared to be XML, but has only text. XSLT's built-in
// templates produce that for a message that no template matches.
func (s *xsltStep) lacksElement(result io.Reader) bool {
	charset, _ := text.Lookup(s.format.Encoding) // newStep has checked the name
	r := bufio.NewReader(text.NewReader(result, charset))
	if start, _ := r.Peek(len("<?xml ")); string(start) == "<?xml " && s.method != "text" {
		_, _ = r.Discard(len(start))
	} else if s.method != "xml" {
		return false
	}
	for {
		if _, err := r.ReadSlice('<'); !errors.Is(err, bufio.ErrBufferFull) {
			return errors.Is(err, io.EOF)
		}
	}
}

var onlyDeclaration = regexp.MustCompile(`^(<\?xml [^>]*>)?\s*$`)

func isEmpty(result io.Reader) bool {
	const limit = 4096
	start, err := io.ReadAll(io.LimitReader(text.NewReader(result, nil), limit))
	return err == nil && len(start) < limit && onlyDeclaration.Match(start)
}
