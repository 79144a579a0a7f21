package api

import (
	"context"
	"net"
	"net/http"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
	"github.com/fairlead-io/fairlead/runtime/internal/sessions"
)

// DraftEditor is a [Backend] that supports editing a deployment file before it is deployed.
type DraftEditor interface {
	// EditDraft returns the file with the changes applied. It changes nothing in the cluster.
	EditDraft(ctx context.Context, r DraftRequest) (*Draft, error)
	// TestDraft connects to one endpoint of the file from a node that may run it. A failed
	// connection is not an error: see DraftTest.Problem.
	TestDraft(ctx context.Context, r DraftTestRequest) (*DraftTest, error)
}

// ConsoleRestricter is a [Backend] whose settings can forbid deploying from the web console.
type ConsoleRestricter interface{ ConsoleReadOnly() bool }

// DraftKeySource is a [Backend] that provides the keys with which browsers encrypt their drafts.
type DraftKeySource interface {
	// DraftKey returns a user's AES key, which is the same on every node.
	DraftKey(user string) []byte
}

var draftRoutes = []*route{editDraft, testDraft}

var editDraft = newRoute(routes.Route{
	Pattern: "POST /v1/drafts/edit", ID: "editDraft", Role: RoleAdmin, Access: routes.Shared,
	Summary: "Apply changes to a deployment file.",
	Details: "The rest of the file and its comments are kept, and nothing is stored. Needs the socket or credentials, even on loopback.",
	Body:    DraftRequest{}, Reply: Draft{},
}, change(func(r *http.Request, editor DraftEditor) (any, error) {
	var d DraftRequest
	if err := decodeDraft(r, editor, &d, &d.Source); err != nil {
		return nil, err
	}
	if len(d.Changes) > MaxDraftChanges {
		return nil, BadRequest("the request has %d changes; send at most %d at a time", len(d.Changes), MaxDraftChanges)
	}
	return editor.EditDraft(r.Context(), d)
}))

var testDraft = newRoute(routes.Route{
	Pattern: "POST /v1/drafts/test", ID: "testDraft", Role: RoleAdmin, Access: routes.Filtered,
	Summary: "Connect to a location or port that is not deployed yet.",
	Details: "A node that may run the endpoint connects, without receiving or sending. Needs the socket or credentials, even on loopback.",
	Body:    DraftTestRequest{}, Reply: DraftTest{},
}, change(func(r *http.Request, editor DraftEditor) (any, error) {
	var d DraftTestRequest
	if err := decodeDraft(r, editor, &d, &d.Source); err != nil {
		return nil, err
	}
	if (d.Location == "") == (d.Port == "") {
		return nil, BadRequest("set either location or port to the name of the endpoint to test")
	}
	return editor.TestDraft(r.Context(), d)
}))

// decodeDraft checks the caller and reads a request with a deployment file. source points into body.
func decodeDraft(r *http.Request, editor DraftEditor, body any, source *string) error {
	if !isKnownDeployer(r) { // a test uses the cluster's secrets
		return refused("editing a deployment requires the node's unix socket or an admin token")
	}
	if err := checkConsole(r, editor); err != nil {
		return err
	}
	if err := decode(r, maxDeployBody, body); err != nil {
		return err
	}
	if len(*source) > MaxDeployment {
		return tooLarge(MaxDeployment)
	}
	return nil
}

// isKnownDeployer is false for a local user without credentials, who has all other admin rights.
func isKnownDeployer(r *http.Request) bool {
	local, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	return isDeployer(r.Context()) || local != nil && local.Network() == "unix"
}

// checkConsole refuses a request from the web console if console.read_only is set.
func checkConsole(r *http.Request, backend any) error {
	_, hasKey := r.Header[sessionKeyHeader] // the console also sends it without a session
	fromConsole := hasKey || sessions.IsID(strings.TrimPrefix(authorization(r), "Bearer "))
	if restricter, ok := backend.(ConsoleRestricter); ok && fromConsole && restricter.ConsoleReadOnly() {
		return refused("the web console cannot change the deployment, because console.read_only is set; change the file in its repository and run `fairlead deploy`")
	}
	return nil
}
