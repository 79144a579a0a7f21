package flatfile

import (
	"cmp"
	"errors"
	"io"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/internal/steps/messagetypes"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/sdk"
)

// Input is the content of a message.
type Input struct {
	Content *io.SectionReader
	// charset is nil if the content determines it. Widths count the bytes of the declared character
	// set, if there is one, even after an editor or an earlier step has converted the content.
	charset, declared *text.Charset
	// Blanks may be nil.
	Blanks Blanks
}

// NewInput returns a step's input, given its encoding setting.
func NewInput(in *sdk.StepInput, encoding string) (Input, error) {
	declared, err := formats.Charset(encoding)
	if err != nil {
		return Input{}, err
	}
	charset, err := formats.Charset(formats.Encoding(in, encoding))
	return Input{Content: in.Content, charset: charset, declared: declared}, err
}

func (in Input) open() io.Reader { return io.NewSectionReader(in.Content, 0, in.Content.Size()) }

// Blank reports whether the content has nothing but line endings.
func (in Input) Blank() bool {
	const limit = 64
	if in.Content.Size() > limit {
		return false
	}
	all, err := io.ReadAll(text.NewReader(in.open(), in.charset))
	return err == nil && strings.Trim(string(all), endMarks) == ""
}

// SetSourceEncoding records a file's character set for an assembler. Like BizTalk, it does not
// record one that a byte order mark determines.
func (l *Layout) SetSourceEncoding(in *sdk.StepInput, out *sdk.StepOutput, encoding string) error {
	if !l.bizTalk() || strings.HasPrefix(in.Format.Type, partType) { // the split step saw the file
		return nil
	}
	charset, err := text.Lookup(cmp.Or(in.Format.Encoding, encoding))
	if err != nil || charset == text.UTF8 {
		return err
	}
	var head [4]byte
	n, err := in.Content.ReadAt(head[:], 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if _, bomSize := text.Detect(head[:n]); bomSize == 0 {
		out.Set(messagetypes.SourceEncoding, charset.Name())
	}
	return nil
}
