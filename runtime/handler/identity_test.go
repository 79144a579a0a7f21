package handler

import "testing"

func TestSourceIsServerAndAccount(t *testing.T) {
	const ftp = `{"properties":{
		"address":{"type":"string","x-fairlead-reach":true,"x-fairlead-default-ports":{"":"21","tls=implicit":"990"}},
		"proxy":{"type":"string","x-fairlead-reach":true,"x-fairlead-default-ports":{"":"1080"},"x-fairlead-reach-instead":true},
		"user":{"type":"string","default":"anonymous"},
		"password":{"type":"string","writeOnly":true},
		"tls":{"type":"string"},
		"pattern":{"type":"string"}}}`
	const queue = `{"properties":{
		"broker":{"type":"string","x-fairlead-reach":true},
		"stream":{"type":"string","x-fairlead-source":true}}}`
	for _, test := range []struct {
		name, adapter, schema string
		properties            map[string]any
		want                  string
	}{
		{"server with the usual port, and account", "ftp", ftp, map[string]any{"address": "FTP.example", "user": "orders"}, "ftp://orders@ftp.example:21"},
		{"default account", "ftp", ftp, map[string]any{"address": "ftp.example:2121"}, "ftp://anonymous@ftp.example:2121"},
		{"neither password, pattern nor proxy", "ftp", ftp,
			map[string]any{"address": "ftp.example", "user": "orders", "password": "x", "pattern": "*.edi", "proxy": "proxy.example"}, "ftp://orders@ftp.example:21"},
		{"another port by another setting", "ftp", ftp, map[string]any{"address": "ftp.example", "tls": "implicit"}, "ftp://anonymous@ftp.example:990"},
		{"references stay", "ftp", ftp, map[string]any{"address": "${env:FTP}", "user": "${file:/etc/user}"}, "ftp://${file:/etc/user}@${env:FTP}"},
		{"credentials in an address go", "ftp", ftp, map[string]any{"address": "ftp://orders:secret@${env:FTP}"}, "ftp://anonymous@${env:FTP}"},
		{"what the adapter marks", "queue", queue, map[string]any{"broker": "nats://a:4222", "stream": "ORDERS"}, "queue://ORDERS"},
		{"nothing marked", "file", `{"properties":{"directory":{"type":"string"}}}`, map[string]any{"directory": "/in"}, "file://"},
		{"no schema", "other", `nonsense`, map[string]any{"x": 1}, "other://"},
	} {
		t.Run(test.name, func(t *testing.T) {
			b := Binary{Name: test.adapter, Receive: &Side{Schema: []byte(test.schema)}}
			if got := b.Source(test.properties); got != test.want {
				t.Errorf("got %s, want %s", got, test.want)
			}
		})
	}
}

func TestFolderOfLocation(t *testing.T) {
	for _, test := range []struct {
		name, schema string
		properties   map[string]any
		want         string
	}{
		{"directory", `{"properties":{"directory":{"default":"."}}}`, map[string]any{"directory": "/in", "user": "orders"}, "/in"},
		{"default", `{"properties":{"mailbox":{"default":"INBOX"}}}`, map[string]any{"user": "orders"}, "INBOX"},
		{"the adapter is on other nodes", "", map[string]any{"consumer": "fairlead"}, "fairlead"},
		{"none", `{"properties":{"user":{}}}`, map[string]any{"user": "orders"}, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			b := Binary{Receive: &Side{Schema: []byte(test.schema)}}
			if got := b.Folder(test.properties); got != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}
