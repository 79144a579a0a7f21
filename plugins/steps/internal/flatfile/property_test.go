package flatfile_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"runtime"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/internal/testkit/testsize"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/flatfile"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/split"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

type generator struct {
	tooltest.Generator
	names int
}

// shape is an entry of a random layout, with a function that generates one occurrence.
type shape struct {
	spec  with
	value func() any
}

func (g *generator) name() string { g.names++; return fmt.Sprintf("n%03d", g.names) }

func (g *generator) field(positional bool) shape {
	spec, letters := with{"name": g.name(), "xml": g.Pick("element", "attribute")}, []string{"a", "0", "é", "漢", "<", ",", "|", "~", "¤", `"`, `\`}
	if positional {
		spec["width"], spec["align"] = 9, g.Pick("left", "right")
	} else {
		letters = append(letters, " ", "\n", "\r")
	}
	if g.IntN(4) == 0 {
		spec["type"], spec["decimals"] = "number", 2
		return shape{spec, func() any { return json.Number(fmt.Sprintf("%d.%02d", g.IntN(200)-100, g.IntN(100))) }}
	}
	return shape{spec, func() any {
		value := ""
		for range g.IntN(4) {
			value += g.Pick(letters...)
		}
		return value
	}}
}

func (g *generator) container(key string, children ...shape) shape {
	var specs []with
	for _, c := range children {
		specs = append(specs, c.spec)
	}
	return shape{with{"name": g.name(), key: specs}, func() any {
		object, chosen := with{}, g.IntN(len(children))
		for i, c := range children {
			if key != "choice" || i == chosen {
				object[c.spec["name"].(string)] = c.value()
			}
		}
		return object
	}}
}

func (g *generator) repeated(s shape, low int) shape {
	s.spec["occurs"] = fmt.Sprintf("%d..%s", low, g.Pick("3", "*"))
	return shape{s.spec, func() any {
		all := []any{}
		for range low + g.IntN(3) {
			all = append(all, s.value())
		}
		return all
	}}
}

func (g *generator) record(delimiters ...string) shape {
	positional := len(delimiters) == 0 || g.IntN(3) == 0
	children := []shape{g.field(positional), g.field(positional)}
	if !positional && g.IntN(2) == 0 {
		children = append(children, g.repeated(g.record(delimiters[1:]...), 0), g.field(false))
	}
	s := g.container("fields", children...)
	if s.spec["tag"] = g.name(); !positional {
		s.spec["delimiter"], s.spec["order"] = delimiters[0], g.Pick("prefix", "infix", "postfix")
	}
	return s
}

func (g *generator) entry(depth int) shape {
	switch kind := g.IntN(3); {
	case depth == 0 || kind == 0:
		return g.record(",", "¤")
	case kind == 1:
		return g.container("choice", g.entry(depth-1), g.entry(depth-1))
	}
	return g.container("records", g.entry(0), g.repeated(g.entry(depth-1), 0))
}

func marshal(v any) string { b, _ := json.Marshal(v); return string(b) }

func unmarshal(s string) (v any) {
	d := json.NewDecoder(strings.NewReader(s))
	d.UseNumber()
	d.Decode(&v)
	return v
}

func TestRandomLayoutsRoundTripAndSplit(t *testing.T) {
	g := &generator{Generator: tooltest.NewGenerator(t)}
	for i := range testsize.Pick(t, 20, 100) {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			g.names = 0
			body := g.repeated(g.entry(3), 1) // its name sorts first, so the keys are out of order
			root, path := g.container("records", g.entry(0), body, g.entry(0)), body.spec["name"].(string)
			root.spec["delimiter"], root.spec["order"] = g.Pick("\n", "\r\n", "~", "||"), g.Pick("prefix", "infix", "postfix")
			root.spec["width_unit"] = g.Pick("bytes", "characters")
			root.spec[g.Pick("quote", "escape")] = `"`
			root.spec[g.Pick("quote", "escape")] = `\`
			l, want := layout(marshal(root.spec)), root.value()
			t.Log(l)

			file, toJSON := l.convert(t, "json", "flat").text(marshal(want)), l.convert(t, "flat", "json")
			document := toJSON.text(file)
			if !reflect.DeepEqual(unmarshal(document), want) {
				t.Fatalf("%q:\n got %swant %s", file, document, marshal(want))
			}
			l.convert(t, "xml", "flat").gives(l.convert(t, "flat", "xml").text(file), file)

			var splitFirst, convertFirst string
			for _, part := range l.split(t, path).outputs(file) {
				splitFirst += string(toJSON.after(part)[0].Content)
			}
			for _, part := range open(t, split.Step(), steptest.Config{With: with{"format": "json", "ignore_elements": []string{"*"}, "path": path}}).outputs(document) {
				convertFirst += strings.TrimSpace(string(part.Content)) + "\n"
			}
			if splitFirst != convertFirst {
				t.Errorf("splitting first gives\n%sconverting first gives\n%s", splitFirst, convertFirst)
			}
		})
	}
}

func input(content string) flatfile.Input {
	return flatfile.Input{Content: io.NewSectionReader(strings.NewReader(content), 0, int64(len(content)))}
}

func (l layout) load() (*flatfile.Layout, error) { return flatfile.Load("l.yaml", l.config().Files) }

// heapWatcher collects output, and samples the live heap once for every 2 MiB.
type heapWatcher struct {
	output      []byte
	start, peak uint64
}

func liveHeap() uint64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return stats.HeapAlloc
}

func (w *heapWatcher) Write(p []byte) (int, error) {
	if len(w.output) == 0 || len(w.output)>>21 != (len(w.output)+len(p))>>21 {
		w.peak = max(w.peak, liveHeap())
	}
	w.output = append(w.output, p...)
	return len(p), nil
}

func TestLargeFilesAreStreamed(t *testing.T) {
	l, err := example("totals in a header").load()
	if err != nil {
		t.Fatal(err)
	}
	var file strings.Builder
	file.WriteString("H010\n1," + strings.Repeat("x", 300_000) + "\n") // a value of several tokens
	for _, n := range []int{3000, 2, testsize.Pick(t, 4000, 40_000), 0} {
		fmt.Fprintf(&file, "H%02d0\n", n%100)
		for range n {
			fmt.Fprintf(&file, "1,%0400d\n", file.Len())
		}
	}
	run := func(convert func(io.Writer) (sdk.RecordCounts, error)) string {
		w := &heapWatcher{output: make([]byte, 0, 2*file.Len())}
		w.start = liveHeap()
		if _, err := convert(w); err != nil || w.peak > w.start+12<<20 {
			t.Fatalf("got error %v, and the heap went from %d to %d", err, w.start, w.peak)
		}
		return string(w.output)
	}
	for _, c := range []struct {
		read  func(io.Writer, flatfile.Input) (sdk.RecordCounts, error)
		write func(flatfile.Output, flatfile.Input) (sdk.RecordCounts, error)
	}{{l.ToJSON, l.FromJSON}, {l.ToXML, l.FromXML}} {
		document := run(func(w io.Writer) (sdk.RecordCounts, error) { return c.read(w, input(file.String())) })
		if file.String() != run(func(w io.Writer) (sdk.RecordCounts, error) {
			return c.write(flatfile.Output{Target: w, Charset: text.UTF8}, input(document))
		}) {
			t.Error("the round trip changed the file")
		}
	}
}

// FuzzLayout checks that no layout or content causes a panic or invalid JSON.
func FuzzLayout(f *testing.F) {
	for _, e := range examples {
		f.Add(string(e.layout), e.file)
		f.Add(string(e.layout), e.json)
	}
	f.Fuzz(func(t *testing.T, source, content string) {
		l, err := layout(source).load()
		if err != nil {
			return
		}
		var document, element bytes.Buffer
		if _, err := l.ToJSON(&document, input(content)); err == nil && !json.Valid(document.Bytes()) {
			t.Fatalf("got invalid JSON %s", &document)
		}
		l.ToXML(&element, input(content))
		out := flatfile.Output{Target: io.Discard, Charset: text.UTF8}
		l.FromJSON(out, input(content))
		l.FromXML(out, input(content))
		l.FromXML(out, input(element.String()))
	})
}

// A mutated file either fails, or has values that survive writing and reading.
func TestMutatedFilesKeepTheirValues(t *testing.T) {
	g, rounds := tooltest.NewGenerator(t), testsize.Pick(t, 100, 1000)
	for _, e := range examples {
		l, err := e.layout.load()
		if err != nil {
			t.Fatal(err)
		}
		for range rounds {
			file := e.file
			for range 1 + g.IntN(3) {
				at, from := g.IntN(len(file)+1), g.IntN(len(e.file))
				file = file[:at] + g.Pick("", "\n", " ", e.file[from:from+1], e.file[from:]) + file[min(len(file), at+g.IntN(3)):]
			}
			var first, written, second strings.Builder
			in := input(file)
			in.Blanks = flatfile.Blanks{}
			if _, err := l.ToJSON(&first, in); err != nil {
				continue
			}
			in.Content = input(first.String()).Content
			if _, err := l.FromJSON(flatfile.Output{Target: &written, Charset: text.UTF8}, in); err != nil {
				continue
			}
			var a, b any // totals may differ in trailing zeros
			_, err := l.ToJSON(&second, input(written.String()))
			json.Unmarshal([]byte(first.String()), &a)
			json.Unmarshal([]byte(second.String()), &b)
			if err != nil || !reflect.DeepEqual(a, b) {
				t.Errorf("%s: %q became %s, %q and %s (%v)", e.name, file, &first, &written, &second, err)
				break
			}
		}
	}
}
