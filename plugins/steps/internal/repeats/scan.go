package repeats

import (
	"bufio"
	"bytes"
	"hash/maphash"
	"io"
	"regexp"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
)

const (
	suffix = "_more"
	// maxValueBytes is the size of the largest message that convert reads.
	maxValueBytes = 64 << 20
	// sniffBytes is how far into a document its first bracket may be.
	sniffBytes = 4 << 10
)

// valueKey matches the keys that convert gives to values, such as EB03, PID_13_1 and PID_13_more.
var valueKey = regexp.MustCompile(`^[A-Z][A-Z0-9]{1,2}_?\d+(_\d+)*(` + suffix + `)?$`)

// digest stands for a sequence of values, so that a large document need not be held. Zero means none.
type digest uint64

var seed = maphash.MakeSeed()

func digestOf(text string) digest { return digest(maphash.String(seed, text)) }

func (d digest) then(next digest) digest { return digest(maphash.Comparable(seed, [2]digest{d, next})) }

// values has digests by key.
type values map[string]digest

func (v values) add(key string, d digest) { v[key] = v[key].then(d) }

func (v values) digest() (sum digest) {
	for key, d := range v {
		sum += digestOf(key).then(d)
	}
	return sum
}

// element is a repeated element of one segment.
type element struct {
	name          string
	first, others values
}

// scan calls found for each repeated element in JSON or XML. Programs may read and write other
// formats too, so it stops without an error at content that it cannot parse.
func scan(r io.Reader, found func(element)) {
	buffered := bufio.NewReaderSize(r, sniffBytes)
	start, _ := buffered.Peek(sniffBytes) // the document may be shorter
	w := &walker{found: found}
	w.begin("")
	if i := bytes.IndexAny(start, "<{["); i >= 0 && start[i] == '<' {
		w.readXML(buffered)
	} else {
		w.readJSON(buffered)
	}
}

// walker holds the objects or XML elements around the current position.
type walker struct {
	open  []object
	found func(element)
}

type object struct {
	name   string
	values values
	others map[string]values // by element
}

func (o object) othersOf(element string) values {
	if o.others[element] == nil {
		o.others[element] = values{}
	}
	return o.others[element]
}

func (w *walker) inner() object { return w.open[len(w.open)-1] }

func (w *walker) begin(name string) {
	w.open = append(w.open, object{name, values{}, map[string]values{}})
}

func (w *walker) value(key, text string) {
	if name, isOther := strings.CutSuffix(key, suffix); isOther {
		w.inner().othersOf(name).add(name, digestOf(text))
	} else {
		w.inner().values.add(key, digestOf(text))
	}
}

func (w *walker) end() object {
	o := w.inner()
	w.open = w.open[:len(w.open)-1]
	if name, isOther := strings.CutSuffix(o.name, suffix); isOther {
		for key, d := range o.values {
			w.inner().othersOf(name).add(key, d)
		}
	}
	for name, others := range o.others {
		first := values{}
		for key, d := range o.values {
			if key == name || strings.HasPrefix(key, name+"_") {
				first[key] = d
			}
		}
		w.found(element{name, first, others})
	}
	return o
}

// readJSON gives the items of an array the array's key, as XML does.
func (w *walker) readJSON(r io.Reader) {
	s, err := jsonscan.New(r, nil)
	if err != nil {
		return
	}
	s.Sequence = true
	key := ""
	for {
		t, err := s.NextSignificant()
		switch {
		case err != nil:
			return
		case t.Kind == jsonscan.More:
		case t.Kind == jsonscan.Key:
			key = jsonscan.Unquote(t.Raw)
		case t.Raw[0] == '{':
			w.begin(key)
		case t.Raw[0] == '}':
			key = w.end().name
		case t.Raw[0] == '[', t.Raw[0] == ']', !valueKey.MatchString(key):
		case t.Raw[0] == '"':
			text, err := s.ReadString(maxValueBytes)
			if err != nil {
				return
			}
			w.value(key, text)
		default:
			w.value(key, string(t.Raw))
		}
	}
}

func (w *walker) readXML(r io.Reader) {
	s, err := xmlscan.NewFrom(r, text.Source{Lenient: true})
	if err != nil {
		return
	}
	var text []byte
	isValue := false
	for {
		t, err := s.Next()
		switch {
		case err != nil:
			return
		case t.Kind == xmlscan.Start:
			w.begin(string(t.Name.Local))
			isValue = valueKey.Match(t.Name.Local)
			text = text[:0]
		case t.Kind == xmlscan.Text && isValue && len(text) < maxValueBytes:
			text = t.AppendText(text)
		case t.Kind == xmlscan.End:
			if o := w.end(); isValue {
				w.value(o.name, string(text))
			}
			isValue = false
		}
	}
}
