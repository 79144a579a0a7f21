package flatfile

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/sdk"
)

// FromJSON converts a JSON object to a flat file.
func (l *Layout) FromJSON(out Output, in Input) (sdk.RecordCounts, error) {
	return l.write(out, in.Blanks, func() (decoder, error) {
		s, err := jsonscan.New(in.open(), in.charset)
		return &jsonDecoder{scanner: s}, err
	})
}

type jsonDecoder struct {
	scanner *jsonscan.Scanner
	token   *jsonscan.Token
	state   progress
}

func (d *jsonDecoder) progress() *progress { return &d.state }
func (d *jsonDecoder) at(err error) error  { return sdk.At(d.scanner.Position(), err) }

// skip counts a long string as one token, whether or not it was read.
func (d *jsonDecoder) skip() (err error) {
	for d.state.tokens++; ; {
		if d.token, err = d.scanner.NextSignificant(); err != nil || d.token.Kind != jsonscan.More {
			return err
		}
	}
}

func (d *jsonDecoder) root(n *node) (item, error) {
	it, _, err := d.next(n)
	if err != nil {
		return it, err
	}
	if err := d.skip(); !errors.Is(err, io.EOF) {
		return it, err
	}
	return it, nil
}

func (d *jsonDecoder) next(n *node) (item, bool, error) {
	if err := d.skip(); err != nil || d.token.Kind == jsonscan.Close {
		return item{}, false, err
	}
	it, err := d.value(n)
	return it, true, err
}

// value reads the value that starts with the current token.
func (d *jsonDecoder) value(n *node) (item, error) {
	switch first := d.token.Raw[0]; {
	case n.kind != field && first == '{':
		return d.object(n)
	case n.kind != field:
		return item{}, d.at(fmt.Errorf("%s is %s, but the layout needs an object; reshape the document with a transform step", n, d.token.TypeName()))
	case first == '{' || first == '[':
		return item{}, d.at(fmt.Errorf("%s is %s, but the layout needs a single value; reshape the document with a transform step", n, d.token.TypeName()))
	case first == 'n':
		it, err := d.state.hold(n, "")
		it.null = true
		return it, err
	case first != '"':
		return d.state.hold(n, string(d.token.Raw))
	}
	text, err := d.scanner.ReadString(len(`\u0000`) * maxValueBytes)
	if err != nil {
		return item{}, err
	}
	return d.state.hold(n, text)
}

func (d *jsonDecoder) object(n *node) (item, error) {
	it, err := d.state.hold(n, "")
	for err == nil {
		if err = d.skip(); err != nil || d.token.Kind == jsonscan.Close {
			break
		}
		key := jsonscan.Unquote(d.token.Raw)
		switch i := slices.IndexFunc(n.members, func(m *node) bool { return m.Name == key }); {
		case i < 0:
			err = d.at(errUnknown(n, "key", key))
		case it.members[i].seen:
			err = d.at(fmt.Errorf("%s has the key %q twice; correct the document", n, key))
		default:
			it.members[i], err = d.member(n.members[i])
		}
	}
	return it, err
}

func (d *jsonDecoder) member(n *node) (list, error) {
	switch err := d.skip(); {
	case err != nil:
		return list{}, err
	case d.token.Raw[0] == '[' && n.repeats():
		return readList(d, n, unbounded)
	case d.token.Raw[0] == 'n' && (n.kind != field || n.repeats()):
		return list{seen: true}, nil
	}
	it, err := d.value(n)
	return single(it), err
}
