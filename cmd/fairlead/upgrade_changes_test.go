package main

import (
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/config"
)

func TestPreviewNamesOnlyTheEndpointsThatANewDefaultStops(t *testing.T) {
	type properties = map[string]any
	location := func(adapter string, p properties) previewedEndpoint {
		return previewedEndpoint{adapter: adapter, properties: p}
	}
	port := func(adapter string, p properties) previewedEndpoint {
		return previewedEndpoint{adapter: adapter, sends: true, properties: p}
	}
	for _, c := range []struct {
		endpoint previewedEndpoint
		want     string
	}{
		{port("http", properties{"url": "http://erp/orders", "auth": "basic"}), "Unencrypted logins"},
		{port("http", properties{"url": "http://erp/orders", "headers": properties{"X-Api-Key": "k"}}), "Unencrypted logins"},
		{port("http", properties{"url": "${secret:url}", "auth": "bearer"}), "Unencrypted logins"},
		{port("http", properties{"url": "https://erp/orders", "auth": "basic"}), ""},
		{port("http", properties{"url": "http://127.0.0.1:8080/orders", "auth": "basic"}), ""},
		{port("http", properties{"url": "http://erp/orders"}), ""},
		{location("http", properties{"listen": ":8080", "auth": "bearer"}), "Unencrypted logins"},
		{location("http", properties{"listen": "localhost:8080", "auth": "bearer"}), ""},
		{location("queue", properties{"broker": "amqp://mq", "password": "p"}), "Unencrypted logins"},
		{location("queue", properties{"broker": "amqps://mq", "password": "p"}), ""},
		{location("pop3", properties{"part_names": []any{"*.pdf"}}), "Skipped attachments"},
		{location("imap", properties{"part_names": []any{"*.pdf"}}), ""},
		{port("sql", properties{"driver": "sqlite", "statement": "update invoices set paid = 1"}), "Updates of no row"},
		{port("sql", properties{"statement": "insert into invoices (updated_at) values (:at)"}), "SQL values"},
		{previewedEndpoint{steps: []config.Step{{Step: "xlsx"}}}, "Records and cells"},
		{previewedEndpoint{steps: []config.Step{{Step: "xslt", With: properties{"encoding": "latin1"}}}}, "Character sets"},
		{location("http-poll", properties{"records": "$.orders", "paging": properties{"by": "link"}}), "Changed records"},
	} {
		var got []string
		for _, change := range defaultChanges {
			if change.since == "0.9" && change.isStep && change.affects(c.endpoint) {
				got = append(got, change.subject)
			}
		}
		if want := slices.DeleteFunc([]string{c.want}, func(s string) bool { return s == "" }); !slices.Equal(got, want) {
			t.Errorf("%+v: got %q, want %q", c.endpoint, got, want)
		}
	}
}
