package objects_test

import (
	"errors"
	"regexp"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/internal/objects"
	ot "github.com/fairlead-io/fairlead/plugins/internal/objects/objecttest"
)

func TestURLWithCredentialsIsRejectedWithoutBeingQuoted(t *testing.T) {
	ot.Check(t, objects.URLProblem("url", "https://store.example/bucket"))
	for _, address := range []string{"https://me:s3cret@store.example", "https://store.example?sig=s3cret", "https://%s3cret", "s3cret"} {
		if err := objects.URLProblem("url", address); err == nil || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: got %v, want an error without the secret", address, err)
		}
	}
}

func TestPortCannotLeaveItsPrefixOrSetTheDeliveryID(t *testing.T) {
	problems := func(properties ot.Properties) error {
		p, err := ot.Decode[objects.Port](properties)
		ot.Check(t, err)
		return errors.Join(p.Problems(regexp.MustCompile(`^[a-z]+$`))...)
	}
	ot.Check(t, problems(ot.Properties{"directory": "out/a", "metadata": ot.Properties{"sender": "x"}}))
	for _, properties := range []ot.Properties{{"directory": "out/../a"}, {"name": "a/b"}, {"metadata": ot.Properties{"fairleadid": "x"}}} {
		if problems(properties) == nil {
			t.Errorf("%v was accepted", properties)
		}
	}
}
