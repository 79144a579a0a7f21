package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/command"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/convert"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/transform"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/xmlsteps"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

// readPatient converts an HL7 message with the given value of PID-2.
func readPatient(t *testing.T, value string, settings with) steptest.Input {
	t.Helper()
	all := with{"from": "hl7", "to": "json"}
	for key, setting := range settings {
		all[key] = setting
	}
	step, err := steptest.Open(t, convert.Step(), steptest.Config{With: all})
	check(t, err)
	out, err := step.Run(t.Context(), steptest.Input{Content: []byte("MSH|^~\\&|A|B|C|D|20260301||ADT^A08|1|P|2.5\rPID|1|" + value + "\r")})
	check(t, err)
	return steptest.Input{Content: out[0].Content, Context: out[0].Context, Format: out[0].Format}
}

func wantLeakRefused(t *testing.T, kind sdk.StepType, c steptest.Config, in steptest.Input, leaks bool) {
	t.Helper()
	step, err := steptest.Open(t, kind, c)
	check(t, err)
	_, err = step.Run(t.Context(), in)
	if leaks {
		tooltest.WantFailure(t, err, "PID_2_more")
	} else {
		check(t, err)
	}
}

func TestOverwrittenValueDoesNotSurviveInOtherRepetitions(t *testing.T) {
	const hide = `.PID_2_1 = "X"`
	for name, c := range map[string]struct {
		value, edit string
		settings    with
		leaks       bool
	}{
		"overwritten":        {"a~b", hide, nil, true},
		"deleted":            {"a~b", "del(.PID_2_1)", nil, true},
		"null":               {"a~b", ".PID_2_1 = null", nil, true},
		"first was empty":    {"~b", hide, nil, true},
		"equal repetitions":  {"a~a", hide, nil, true},
		"as text":            {"a~b", `.PID_2 = "X"`, with{"types": with{"*": "text"}}, true},
		"cleared":            {"a~^b", "del(.PID_2_1, .PID_2_2)", nil, true},
		"others edited":      {"a^c~b^d", hide + ` | .PID_2_more[].PID_2_2 = "Y"`, nil, true},
		"second segment":     {"a\rPID|2|a~b", hide, nil, true},
		"long value":         {"a~" + strings.Repeat("b", 1<<20), hide, nil, true},
		"no repetition":      {"a", hide, nil, false},
		"untouched":          {"a^c~b\rPID|2|d~b", ".", nil, false},
		"other element":      {"a~b", `.PID_1_1 = "X" | .PID_20_1 = "X"`, nil, false},
		"added component":    {"a~b", `.PID_2_4 = "X"`, nil, false},
		"others deleted":     {"a~b", hide + " | del(.PID_2_more)", nil, false},
		"others overwritten": {"a~b^c", hide + ` | .PID_2_more[].PID_2_1 = "X"`, nil, false},
		"first dropped":      {"a~b~c", ". + .PID_2_more[0] | del(.PID_2_more[0])", nil, false},
		"reshaped":           {"a~b", "{phone: .PID_2_1}", nil, false},
		"declared":           {"a~b", hide, with{"other_repeats": "array"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			config := steptest.Config{With: with{"program": ".segments[] |= (" + c.edit + ")"}}
			wantLeakRefused(t, transform.Step(), config, readPatient(t, c.value, c.settings), c.leaks)
		})
	}
}

func TestRepetitionsOfARequestAreChecked(t *testing.T) {
	request := readPatient(t, "a~b", nil)
	response := steptest.Input{Content: []byte(`"X"`), Context: itemcontext.OfResponse(request.Context, "1", "lookup", ""), Request: &request}
	config := steptest.Config{With: with{"program": ". as $alias | $request | .segments[0].PID_2_1 = $alias"}}
	wantLeakRefused(t, transform.Step(), config, response, true)
}

func TestRepetitionsAreCheckedAfterAStylesheet(t *testing.T) {
	tooltest.Require(t, "xsltproc")
	for removed, leaks := range map[string]bool{"PID_2_1": true, "PID_1_1": false} {
		sheet := `<stylesheet version="1.0" xmlns="http://www.w3.org/1999/XSL/Transform"><output indent="yes"/>
			<template match="*"><copy><apply-templates/></copy></template><template match="PID/` + removed + `"/></stylesheet>`
		config := steptest.Config{With: with{"stylesheet": "a"}, Files: map[string][]byte{"a": []byte(sheet)}}
		wantLeakRefused(t, xmlsteps.XSLT(), config, readPatient(t, "a~~b", with{"to": "xml"}), leaks)
	}
}

func TestRepetitionsAreCheckedAfterACommand(t *testing.T) {
	tooltest.Require(t, "sh", "sed")
	dir := t.TempDir()
	shell, err := exec.LookPath("sh")
	check(t, err, os.Symlink(shell, filepath.Join(dir, "sh")))
	for _, c := range []struct {
		script, output string
		leaks          bool
	}{
		{"sed s/0100/X/", "content", true},
		{`sed s/0100/X/ >"$FAIRLEAD_PARTS/a"`, "parts", true},
		{"sed s/010./X/g", "content", false},
		{"echo text", "content", false},
	} {
		config := steptest.Config{With: with{"run": []string{"sh", "-c", c.script}, "output": c.output}, CommandDir: dir}
		wantLeakRefused(t, command.Step(), config, readPatient(t, "0100~0101", with{"to": "xml"}), c.leaks)
	}
}
