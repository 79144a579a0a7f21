package api

import (
	"context"
	"net/http"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// maxWorkbenchBody allows for a draft, its files and a test case.
const maxWorkbenchBody = maxDeployBody + 2*maxFilesBody

// Workbench is a [Backend] that runs an application's steps and routes on a sample. Its ports send nothing.
type Workbench interface {
	OpenWorkbench(ctx context.Context, r apitypes.WorkbenchOpenRequest) (*apitypes.Workbench, error)
	RunWorkbench(ctx context.Context, r apitypes.WorkbenchRunRequest) (*apitypes.WorkbenchRun, error)
	// IsDevelopment reports whether this is the node of `fairlead dev`.
	IsDevelopment() bool
}

// workbenchSaver is a [Workbench] that can write to an application's files.
type workbenchSaver interface {
	Workbench
	SaveWorkbench(ctx context.Context, r apitypes.WorkbenchSaveRequest) (*apitypes.WorkbenchSaved, error)
}

// testCaseMaker is a [Backend] that turns messages into test cases.
type testCaseMaker interface {
	Backend
	MessageTestCase(ctx context.Context, id string) (*apitypes.TestCase, error)
}

var workbenchRoutes = []*route{openWorkbench, runWorkbench, saveWorkbench, getMessageTestCase}

var openWorkbench = newRoute(routes.Route{
	Pattern: "POST /v1/workbench/open", ID: "openWorkbench", Role: RoleAdmin, Access: routes.Filtered,
	Summary: "Get the endpoints, steps and tests of an application or draft.",
	Details: "Needs the socket or credentials, even on loopback.",
	Body:    apitypes.WorkbenchOpenRequest{}, Reply: apitypes.Workbench{},
}, change(func(r *http.Request, w Workbench) (any, error) {
	var request apitypes.WorkbenchOpenRequest
	if err := decodeWorkbench(r, w, &request, &request.Draft); err != nil {
		return nil, err
	}
	return w.OpenWorkbench(r.Context(), request)
}))

var runWorkbench = newRoute(routes.Route{
	Pattern: "POST /v1/workbench/run", ID: "runWorkbench", Role: RoleAdmin, Access: routes.Filtered,
	Summary: "Run the steps and routes of an application or draft on a test case.",
	Details: "Ports send nothing. Needs the socket or credentials, even on loopback.",
	Body:    apitypes.WorkbenchRunRequest{}, Reply: apitypes.WorkbenchRun{},
}, change(func(r *http.Request, w Workbench) (any, error) {
	var request apitypes.WorkbenchRunRequest
	if err := decodeWorkbench(r, w, &request, &request.Draft); err != nil {
		return nil, err
	}
	return w.RunWorkbench(r.Context(), request)
}))

var saveWorkbench = newRoute(routes.Route{
	Pattern: "POST /v1/workbench/save", ID: "saveWorkbench", Role: RoleAdmin, Access: routes.Filtered,
	Summary: "Write edits of steps to the application's files.",
	Details: "Works only under `fairlead dev`. Fails if what the edits replace has been changed elsewhere.",
	Body:    apitypes.WorkbenchSaveRequest{}, Reply: apitypes.WorkbenchSaved{},
}, change(func(r *http.Request, w workbenchSaver) (any, error) {
	var request apitypes.WorkbenchSaveRequest
	if err := decodeWorkbench(r, w, &request, &request.Draft); err != nil {
		return nil, err
	}
	return w.SaveWorkbench(r.Context(), request)
}))

// decodeWorkbench checks the caller and reads a request. draft points into body.
func decodeWorkbench(r *http.Request, w Workbench, body any, draft *apitypes.WorkbenchDraft) error {
	// The console of `fairlead dev` has no sign-in, and is read-only just because the files would undo an edit.
	restricted := !w.IsDevelopment()
	if restricted && !isKnownDeployer(r) {
		return refused("the workbench requires the node's unix socket or a token that may deploy")
	}
	if err := decode(r, maxWorkbenchBody, body); err != nil {
		return err
	}
	edited := len(draft.Source)+len(draft.Changes)+len(draft.Files) > 0
	switch {
	case !appname.Valid(draft.Application):
		return BadRequest("set draft.application to the name of an application, such as %s", appname.Default)
	case len(draft.Source) > MaxDeployment:
		return tooLarge(MaxDeployment)
	case len(draft.Changes) > MaxDraftChanges:
		return BadRequest("the request has %d changes; send at most %d at a time", len(draft.Changes), MaxDraftChanges)
	case restricted && edited:
		return checkConsole(r, w)
	}
	return nil
}

// RunWorkbench runs the steps and routes of an application or draft on a test case.
func (c *Client) RunWorkbench(ctx context.Context, r apitypes.WorkbenchRunRequest) (*apitypes.WorkbenchRun, error) {
	var reply apitypes.WorkbenchRun
	err := c.call(ctx, http.MethodPost, runWorkbench.path(), r, &reply)
	return &reply, err
}

var getMessageTestCase = newRoute(routes.Route{
	Pattern: "GET /v1/messages/{id}/test-case", ID: "getMessageTestCase", Role: RoleOperator, Access: routes.Filtered,
	Summary: "Get a message as a test case, with its properties and stored responses.",
	Details: "A part or a response stands for the message that it came from.",
	Reply:   apitypes.TestCase{},
}, read(func(r *http.Request, b testCaseMaker) (any, error) {
	id, err := resolveID(r.Context(), b, r.PathValue("id"), true)
	if err != nil {
		return nil, err
	}
	return b.MessageTestCase(r.Context(), id)
}))

// MessageTestCase returns a message as a test case. The ID may be a prefix.
func (c *Client) MessageTestCase(ctx context.Context, id string) (*apitypes.TestCase, error) {
	var reply apitypes.TestCase
	err := c.call(ctx, http.MethodGet, getMessageTestCase.path(id), nil, &reply)
	return &reply, err
}
