package transform

import (
	"context"
	"errors"
	"io"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

func TestALimitFailsOnlyItsOwnMessage(t *testing.T) {
	const small = "max_memory: 67108864"
	cases := []struct{ program, settings, want string }{
		{`[repeat("x" * 100000)]`, small, "memory limit of 64 MiB"},
		{`"x" * 7e7 | until(false; .)`, small, "record 2: the program exceeded the memory"}, // below the kernel's limit
		{`def f: 1 + f; f`, small, "memory limit"},
		{`until(false; .)`, "record_timeout: 300ms", "record 2: the program ran for more than 300ms"},
		{`reduce range(60) as $i (1; [., .]) | . == .`, "record_timeout: 300ms", "record_timeout"}, // inside one jq function
	}
	if runtime.GOOS == "linux" && !race.Enabled {
		cases = append(cases, struct{ program, settings, want string }{`"x" * 1e9 | length`, small, "memory limit"})
	}
	for _, c := range cases {
		s := mustOpen(t, "if . == 0 then "+c.program+" end", "input: lines, "+c.settings)
		good := func() {
			if got, err := run(t, s, "1"); got != "1" || err != nil {
				t.Errorf("beside %s: got %q, %v", c.program, got, err)
			}
		}
		var wg sync.WaitGroup
		wg.Go(good)
		_, err := run(t, s, "1\n0")
		wg.Wait()
		tooltest.WantFailure(t, err, c.want)
		good()
	}
}

func TestRecordsStream(t *testing.T) {
	if testing.Short() {
		t.Skip("transforms 80 MB")
	}
	input := strings.Repeat(`{"a":"`+strings.Repeat("x", 10_000)+`"}`, 8000)
	if got, err := run(t, mustOpen(t, "1", "input: lines, max_memory: 67108864"), input); err != nil || strings.Count(got, "1") != 8000 {
		t.Errorf("got %d bytes, %v", len(got), err)
	}
}

func testSetup(program string) setup {
	return setup{Program: program, Skip: true, MaxMemory: 512 << 20, RecordTimeout: time.Hour}
}

func TestCancellationAndCounts(t *testing.T) {
	p := newPool(testSetup("if . == 9 then until(false; .) else range(.) end"))
	defer p.close()
	j := job{Input: "lines", Output: "lines", Size: 5}
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if _, err := p.run(ctx, j, strings.NewReader("1 9 1"), io.Discard); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v, want a timeout", err)
	}
	if got, err := p.run(t.Context(), j, strings.NewReader("3 0 1"), io.Discard); got.Summary.RecordCounts != (sdk.RecordCounts{In: 3, Out: 4, Skipped: 1}) || err != nil {
		t.Errorf("got %+v, %v", got, err)
	}
}

type readerAtFunc func([]byte, int64) (int, error)

func (f readerAtFunc) ReadAt(b []byte, offset int64) (int, error) { return f(b, offset) }

func TestAKilledWorkerNeitherLosesNorRepeatsRecords(t *testing.T) {
	g, input := tooltest.NewGenerator(t), ""
	for id := range 1200 {
		input += generateOrder(g, id)
	}
	inner := &step{settings: settings{Input: "lines", MaxOutput: 1 << 30}, workers: newPool(testSetup(reshape))}
	defer inner.workers.close()
	kills := 0
	killing := func(ctx context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
		if victim, ok := inner.workers.idle.Take(); ok {
			inner.workers.idle.Put(victim)
			content := in.Content
			in.Content = io.NewSectionReader(readerAtFunc(func(b []byte, offset int64) (int, error) {
				if offset == 3*chunkBytes {
					kills++
					victim.kill()
				}
				return content.ReadAt(b, offset)
			}), 0, content.Size())
		}
		return inner.process(ctx, in, out, io.Discard)
	}
	s, err := steptest.Open(t, sdk.NewStep(Step().Info(), func(context.Context, struct{}, sdk.StepEnv) (sdk.Step, error) {
		return sdk.StepFunc(killing), nil
	}), steptest.Config{})
	if err != nil {
		t.Fatal(err)
	}
	want, _ := run(t, s, input)
	if got, err := run(t, s, input); got != want || err != nil || kills != 2 {
		t.Errorf("got %d bytes in %d runs, %v; want %d bytes in 2", len(got), kills, err, len(want))
	}
}
