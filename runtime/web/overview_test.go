package web

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestFirstPageLabelsNumbersByWhatTheyCount(t *testing.T) {
	page := browse(t, handlerOf(t, newEstate(0), api.Options{}), "night", "/").Body.String()
	for _, label := range []string{"<dt>Received, 5-minute rate<dd>", "<figcaption>Message failures <strong>"} {
		if !strings.Contains(page, label) {
			t.Errorf("the page lacks %s", label)
		}
	}
}
