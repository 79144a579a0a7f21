package sdk

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// stepRig calls a step through its server. Content of more than 4 bytes is spooled.
type stepRig struct {
	grpc.ServerStream
	t       *testing.T
	ctx     context.Context
	server  *stepServer
	request *adapterpb.ProcessRequest

	responses [][]*adapterpb.StepResult
}

func serverFor(types ...StepType) *stepServer {
	return newStepServer(types, slog.New(slog.DiscardHandler))
}

func newStepRig(t *testing.T, step StepFunc) *stepRig {
	t.Helper()
	s := serverFor(NewStep(StepInfo{Name: "test"}, func(context.Context, struct{}, StepEnv) (Step, error) { return step, nil }))
	if state, err := s.OpenStep(t.Context(), &adapterpb.StepConfig{Id: "1", Step: "test"}); err != nil || state.GetError() != nil {
		t.Fatal(state, err)
	}
	return &stepRig{t: t, ctx: t.Context(), server: s, request: &adapterpb.ProcessRequest{
		Id: "1", SpoolDir: filepath.Join(t.TempDir(), "spool"), InlineMax: 4, MaxBytes: 100, TimeoutMs: 600_000,
	}}
}

func (r *stepRig) Context() context.Context { return r.ctx }

func (r *stepRig) Send(response *adapterpb.ProcessResponse) error {
	r.responses = append(r.responses, response.GetResults())
	return nil
}

func (r *stepRig) add(inputs ...string) *stepRig {
	for _, text := range inputs {
		body := &adapterpb.Part{Size: int64(len(text)), Content: &adapterpb.Part_Inline{Inline: []byte(text)}}
		r.request.Inputs = append(r.request.Inputs, &adapterpb.Message{Id: "id", Parts: []*adapterpb.Part{body}})
	}
	return r
}

// expect processes the inputs. Each result must start with its wanted description, and the spool
// must contain only the results' files.
func (r *stepRig) expect(want ...string) {
	r.t.Helper()
	if err := r.server.Process(r.request, r); err != nil {
		r.t.Fatal(err)
	}
	var got []string
	spooled := 0
	for _, result := range slices.Concat(r.responses...) {
		got = append(got, r.describe(result))
		if result.GetContent().GetSpooled() != "" {
			spooled++
		}
	}
	if !slices.EqualFunc(got, want, strings.HasPrefix) {
		r.t.Errorf("got  %.200q\nwant %q", got, want)
	}
	if files, _ := os.ReadDir(r.request.GetSpoolDir()); len(files) != spooled {
		r.t.Errorf("the spool has %v, want %d files", files, spooled)
	}
}

func (r *stepRig) describe(result *adapterpb.StepResult) string {
	r.t.Helper()
	if _, err := result.MarshalVT(); err != nil {
		r.t.Error(err)
	}
	c := result.GetContent()
	data, where := c.GetInline(), ""
	if c.GetSpooled() != "" {
		data, _ = os.ReadFile(c.GetSpooled())
		where = "spooled"
	}
	if sum := sha256.Sum256(data); c != nil && (c.GetSize() != int64(len(data)) || !bytes.Equal(c.GetSha256(), sum[:])) {
		r.t.Errorf("wrong size or checksum for %q", data)
	}
	words := []string{result.GetKind().String(), where, string(data), c.GetContentType(), result.GetName(), result.GetPosition(), result.GetReason()}
	if len(result.GetContext()) > 0 {
		words = append(words, fmt.Sprint(result.GetContext()))
	}
	return strings.Join(slices.DeleteFunc(words, func(w string) bool { return w == "" }), "|") + "."
}

func TestStepResults(t *testing.T) {
	write := func(w io.Writer, texts ...string) {
		for _, text := range texts {
			io.WriteString(w, text) // the message must fail even if the step ignores an error
		}
	}
	const conflict = "FAILED|the step must use only one of"
	type want = []string
	for name, tt := range map[string]struct {
		do   func(*StepOutput)
		err  error
		want want
	}{
		"unchanged":  {func(*StepOutput) {}, nil, want{"PASSED."}},
		"properties": {func(o *StepOutput) { o.Set("k", "v"); o.Rename("b") }, nil, want{"PASSED|b|map[k:v]."}},
		"inline":     {func(o *StepOutput) { write(o.Replace("a/b"), "12", "34"); o.Set("k", "v") }, nil, want{"PASSED|1234|a/b|map[k:v]."}},
		"spooled":    {func(o *StepOutput) { write(o.Replace(""), "123", "45", "6") }, nil, want{"PASSED|spooled|123456."}},
		"empty":      {func(o *StepOutput) { o.Replace("a/b") }, nil, want{"PASSED|a/b."}},
		"drop":       {func(o *StepOutput) { o.Drop("unwanted") }, nil, want{"DROPPED|unwanted."}},
		"parts": {func(o *StepOutput) {
			o.Set("k", "1")
			write(o.Part(StepPart{Name: "a", Position: "line 1"}), "12345")
			o.Set("k", "2")
			write(o.BadPart(StepPart{Context: map[string]string{"own": "x"}}, errors.New("short")), "?")
			write(o.Part(StepPart{}), "3")
		}, nil, want{"PART|spooled|12345|a|line 1|map[k:1].", "BAD_PART|?|short|map[k:2 own:x].", "PART|3|map[k:2].", "SPLIT."}},
		"error after content": {func(o *StepOutput) { write(o.Replace(""), "12345") }, fmt.Errorf("verify: %w", At("byte 5", errors.New("wrong"))), want{"FAILED|byte 5|verify: wrong."}},
		"error after parts":   {func(o *StepOutput) { o.Part(StepPart{}); write(o.Part(StepPart{}), "12345") }, errors.New("cut"), want{"PART.", "FAILED|cut."}},
		"busy":                {func(*StepOutput) {}, Busy(errors.New("later")), want{"RETRY|later."}},
		"disconnected":        {func(*StepOutput) {}, At("line 1", Disconnected(errors.New("down"))), want{"RETRY|line 1|down."}},
		"panic":               {func(o *StepOutput) { write(o.Replace(""), "12345"); panic("bug") }, nil, want{"FAILED|the step panicked: bug."}},
		"replace and drop":    {func(o *StepOutput) { write(o.Replace(""), "12345"); o.Drop("x") }, nil, want{conflict}},
		"replace twice":       {func(o *StepOutput) { write(o.Replace(""), "12345"); o.Replace("") }, nil, want{conflict}},
		"replace and part":    {func(o *StepOutput) { write(o.Replace(""), "12345"); o.Part(StepPart{}) }, nil, want{conflict}},
		"old part": {func(o *StepOutput) { w := o.Part(StepPart{}); o.Part(StepPart{}); write(w, "x") }, nil,
			want{"PART.", "FAILED|the step wrote to a part after"}},
		"too much":          {func(o *StepOutput) { write(o.Replace(""), "12345", strings.Repeat("x", 96)) }, nil, want{"FAILED|the output does not fit"}},
		"reserved property": {func(o *StepOutput) { write(o.Replace(""), "12345"); o.Set("fairlead.id", "x") }, nil, want{"FAILED|a step cannot set"}},
		"long property":     {func(o *StepOutput) { o.Set("k", strings.Repeat("x", MaxStepPropertyBytes+1)) }, nil, want{"FAILED|property k has 8193 bytes"}},
		"long name":         {func(o *StepOutput) { o.Part(StepPart{Name: strings.Repeat("x", MaxStepPropertyBytes+1)}) }, nil, want{"FAILED|a file name or position has"}},
		"many properties": {func(o *StepOutput) {
			for i := range 9 {
				o.Set(fmt.Sprint(i), strings.Repeat("x", MaxStepPropertyBytes))
			}
		}, nil, want{"FAILED|the step's properties have"}},
		"invalid UTF-8": {func(o *StepOutput) { o.Rename("a\xff") }, nil, want{"PASSED|" + escapeInvalid("a\xff")}},
		"temporary files": {func(o *StepOutput) {
			dir, _ := o.TempDir()
			o.fail(os.WriteFile(filepath.Join(dir, "file"), nil, 0o400))
			o.fail(os.Chmod(dir, 0o500))
		}, nil, want{"PASSED."}},
	} {
		t.Run(name, func(t *testing.T) {
			newStepRig(t, func(_ context.Context, _ *StepInput, out *StepOutput) error {
				tt.do(out)
				return tt.err
			}).add("in").expect(tt.want...)
		})
	}
}

func copyStep(_ context.Context, in *StepInput, out *StepOutput) error {
	w := out.Replace("")
	// In small pieces, and like a parser that blames its input for every error.
	if _, err := io.CopyBuffer(w, in.Content, make([]byte, 10)); err != nil {
		return errors.New("not XML")
	}
	return nil
}

func TestStepOutputLimitCoversTheRequest(t *testing.T) {
	forty, bomb := strings.Repeat("x", 40), strings.Repeat("x", 200)
	const passed, full = "PASSED|spooled", "FAILED|the output does not fit"
	// Output that was discarded takes no space, so one large part does not fail the next ones.
	newStepRig(t, copyStep).add(forty, bomb, forty, forty, "x").expect(passed, full, passed, full, "PASSED|x.")
}

func TestStepSpoolErrorsAreRetried(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, []byte("12345"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		input, spool string
		size         int64
		want         string
	}{
		{file, "", 5, "PASSED|spooled|12345."},
		{file + ".gone", "", 5, "RETRY|read the spool"},
		{filepath.Dir(file), "", 5, "RETRY|read the spool"},
		{file, "", 6, "RETRY|read the spool"}, // truncated
		{file, filepath.Join(file, "spool"), 5, "RETRY|write to the spool"},
	} {
		r := newStepRig(t, copyStep).add("")
		r.request.SpoolDir = cmp.Or(tt.spool, r.request.SpoolDir)
		r.request.Inputs[0].Parts[0] = &adapterpb.Part{Size: tt.size, Content: &adapterpb.Part_Spooled{Spooled: tt.input}}
		r.expect(tt.want)
	}
}

func TestStepTimeoutAppliesToEachInput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newStepRig(t, func(ctx context.Context, in *StepInput, out *StepOutput) error {
			text, _ := io.ReadAll(io.NewSectionReader(in.Content, 0, in.Content.Size()))
			if time.Sleep(6 * time.Minute); string(text) != "ok" {
				<-ctx.Done()
			}
			if string(text) == "busy" {
				return Busy(errors.New("overloaded"))
			}
			return copyStep(ctx, in, out)
		})
		r.add("ok", "slow", "busy", "ok").expect("PASSED|ok.", "FAILED|timed out after 10m0s", "RETRY|overloaded.", "PASSED|ok.")
		if len(r.responses) != 4 {
			t.Errorf("got %d responses, want one per input, because the runtime takes silence for a hang", len(r.responses))
		}
	})
}

func TestCanceledStepReportsNoFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newStepRig(t, func(ctx context.Context, _ *StepInput, _ *StepOutput) error {
			<-ctx.Done()
			return ctx.Err()
		}).add("a", "b")
		ctx, cancel := context.WithCancel(t.Context())
		r.ctx = ctx
		time.AfterFunc(time.Minute, cancel)
		if err := r.server.Process(r.request, r); !errors.Is(err, context.Canceled) || len(r.responses) > 0 {
			t.Errorf("got %v and %v, want a cancellation without results", err, r.responses)
		}
	})
}

func TestStepResponsesAreBatched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newStepRig(t, func(_ context.Context, _ *StepInput, out *StepOutput) error {
			for range 100 {
				out.Part(StepPart{}).Write(make([]byte, responseBytes/32))
			}
			return nil
		}).add("")
		r.request.InlineMax, r.request.MaxBytes = responseBytes, 1<<30
		r.expect(append(slices.Repeat([]string{"PART"}, 100), "SPLIT")...)
		if len(r.responses) != 4 {
			t.Errorf("got %d responses, want 4", len(r.responses))
		}
	})
}

type schemaSettings struct {
	Schema string `json:"schema" jsonschema:"required"`
}

func (s schemaSettings) ValidateFiles(files map[string][]byte) error {
	if files[s.Schema] == nil {
		return &PropertyError{"schema", "is not in files"}
	}
	return nil
}

// countingStep counts how often it is opened and closed.
type countingStep struct {
	StepFunc
	opened, closed int
}

func (s *countingStep) Close() error                { s.closed++; return nil }
func (s *countingStep) Warnings(time.Time) []string { return []string{"expires soon"} }

func TestStepLifecycle(t *testing.T) {
	step, ctx := &countingStep{}, t.Context()
	s := serverFor(NewStep(StepInfo{Name: "test"}, func(_ context.Context, _ schemaSettings, env StepEnv) (Step, error) {
		if env.Endpoint != "orders" || env.CommandDir != "commands" {
			t.Errorf("got the environment %+v", env)
		}
		step.opened++
		return step, nil
	}))
	config := &adapterpb.StepConfig{Id: "1", Step: "test", Properties: []byte(`{"schema":"a"}`), Endpoint: "orders", CommandDir: "commands"}
	checked, _ := s.CheckStep(ctx, config)
	if state, _ := s.OpenStep(ctx, config); len(checked.GetProblems()) != 1 || state.GetError().GetText() != "schema: is not in files" {
		t.Errorf("without the file: got %v and %v", checked, state)
	}

	config.Files = map[string][]byte{"a": {1}}
	for _, c := range []*adapterpb.StepConfig{config, {Id: "1", Step: "test"}} {
		if state, err := s.OpenStep(ctx, c); err != nil || state.GetError() != nil || len(state.GetWarnings()) != 1 {
			t.Errorf("got %v and %v, want one warning", state, err)
		}
	}
	for range 2 {
		s.CloseStep(ctx, &adapterpb.CloseStepRequest{Id: "1"})
	}
	if step.opened != 1 || step.closed != 1 {
		t.Errorf("opened %d times and closed %d times, want once each", step.opened, step.closed)
	}
	if err := s.Process(&adapterpb.ProcessRequest{Id: "1"}, nil); status.Code(err) != codes.FailedPrecondition {
		t.Errorf("closed step: got %v", err)
	}
	if _, err := s.OpenStep(ctx, &adapterpb.StepConfig{Step: "other"}); status.Code(err) != codes.NotFound {
		t.Errorf("unknown step: got %v", err)
	}
}

func TestStepDeclarationsAreValidated(t *testing.T) {
	good := StepType{info: StepInfo{Name: "a", Summary: "Does it."}}
	for want, types := range map[string][]StepType{
		"<nil>":             {good},
		"declared twice":    {good, good},
		"has no summary":    {{info: StepInfo{Name: "a"}}},
		"lowercase letters": {{info: StepInfo{Name: "A b", Summary: "Does it."}}},
	} {
		if got := fmt.Sprint(validateSteps(types)); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
