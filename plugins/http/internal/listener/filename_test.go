package listener

import "testing"

func TestNonstandardFileNames(t *testing.T) {
	t.Parallel()
	r := start(t, tree{"multipart": "files"})
	for sent, want := range map[string]string{
		`"C:\in\(1).csv"`: "(1).csv", `"\\nas\in\[a].csv"`: "[a].csv", `"a\"b"`: `a"b`, `price list.csv`: "price list.csv",
		`"=?utf-8?B?w6QuY3N2?="`: "ä.csv", `"=?utf-8?Q?..=2Fa?="`: "a", `a b; filename*=utf-8''%C3%B6`: "ö",
		`a; filename*=iso-8859-1''%F6`: "ö", `"a; b (1).csv"`: "a; b (1).csv", `"50%25.csv"`: "50%25.csv",
	} {
		results := r.post("/in", formOf("name=f; filename="+sent, "A"), "Content-Type", formType)
		if request, _ := r.accept("in"); request.Context["http.name"] != want {
			t.Errorf("%s: got %q, want %q", sent, request.Context["http.name"], want)
		}
		r.want(<-results, 202, "")
	}
}
