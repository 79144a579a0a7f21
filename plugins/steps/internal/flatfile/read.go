package flatfile

import (
	"cmp"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/fixedfile"
	"github.com/fairlead-io/fairlead/sdk"
)

// reader matches one file and verifies its control totals.
type reader struct {
	matcher matcher
	charset *text.Charset
	tally   *tally
	// claims holds the control fields that came before their sources.
	claims  map[*total]claim
	unnamed int64
}

type claim struct {
	text string
	at   position
}

func (l *Layout) newReader(in Input) (*reader, error) {
	source := text.NewReader(in.open(), in.charset)
	charset := cmp.Or(in.declared, source.Charset())
	ruler, err := fixedfile.NewRuler(l.file.WidthUnit, charset)
	return &reader{
		matcher: matcher{syntax: syntax{Layout: l, ruler: ruler}, source: source},
		charset: charset, tally: newTally(l), claims: map[*total]claim{},
	}, err
}

// read passes each event to handle. The file is valid only if read returns no error.
func (r *reader) read(handle func(event) error) (sdk.RecordCounts, error) {
	r.matcher.deliver = func(e event) error {
		err := r.count(e)
		if err == nil {
			err = handle(e)
		}
		if err != nil {
			return sdk.At(r.matcher.position.String(), err)
		}
		return r.verifyClaims(e)
	}
	err := r.matcher.run()
	records := r.tally.total()
	return sdk.RecordCounts{In: records + r.matcher.fillers, Out: records - r.unnamed, Skipped: r.unnamed + r.matcher.fillers}, err
}

func (r *reader) count(e event) error {
	switch n := e.node; e.kind {
	case began:
		r.tally.begin(n)
	case ended:
		return r.tally.end(n)
	case valued:
		if r.tally.begin(n); n.counted && n.Name == "" {
			r.unnamed++
		}
		if err := r.tally.field(n, e.text); err != nil || !r.tally.covers(n.total) {
			return err
		}
		if !n.total.early {
			return r.tally.verify(n.total, e.text)
		}
		r.claims[n.total] = claim{strings.Clone(e.text), r.matcher.position}
	}
	return nil
}

func (r *reader) verifyClaims(e event) error {
	if e.kind != ended {
		return nil
	}
	for _, t := range e.node.resets {
		if c, ok := r.claims[t]; ok {
			delete(r.claims, t)
			if err := r.tally.verify(t, c.text); err != nil {
				return sdk.At(c.at.String(), err)
			}
		}
	}
	return nil
}
