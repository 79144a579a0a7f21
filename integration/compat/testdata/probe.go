// This file is compiled into cmd/fairlead through a build overlay. With FAIRLEAD_PRINT_SURFACE set,
// the program prints its surface and exits.

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"reflect"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/telemetry"
)

func init() {
	if os.Getenv("FAIRLEAD_PRINT_SURFACE") == "" {
		return
	}
	lines := probeCommand(newRootCommand(&cli{env: osEnvironment()}), "fairlead")
	causes := map[string]error{
		"success": nil, "failure": errors.New("failed"), "usage": &usageError{errors.New("usage")},
		"invalid-config": config.Findings{{}}, "unreachable": api.ErrUnreachable,
	}
	for _, status := range []int{400, 401, 403, 404, 409, 413, 415, 422, 500, 503} {
		causes[fmt.Sprint("http-", status)] = &api.Problem{Status: status}
	}
	for cause, err := range causes {
		lines = append(lines, fmt.Sprint("exit ", cause, " ", exitCode(err)))
	}

	var snapshot telemetry.Snapshot
	probeFill(reflect.ValueOf(&snapshot).Elem())
	metrics := httptest.NewRecorder()
	telemetry.NewMetrics(func() telemetry.Snapshot { return snapshot }).ServeHTTP(metrics, httptest.NewRequest("GET", "/metrics", nil))

	node, err := config.NodeSchema()
	must(err)
	deployment, err := config.DeploymentSchema()
	must(err)
	must(json.NewEncoder(os.Stdout).Encode(map[string]any{
		"lines": lines, "metrics": metrics.Body.String(),
		"node": json.RawMessage(node), "deployment": json.RawMessage(deployment),
		"verbs": slices.Concat(api.NodeCommands, api.HostCommands, api.LocationCommands, api.PortCommands),
	}))
	os.Exit(0)
}

// probeCommand lists a command with its flags and subcommands. path ends with its name or an alias.
func probeCommand(cmd *cobra.Command, path string) []string {
	lines := []string{"command " + path}
	cmd.InitDefaultVersionFlag()
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		lines = append(lines, "flag "+path+" --"+f.Name+" "+f.Value.Type())
		if f.Shorthand != "" {
			lines = append(lines, "flag "+path+" --"+f.Name+" -"+f.Shorthand)
		}
	})
	for _, sub := range cmd.Commands() {
		for _, name := range append([]string{sub.Name()}, sub.Aliases...) {
			lines = append(lines, probeCommand(sub, path+" "+name)...)
		}
	}
	return lines
}

// probeFill sets every field and gives every collection one element, so that every metric appears.
func probeFill(v reflect.Value) {
	switch {
	case !v.CanSet():
	case v.Type() == reflect.TypeFor[time.Time]():
		v.Set(reflect.ValueOf(time.Now()))
	case v.CanInt(), v.CanUint(), v.CanFloat():
		v.Set(reflect.ValueOf(1).Convert(v.Type()))
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.Kind() == reflect.String:
		v.SetString("x")
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		probeFill(v.Elem())
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		probeFill(v.Index(0))
	case v.Kind() == reflect.Map:
		key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
		probeFill(key)
		probeFill(value)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(key, value)
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			probeFill(v.Field(i))
		}
	}
}
