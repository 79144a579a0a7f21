package itemcontext

import "testing"

func TestFind(t *testing.T) {
	context := map[string]string{
		"webdav.size": "5", "webdav.name": "a", "custom.name": "no", "fairlead.name": "no", "mail.header.name": "no", "x.name": "b", "ftp.modified": "",
	}
	for last, want := range map[string]string{"size": "5", "name": "a", "modified": "", "path": ""} {
		if got, ok := Find(context, last); got != want || ok != (want != "") {
			t.Errorf("%s: %q, %v, want %q", last, got, ok, want)
		}
	}
}
