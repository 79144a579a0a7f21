package handler

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
)

func TestDestinationIdentity(t *testing.T) {
	const declared = `{"properties":{
		"address":{"x-fairlead-reach":true,"x-fairlead-default-ports":{"":"21"}},
		"proxy":{"x-fairlead-reach":true,"x-fairlead-reach-instead":true},
		"user":{"default":"anonymous","x-fairlead-destination":true},
		"directory":{"x-fairlead-destination":"path"},
		"password":{"writeOnly":true},
		"timeout":{"pattern":"^([0-9]+(ns|us|ms|s|m|h))+$"},
		"partner":{"properties":{"id":{"x-fairlead-destination":true},"certificates":{}}},
		"connections":{}}}`
	undeclared := strings.ReplaceAll(declared, "x-fairlead-destination", "x-unknown")
	for _, c := range []struct {
		schema, a, b string
		same         bool
	}{
		{declared, `{"directory":"/test"}`, `{"directory":"/real"}`, false},
		{declared, `{"directory":"/out"}`, `{"directory":"/out/"}`, true},
		{declared, `{"address":"a"}`, `{"address":"b"}`, false},
		{declared, `{"address":"A,b"}`, `{"address":"b:21, a"}`, true},
		{declared, `{"address":"https://h/test"}`, `{"address":"https://h/real"}`, false},
		{declared, `{"address":"https://u:old@h/in"}`, `{"address":"https://u:new@h/in/"}`, true},
		{declared, `{"user":"anonymous"}`, `{}`, true},
		{declared, `{"user":"a"}`, `{}`, false},
		{declared, `{"partner":{"id":"A"}}`, `{"partner":{"id":"B"}}`, false},
		{declared, `{"partner":{"id":"A","certificates":"old"}}`, `{"partner":{"id":"A","certificates":"new"}}`, true},
		{declared, `{"password":"a","connections":1,"proxy":"p"}`, `{"password":"b","connections":2}`, true},
		{undeclared, `{"directory":"/test"}`, `{"directory":"/real"}`, false},
		{undeclared, `{"connections":1}`, `{"connections":2}`, false},
		{undeclared, `{"unlisted":1}`, `{"unlisted":2}`, false},
		{undeclared, `{"password":"a","timeout":"1s","proxy":"p"}`, `{"password":"b"}`, true},
	} {
		b := Binary{Name: "x", Send: &Side{Schema: []byte(c.schema)}}
		identity := func(text string) map[string]any {
			var properties map[string]any
			if err := json.Unmarshal([]byte(text), &properties); err != nil {
				t.Fatal(err)
			}
			return b.Destination(properties)
		}
		if x, y := identity(c.a), identity(c.b); reflect.DeepEqual(x, y) != c.same {
			t.Errorf("%s and %s (declared: %t): got %v and %v, want same: %t", c.a, c.b, c.schema == declared, x, y, c.same)
		}
	}
}

func TestCredentials(t *testing.T) {
	b := Binary{Send: &Side{Schema: []byte(`{"properties":{
		"url":{"x-fairlead-reach":true},"directory":{"x-fairlead-destination":"path"},
		"user":{"default":"guest"},"pin":{"writeOnly":true},"headers":{},"connections":{},"trace":{},
		"if_exists":{"enum":["fail","rename"]},"timeout":{"pattern":"^([0-9]+(ns|us|ms|s|m|h))+$"}}}`)}}
	base := b.Credentials(map[string]any{"url": "https://h/in", "directory": "/out"})
	for text, same := range map[string]bool{
		`{"url":"https://H/in/","directory":"/out/","user":"guest"}`:         true,
		`{"connections":2,"trace":true,"if_exists":"rename","timeout":"5s"}`: true,
		`{"url":"https://u:p@h/in"}`:                                         false,
		`{"user":"acme"}`:                                                    false,
		`{"pin":1234}`:                                                       false,
		`{"headers":{"X-Key":"a"}}`:                                          false,
		`{"unlisted":1}`:                                                     false,
	} {
		var properties map[string]any
		if err := json.Unmarshal([]byte(text), &properties); err != nil {
			t.Fatal(err)
		}
		if got := b.Credentials(properties); reflect.DeepEqual(got, base) != same {
			t.Errorf("%s has the credentials %v; want the same as %v: %v", text, got, base, same)
		}
	}
}
