package steptest

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

type settings struct {
	Keys []struct {
		Key sdk.Secret `json:"key" jsonschema_description:"A key."`
	} `json:"keys,omitempty" jsonschema_description:"Keys."`
}

const key = "open-sesame"

var info = sdk.StepInfo{Name: "lines", Summary: "Splits lines.", Context: []string{"lines."}, Splits: true}

// splitLines follows all the rules.
func splitLines(ctx context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
	if in.Name == "slow" {
		<-ctx.Done()
		return ctx.Err()
	}
	lines, n := bufio.NewScanner(in.Content), 0
	for lines.Scan() {
		if n++; !strings.HasSuffix(lines.Text(), ";") {
			return sdk.At(fmt.Sprint("line ", n), errors.New("no semicolon"))
		}
		out.Set("lines.number", fmt.Sprint(n))
		out.Part(sdk.StepPart{}).Write(lines.Bytes())
	}
	if n == 0 {
		out.Drop("empty")
	}
	return lines.Err()
}

func declare[P any](info sdk.StepInfo, process sdk.StepFunc) sdk.StepType {
	return sdk.NewStep(info, func(context.Context, P, sdk.StepEnv) (sdk.Step, error) { return process, nil })
}

func correctCase() Case {
	return Case{
		Step:    declare[settings](info, splitLines),
		Config:  Config{With: map[string]any{"keys": []any{map[string]any{"key": key}}}},
		Samples: []Input{{Name: "a", Content: []byte("one;\ntwo;\n")}, {Name: "b", Content: []byte("three;\n")}},
		Invalid: []Input{{Name: "c", Content: []byte("one;\ntwo\n")}},
		Slow:    &Input{Name: "slow"},
	}
}

func TestCorrectStepPassesEveryCheck(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		for _, check := range Checks(correctCase()) {
			if o := check.Try(t.Context()); len(o.Problems) > 0 || o.Skipped != "" {
				t.Errorf("%+v", o)
			}
		}
	})
}

// A fault changes the correct case.
type fault func(c *Case)

// before runs code ahead of the correct step. open is called each time the step is opened.
func before(open func(settings, sdk.StepEnv) sdk.StepFunc) fault {
	return func(c *Case) {
		c.Step = sdk.NewStep(info, func(_ context.Context, s settings, env sdk.StepEnv) (sdk.Step, error) {
			first := open(s, env)
			return sdk.StepFunc(func(ctx context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
				if err := first(ctx, in, out); err != nil {
					return err
				}
				return splitLines(ctx, in, out)
			}), nil
		})
	}
}

func first(f sdk.StepFunc) fault {
	return before(func(settings, sdk.StepEnv) sdk.StepFunc { return f })
}

// when runs action for some inputs.
func when(applies func(context.Context, *sdk.StepInput) bool, action func() error) fault {
	return first(func(ctx context.Context, in *sdk.StepInput, _ *sdk.StepOutput) error {
		if applies(ctx, in) {
			return action()
		}
		return nil
	})
}

func empty(_ context.Context, in *sdk.StepInput) bool { return in.Content.Size() == 0 }
func slow(_ context.Context, in *sdk.StepInput) bool  { return in.Name == "slow" }

const hangsFor = time.Hour

func hang() error {
	time.Sleep(hangsFor) // in fake time
	return nil
}

func setting(name string, value func() string) fault {
	return first(func(_ context.Context, _ *sdk.StepInput, out *sdk.StepOutput) error {
		out.Set(name, value())
		return nil
	})
}

func declaring(change func(*sdk.StepInfo)) fault {
	changed := info
	change(&changed)
	return func(c *Case) { c.Step = declare[settings](changed, splitLines) }
}

// plugin is a plugin that does not use the SDK and gets the protocol wrong.
type plugin struct {
	*inProcess
	adapterpb.StepsClient
	lenient, forgetful bool
	request            func(*adapterpb.ProcessRequest)
	result             func(*adapterpb.StepResult)
}

func (p plugin) fault(c *Case) {
	c.Name, c.Launch = info.Name, func(t testing.TB, log io.Writer) Process {
		p.inProcess = serve(t, c.Step, log)
		p.StepsClient = p.inProcess.Steps()
		return p
	}
}

func (p plugin) Steps() adapterpb.StepsClient { return pluginClient{p.StepsClient, p} }

func (p plugin) Describe(ctx context.Context) (*adapterpb.Description, error) {
	d, err := p.inProcess.Describe(ctx)
	if p.lenient {
		d.Steps[0].Schema = []byte("{}")
	}
	return d, err
}

type pluginClient struct {
	adapterpb.StepsClient
	p plugin
}

func (c pluginClient) CheckStep(context.Context, *adapterpb.StepConfig, ...grpc.CallOption) (*adapterpb.CheckResponse, error) {
	return &adapterpb.CheckResponse{}, nil
}

func (c pluginClient) CloseStep(ctx context.Context, r *adapterpb.CloseStepRequest, _ ...grpc.CallOption) (*adapterpb.CloseStepResponse, error) {
	if c.p.forgetful {
		r.Id = stepID
	}
	return c.StepsClient.CloseStep(ctx, r)
}

func (c pluginClient) Process(ctx context.Context, r *adapterpb.ProcessRequest, _ ...grpc.CallOption) (grpc.ServerStreamingClient[adapterpb.ProcessResponse], error) {
	if c.p.request != nil {
		c.p.request(r)
	}
	stream, err := c.StepsClient.Process(ctx, r)
	return pluginStream{stream, c.p}, err
}

type pluginStream struct {
	grpc.ServerStreamingClient[adapterpb.ProcessResponse]
	p plugin
}

func (s pluginStream) Recv() (*adapterpb.ProcessResponse, error) {
	response, err := s.ServerStreamingClient.Recv()
	for _, r := range response.GetResults() {
		if s.p.result != nil {
			s.p.result(r)
		}
	}
	return response, err
}

func requests(change func(*adapterpb.ProcessRequest)) fault { return plugin{request: change}.fault }
func results(change func(*adapterpb.StepResult)) fault      { return plugin{result: change}.fault }

func body(r *adapterpb.ProcessRequest) *adapterpb.Part { return r.Inputs[0].Parts[0] }

var wrongSteps = []struct {
	check, want string
	fault       fault
}{
	{"describes itself", "keys has no description", func(c *Case) {
		c.Step = declare[struct {
			Keys []map[string]string `json:"keys"`
		}](info, splitLines)
	}},
	{"describes itself", "would take the property lines.size", declaring(func(i *sdk.StepInfo) { i.Context = []string{"lines.size"} })},
	{"rejects unknown settings", "unknown property was accepted", plugin{lenient: true}.fault},
	{"accepts the samples", "sample 1 (c) was not accepted: line 2: no semicolon", func(c *Case) { c.Samples = c.Invalid }},
	{"accepts the samples", "invalid input 1 (a) was accepted", func(c *Case) { c.Invalid = c.Samples }},
	{"accepts the samples", "does not match the size and checksum", results(func(r *adapterpb.StepResult) {
		if r.Content != nil {
			r.Content.Sha256[0]++
		}
	})},
	{"accepts the samples", "a node would fail it", results(func(r *adapterpb.StepResult) {
		if r.Kind == adapterpb.StepResult_SPLIT {
			r.Kind = adapterpb.StepResult_PASSED
		}
	})},
	{"sets only declared", "other.kind, which it does not declare", setting("other.kind", rand.Text)},
	{"sets only declared", "would take the property lines.name", setting("lines.name", rand.Text)},
	{"declares splitting", "does not declare that it splits", declaring(func(i *sdk.StepInfo) { i.Splits = false })},
	{"declares splitting", "was not split", func(c *Case) {
		c.Step = declare[settings](info, func(context.Context, *sdk.StepInput, *sdk.StepOutput) error { return nil })
	}},
	{"repeats its result in a second run", "differs in a later run", first(func(_ context.Context, _ *sdk.StepInput, out *sdk.StepOutput) error {
		_, err := io.WriteString(out.Part(sdk.StepPart{}), rand.Text())
		return err
	})},
	{"repeats its result in a new process", "differs in a new process", before(func(settings, sdk.StepEnv) sdk.StepFunc {
		seed := rand.Text()
		return func(_ context.Context, _ *sdk.StepInput, out *sdk.StepOutput) error {
			out.Part(sdk.StepPart{Name: seed})
			return nil
		}
	})},
	{"treats inline and spooled", "differs with spooled content", requests(func(r *adapterpb.ProcessRequest) {
		body(r).Content = &adapterpb.Part_Inline{Inline: body(r).GetInline()}
	})},
	{"treats inline and spooled", "but inline_max is 0", results(func(r *adapterpb.StepResult) {
		if file := r.GetContent().GetSpooled(); file != "" {
			content, _ := os.ReadFile(file)
			r.Content.Content = &adapterpb.Part_Inline{Inline: content}
		}
	})},
	{"handles concurrent calls", "differs in concurrent calls", before(func(settings, sdk.StepEnv) sdk.StepFunc {
		var shared atomic.Value
		return func(_ context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
			shared.Store(fmt.Sprint(in.Content.Size()))
			time.Sleep(time.Millisecond)
			out.Set("lines.bytes", shared.Load().(string))
			return nil
		}
	})},
	{"keeps no state", "differs after invalid input 1", before(func(settings, sdk.StepEnv) sdk.StepFunc {
		leftover := ""
		return func(_ context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
			if out.Set("lines.leftover", leftover); in.Name == "c" {
				leftover = "two"
			}
			return nil
		}
	})},
	{"survives empty", "cut to 0 bytes: the step panicked", when(empty, func() error { panic("index out of range") })},
	{"survives empty", "cut to 0 bytes: no result within", when(empty, hang)},
	{"survives empty", "asked for a retry", when(empty, func() error { return sdk.Busy(io.ErrUnexpectedEOF) })},
	{"stops at its timeout", "the slow input with a timeout of 100ms: no result within", when(slow, hang)},
	{"stops at its timeout", "the result is SPLIT, want FAILED", requests(func(r *adapterpb.ProcessRequest) { r.TimeoutMs = 1000 })},
	{"stops at its timeout", "the result is RETRY, want FAILED", when(slow, func() error { return sdk.Busy(context.DeadlineExceeded) })},
	{"stops when canceled", "still running", when(slow, hang)},
	{"enforces the output limit", "the result is SPLIT, want FAILED", requests(func(r *adapterpb.ProcessRequest) { r.MaxBytes = 1 << 20 })},
	{"leaves the input file", "modified the input file", requests(func(r *adapterpb.ProcessRequest) { os.Truncate(body(r).GetSpooled(), 1) })},
	{"reopens and closes", "is not open", plugin{forgetful: true}.fault},
	{"keeps secrets", "a secret appears in a property", setting("lines.key", func() string { return key })},
	{"keeps secrets", "a secret appears in an error", when(empty, func() error { return errors.New("wrong key " + key) })},
	{"keeps secrets", "a secret appears in the log", before(func(s settings, env sdk.StepEnv) sdk.StepFunc {
		env.Log.Debug("opened", "key", s.Keys[0].Key.Reveal())
		return func(context.Context, *sdk.StepInput, *sdk.StepOutput) error { return nil }
	})},
	{"keeps secrets", "a secret appears in an error about the settings", func(c *Case) {
		c.Step = sdk.NewStep(info, func(_ context.Context, s settings, _ sdk.StepEnv) (sdk.Step, error) {
			if given := s.Keys[0].Key.Reveal(); given != key {
				return nil, fmt.Errorf("cannot parse %q", given)
			}
			return sdk.StepFunc(splitLines), nil
		})
	}},
}

func TestEveryCheckFailsAWrongStep(t *testing.T) {
	failed := map[string]bool{}
	for _, wrong := range wrongSteps {
		race.Synctest(t, func(t *testing.T) {
			c := correctCase()
			wrong.fault(&c)
			all := Checks(c)
			o := all[slices.IndexFunc(all, func(c adaptertest.Check) bool { return strings.HasPrefix(c.Name, wrong.check) })].Try(t.Context())
			if failed[o.Check] = true; !strings.Contains(strings.Join(o.Problems, "\n"), wrong.want) {
				t.Errorf("%s: got %q, want %q", o.Check, o.Problems, wrong.want)
			}
			time.Sleep(hangsFor)
		})
	}
	for _, check := range checks {
		if !failed[check.name] {
			t.Errorf("no wrong step fails the check %q", check.name)
		}
	}
}

func TestVariesAllowsOnlyUnsplitContentToDiffer(t *testing.T) {
	for _, split := range []bool{false, true} {
		c := correctCase()
		c.Varies, c.Step = true, declare[settings](info, func(_ context.Context, _ *sdk.StepInput, out *sdk.StepOutput) error {
			if split {
				io.WriteString(out.Part(sdk.StepPart{}), rand.Text())
			} else {
				io.WriteString(out.Replace(""), rand.Text())
			}
			return nil
		})
		for _, check := range Checks(c) {
			if strings.HasPrefix(check.Name, "repeats") {
				if o := check.Try(t.Context()); (len(o.Problems) > 0) != split {
					t.Errorf("split: %v: %+v", split, o)
				}
			}
		}
	}
}
