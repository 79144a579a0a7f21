package credential

import "testing"

func TestFormFieldsAreTreatedLikeQueryParameters(t *testing.T) {
	for field, want := range map[string]string{"pwd": Withheld, "pw": Withheld, "pin": Withheld, "batch": "7"} {
		if got := (Names{"pin"}).Property("http.form."+field, "7"); got != want {
			t.Errorf("%s: got %q, want %q", field, got, want)
		}
	}
}
