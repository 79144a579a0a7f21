package listener

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"golang.org/x/sync/semaphore"

	"github.com/fairlead-io/fairlead/sdk"
)

const formType = "multipart/form-data; boundary=b"

// formOf builds a form. Its arguments alternate between the parameters and the content of a part.
func formOf(parts ...string) (text string) {
	for i := 0; i < len(parts); i += 2 {
		text += "--b\r\nContent-Disposition: form-data; " + parts[i] + "\r\n\r\n" + parts[i+1] + "\r\n"
	}
	return text + "--b--"
}

var threeFiles = formOf("name=f; filename=a", "A", "name=f; filename=b", "B", "name=f; filename=c", "C", "name=batch", "7")

func TestFilesBecomeMessages(t *testing.T) {
	t.Parallel()
	r, large := start(t, tree{"multipart": "files", "idempotency": tree{"field": "batch"}}), strings.Repeat("\xff\r\n--", maxInMemory)
	results := r.post("/in", compressed("gzip", formOf(
		"name=tag", "x", `name=f; filename="C:\in\größe.csv"`+"\r\nContent-Type: text/csv", large, `name=unused; filename=""`, "",
		`name=f; filename="../empty"`, "", "name=g; filename=c\r\nContent-Transfer-Encoding: base64", "QUJD", "name=tag", "y", "name=batch", "7",
	)), "Content-Type", formType, "Content-Encoding", "gzip")
	for _, want := range [][2]string{{"key:/7 f größe.csv 1/3 text/csv", large}, {"key:/7·2 f empty 2/3 ", ""}, {"key:/7·3 g c 3/3 ", "ABC"}} {
		request, part := r.accept("in")
		c := request.Context
		got := fmt.Sprintf("%s %s %s %s/%s %s", request.Key, c["http.file_field"], c["http.name"], c["http.file_number"], c["http.file_count"], part.ContentType)
		if got != want[0] || string(part.Content) != want[1] || c["http.form.tag"] != "x, y" {
			t.Errorf("got %q with %d bytes and %v, want %q", got, len(part.Content), c, want[0])
		}
	}
	r.want(<-results, 202, "")
	r.deliver("in", "/in", `{"not": "a form"}`)
}

func TestBadFormDeliversNoFile(t *testing.T) {
	t.Parallel()
	r := start(t, tree{"multipart": "files"})
	after := func(parts ...string) string { return formOf(append([]string{"name=f; filename=a", "A"}, parts...)...) }
	bad := []string{
		formOf("name=only", "fields"), after("name=x", "\xff"), after("name=x", strings.Repeat("x", maxFieldBytes)), after(`name="`, ""),
		after("name=f; filename="+strings.Repeat("x", maxLabelBytes), ""), after("name=f\r\nContent-Type: multipart/mixed; boundary=c", ""),
		after("name=f; filename=a\r\nContent-Transfer-Encoding: base64", "QUJD\r\n\r\nConfidential"),
		strings.Repeat(strings.TrimSuffix(after(), "--b--"), maxFormParts) + after(),
	}
	for n := range len(threeFiles) {
		bad = append(bad, threeFiles[:n])
	}
	for _, body := range bad {
		r.want(<-r.post("/in", body, "Content-Type", formType), 400, "invalid_form")
	}
	r.deliver("in", "/in", "first message")
}

func TestFormAnswerAccountsForEveryFile(t *testing.T) {
	t.Parallel()
	r := start(t, tree{"multipart": "files"})
	for _, c := range []struct {
		outcomes    []sdk.Outcome
		status      int
		code, files string
	}{
		{[]sdk.Outcome{sdk.Accepted, sdk.Accepted, sdk.Accepted}, 202, "", "[{accepted} {accepted} {accepted}]"},
		{[]sdk.Outcome{sdk.Accepted, sdk.Rejected, sdk.Accepted}, 422, "partly_rejected", "[{accepted} {rejected} {accepted}]"},
		{[]sdk.Outcome{sdk.Rejected, sdk.Rejected, sdk.Rejected}, 422, "rejected", "[{rejected} {rejected} {rejected}]"},
		{[]sdk.Outcome{sdk.Accepted, sdk.Unavailable}, 504, "undecided", "[{accepted} {unavailable} {not_attempted}]"},
		{[]sdk.Outcome{sdk.Rejected, sdk.Unavailable}, 503, "unavailable", "[{rejected} {unavailable} {not_attempted}]"},
		{[]sdk.Outcome{sdk.Conflict}, 422, "key_reused", "[{key_reused} {not_attempted} {not_attempted}]"},
	} {
		results := r.post("/in", threeFiles, "Content-Type", formType, "Idempotency-Key", "k")
		for _, outcome := range c.outcomes {
			r.Answer(r.NextRequest("in"), sdk.Answer{Outcome: outcome, Reason: "db1.internal"})
		}
		var answer struct{ Files []struct{ Result string } }
		got := r.want(<-results, c.status, c.code)
		if json.Unmarshal([]byte(got.body), &answer); fmt.Sprint(answer.Files) != c.files || strings.Contains(got.body, "db1") {
			t.Errorf("%+v: got %s", c, got.body)
		}
	}
}

func TestFormFingerprintIgnoresOnlyTheBoundary(t *testing.T) {
	t.Parallel()
	body, seen := formOf("name=f; filename=a.txt", "content", "name=batch", "7"), map[uint64]bool{}
	for _, mode := range []string{"raw", "files"} {
		r := start(t, tree{"multipart": mode})
		for _, changed := range []string{"nothing", "a.txt", "content", "batch", "7", "--b"} {
			contentType := formType
			if changed == "--b" {
				contentType += "2"
			}
			results := r.post("/in", strings.ReplaceAll(body, changed, changed+"2"), "Content-Type", contentType, "Idempotency-Key", "k")
			got, _ := r.accept("in")
			if r.want(<-results, 202, ""); seen[got.Fingerprint] != (changed == "--b") {
				t.Errorf("%s, %s changed: recognized as a repeat: %v", mode, changed, seen[got.Fingerprint])
			}
			seen[got.Fingerprint] = true
		}
	}
}

func FuzzForm(f *testing.F) {
	f.Add(threeFiles)
	f.Fuzz(func(t *testing.T, text string) {
		b := &body{diskSpace: semaphore.NewWeighted(0)}
		got, err := readForm(strings.NewReader(text), "b", b)
		if err != nil {
			return
		}
		var size int64
		for _, file := range got.files {
			size += file.size
		}
		if size != b.size || !strings.Contains(text, "--b--") {
			t.Errorf("got %+v with %d bytes", got, b.size)
		}
	})
}

func TestFilesWithUnusualNamesAreDelivered(t *testing.T) {
	t.Parallel()
	r := start(t, tree{"multipart": "files"})
	results := r.post("/in", formOf(
		"name=f; filename=\"gr\xf6\xdfe.csv\"", "A",
		"name=g\r\nContent-Type: application/octet-stream", "B",
		"name=meta\r\nContent-Type: application/json", "{}",
	), "Content-Type", formType)
	for _, want := range []string{"gr%F6%DFe.csv A {}", " B {}"} {
		request, part := r.accept("in")
		if got := fmt.Sprintf("%s %s %s", request.Context["http.name"], part.Content, request.Context["http.form.meta"]); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	r.want(<-results, 202, "")
}
