// Command trialsteps is a plugin with steps for the tests of `fairlead step`.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
)

type none struct{}

// lines makes a part of each line KIND,NAME. A line without a comma is a bad part.
func lines(_ context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
	s := bufio.NewScanner(in.Content)
	for n := 1; s.Scan(); n++ {
		kind, name, ok := strings.Cut(s.Text(), ",")
		part := sdk.StepPart{Name: name, Position: fmt.Sprint("line ", n), Context: map[string]string{"custom.kind": kind}}
		if ok {
			io.WriteString(out.Part(part), s.Text())
		} else {
			io.WriteString(out.BadPart(part, errors.New("has no comma")), s.Text())
		}
	}
	return s.Err()
}

func drop(_ context.Context, _ *sdk.StepInput, out *sdk.StepOutput) error {
	out.Drop("not wanted")
	return nil
}

type stampSettings struct {
	Text  sdk.Secret `json:"text" jsonschema:"required" jsonschema_description:"Text to put first."`
	Limit int64      `json:"max_bytes,omitempty"`
}

// stamp puts its text and the file stamp.txt before the content.
func stamp(_ context.Context, p stampSettings, env sdk.StepEnv) (sdk.Step, error) {
	return sdk.StepFunc(func(_ context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
		w := out.Replace("text/plain")
		fmt.Fprintf(w, "%s|%s|", string(p.Text), env.Files["stamp.txt"])
		_, err := io.Copy(w, in.Content)
		return err
	}), nil
}

// plain returns a step without settings, which also reports the command directory.
func plain(info sdk.StepInfo, step sdk.StepFunc) sdk.StepType {
	return sdk.NewStep(info, func(_ context.Context, _ none, env sdk.StepEnv) (sdk.Step, error) {
		return sdk.StepFunc(func(ctx context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
			out.Set("custom.commands", env.CommandDir)
			return step(ctx, in, out)
		}), nil
	})
}

func main() {
	sdk.Serve(sdk.Adapter{Name: "trial", Version: "1.2.3", Summary: "Has steps for tests.", Steps: []sdk.StepType{
		sdk.NewStep(sdk.StepInfo{Name: "stamp", Summary: "Prefixes the content."}, stamp),
		plain(sdk.StepInfo{Name: "lines", Summary: "Splits lines.", Splits: true, Context: []string{"custom."}}, lines),
		plain(sdk.StepInfo{Name: "drop", Summary: "Drops the message."}, drop),
	}})
}
