package main

import (
	"net/http"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/product"
	"github.com/fairlead-io/fairlead/runtime/api"
)

func TestRefusalByAnOlderNodeNamesItsVersion(t *testing.T) {
	const advice = "The node runs Fairlead 0.8.0-dev and may not support this request"
	old := serveVersion(t, healthyNode(), "0.8.0-dev")
	fairlead(t, "--address", old, "traffic").expect(t, exitNotFound, advice, "Upgrade the node")
	fairlead(t, "--address", old, "table").expect(t, exitFailed, "does not report the rows of tables", advice)

	for name, c := range map[string]struct {
		version string
		err     error
		want    bool
	}{
		"an unknown field":    {"0.8.0", api.BadRequest("unknown field"), true},
		"an unknown setting":  {"0.8.0", api.Invalid("app.yaml:1:1: unknown key"), true},
		"another method":      {"0.8.0", &api.Problem{Status: http.StatusMethodNotAllowed, Detail: "only GET"}, true},
		"no quorum":           {"0.8.0", api.Unavailable("no quorum"), false},
		"the same release":    {product.Version, api.BadRequest("unknown field"), false},
		"a later release":     {"0.100.0", api.BadRequest("unknown field"), false},
		"a build's own label": {"nightly", api.BadRequest("unknown field"), false},
	} {
		node := healthyNode()
		node.err = c.err
		r := fairlead(t, "--address", serveVersion(t, node, c.version), "status")
		if r.code != exitCode(c.err) || strings.Contains(r.err, "The node runs Fairlead") != c.want {
			t.Errorf("%s: exit status %d with %q", name, r.code, r.err)
		}
	}
}
