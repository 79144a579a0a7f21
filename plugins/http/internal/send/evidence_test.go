package send

import (
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestDeliveryNeedsEvidence(t *testing.T) {
	server := serve(t, func(w http.ResponseWriter, r *http.Request) { // the message is the raw response
		conn, _, _ := http.NewResponseController(w).Hijack()
		defer conn.Close()
		io.Copy(conn, r.Body)
	})
	unframed := func(status int, media, body string) string {
		return fmt.Sprintf("HTTP/1.1 %d X\r\nContent-Type: %s\r\n\r\n%s", status, media, body)
	}
	whole := func(status int, media, body string) string {
		return unframed(status, fmt.Sprintf("%s\r\nContent-Length: %d", media, len(body)), body)
	}
	cut := func(s string) string { return s[:len(s)-1] }
	const page, json = "\n<!-- edge -->\n<!DOCTYPE html><html>Thanks</html>", "application/json"
	rules := func(key string, value any) []any {
		return []any{"expect", object{key: value, "otherwise": "permanent"}}
	}
	okJSON, okXML, soap := rules("json", object{"r.ok": true, "id": "*"}), rules("xml", object{"/a/*/s": "OK"}), []any{"soap", "1.1"}
	const failed, partial = `{"success":false,"error":"no"}`, `{"data":{"a":null},"errors":[{"message":"no"}]}`
	fault := func(code string) string {
		return whole(200, "text/xml", envelope(envelope11, "<Fault><faultcode>"+code+"</faultcode></Fault>"))
	}
	long := strings.Repeat("x", 2*inspectBytes)
	for name, c := range map[string]struct {
		response string
		settings []any
		want     outcome
	}{
		"closed":               {"", nil, inDoubt},
		"page":                 {whole(200, json, page), nil, inDoubt},
		"fragment":             {whole(200, "text/html", "<br /><b>Fatal error</b>"), nil, inDoubt},
		"compressed page":      {whole(200, "text/html\r\nContent-Encoding: gzip", compress(gzip.NewWriter, page)), nil, inDoubt},
		"text labeled as HTML": {whole(200, "text/html", "OK"), nil, delivered},
		"created":              {whole(201, "text/html", page), nil, delivered},
		"expected page":        {whole(200, "text/html; charset=utf-8", page), rules("content_type", "text/html"), delivered},
		"cut late":             {cut(whole(200, "text/plain", long)), nil, inDoubt},
		"unframed JSON":        {unframed(200, json, `{"a":1}`), nil, delivered},
		"unframed JSON, cut":   {unframed(200, json, `{"a":1`), nil, inDoubt},
		"unframed XML, cut":    {unframed(200, "text/xml", `<a><b/>`), nil, inDoubt},
		"other status":         {whole(200, json, "{}"), rules("status", []int{201}), permanent},
		"other type":           {whole(200, "text/plain", "{}"), rules("content_type", json), permanent},
		"text":                 {whole(200, "text/plain", long+"stored"), rules("text", "stored"), delivered},
		"other text":           {whole(200, "text/plain", "no"), []any{"expect", object{"text": "stored"}}, inDoubt},
		"JSON":                 {whole(200, json, `{"r":{"ok":true},"id":7}`), okJSON, delivered},
		"JSON, other value":    {whole(200, json, `{"r":{"ok":false},"id":7}`), okJSON, permanent},
		"JSON, null":           {whole(200, json, `{"r":{"ok":true},"id":null}`), okJSON, permanent},
		"JSON, malformed":      {whole(200, json, `{"r":{"ok":true},"id":7`), okJSON, inDoubt},
		"page for JSON":        {whole(200, "text/html", page), okJSON, inDoubt},
		"XML":                  {whole(200, "text/xml", `<a xmlns="urn:a"><s/><b><s> OK </s></b></a>`), okXML, delivered},
		"XML, one failure":     {whole(200, "text/xml", `<a><b><s>OK</s></b><b><s>NO</s></b></a>`), okXML, permanent},
		"XML, missing":         {whole(200, "text/xml", `<a><s>OK</s></a>`), okXML, permanent},
		"no success":           {whole(200, "text/plain", failed), nil, permanent},
		"no success, long":     {whole(200, json, `{"success":false,"trace":"`+long+`"}`), nil, permanent},
		"no success, expected": {whole(200, json, failed), rules("json", object{"success": "*"}), delivered},
		"no success, listed":   {whole(200, json, failed), []any{"on_status", object{"delivered": []int{200}}}, delivered},
		"success":              {whole(200, json, `{"success":true,"job":{"success":false},"errors":[]}`), nil, delivered},
		"no Success":           {whole(200, json, `{"Success":false}`), nil, permanent},
		"not ok":               {whole(200, json, `{"ok":false}`), nil, permanent},
		"not ok, expected":     {whole(200, json, `{"ok":false}`), rules("json", object{"ok": "*"}), delivered},
		"RPC error":            {whole(200, json, `{"jsonrpc":"2.0","error":{"code":1}}`), nil, permanent},
		"RPC error, expected":  {whole(200, json, `{"jsonrpc":"2.0","error":{"code":1}}`), rules("json", object{"jsonrpc": "*"}), delivered},
		"RPC result":           {whole(200, json, `{"jsonrpc":"2.0","result":{"ok":false},"error":null}`), nil, delivered},
		"pending job":          {whole(202, json, `{"success":false,"error":null,"job":7}`), nil, delivered},
		"refused job":          {whole(202, json, failed), nil, permanent},
		"job with a log":       {whole(200, json, `{"job":7,"errors":[{"message":"retried"}]}`), nil, delivered},
		"GraphQL errors":       {whole(200, json, partial), nil, permanent},
		"GraphQL, expected":    {whole(200, json, partial), rules("json", object{"data": "*"}), delivered},
		"GraphQL, no errors":   {whole(200, json, `{"data":{"errors":[{"message":""}]},"errors":[]}`), nil, delivered},
		"client fault":         {fault("Client"), nil, permanent},
		"server fault":         {fault("Server"), nil, inDoubt},
		"expected fault":       {fault("Client"), rules("xml", object{"/Envelope": "*"}), delivered},
		"SOAP, headers only":   {unframed(200, "text/xml", ""), soap, inDoubt},
		"SOAP, expected text":  {whole(202, "text/plain", "Accepted"), append(rules("text", "Accepted"), soap...), delivered},
		"SOAP, bad entity":     {whole(200, "text/xml", envelope(envelope11, "<a>&nbsp;</a>")), soap, delivered},
		"SOAP, large":          {whole(200, "text/xml", envelope(envelope11, "<a>"+strings.Repeat(long, 25)+"</a>")), soap, delivered},
	} {
		t.Run(name, func(t *testing.T) { expect(t, newSink(t, server.URL, c.settings...), message(c.response), c.want) })
	}
}

func TestHealthPathTellsBadMessagesFromOutages(t *testing.T) {
	var health atomic.Int32
	server := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/health" && r.Header.Get("X-Api-Key") == "key" {
			w.WriteHeader(int(health.Load()))
		} else {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	if err := newSink(t, server.URL).CheckConnection(t.Context()); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("the check without health_path returned %v", err)
	}
	server.wantRequests(t, 0)
	s := newSink(t, server.URL, "health_path", "/health", "headers", object{"X-Api-Key": "key"})
	for status, want := range map[int32]outcome{200: retry, 503: pause, 502: pause, 404: pause} {
		health.Store(status)
		expect(t, s, message("order"), want, "503")
		if err := s.CheckConnection(t.Context()); sdk.IsDisconnected(err) != (status >= 500) || errors.Is(err, errors.ErrUnsupported) != (status == 404) {
			t.Errorf("the check returned %v for status %d", err, status)
		}
	}
}
