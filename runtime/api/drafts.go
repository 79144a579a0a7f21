package api

import (
	"context"
	"net"
	"net/http"
	"strings"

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

func (s *Server) draftRoutes(mux *router) {
	editor, ok := s.backend.(DraftEditor)
	if !ok {
		return
	}
	mux.Handle("/v1/drafts/edit", s.change(func(r *http.Request) (any, error) {
		var d DraftRequest
		if err := s.decodeDraft(r, &d, &d.Source); err != nil {
			return nil, err
		}
		if len(d.Changes) > MaxDraftChanges {
			return nil, BadRequest("the request has %d changes; send at most %d at a time", len(d.Changes), MaxDraftChanges)
		}
		return editor.EditDraft(r.Context(), d)
	}))
	mux.Handle("/v1/drafts/test", s.change(func(r *http.Request) (any, error) {
		var d DraftTestRequest
		if err := s.decodeDraft(r, &d, &d.Source); err != nil {
			return nil, err
		}
		if (d.Location == "") == (d.Port == "") {
			return nil, BadRequest("set either location or port to the name of the endpoint to test")
		}
		return editor.TestDraft(r.Context(), d)
	}))
}

// decodeDraft checks the caller and reads a request with a deployment file. source points into body.
func (s *Server) decodeDraft(r *http.Request, body any, source *string) error {
	if !isKnownDeployer(r) { // a test uses the cluster's secrets
		return refused("editing a deployment requires the node's unix socket or an admin token")
	}
	if err := s.checkConsole(r); err != nil {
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
func (s *Server) checkConsole(r *http.Request) error {
	_, hasKey := r.Header[sessionKeyHeader] // the console also sends it without a session
	fromConsole := hasKey || sessions.IsID(strings.TrimPrefix(authorization(r), "Bearer "))
	if restricter, ok := s.backend.(ConsoleRestricter); ok && fromConsole && restricter.ConsoleReadOnly() {
		return refused("the web console cannot change the deployment, because console.read_only is set; change the file in its repository and run `fairlead deploy`")
	}
	return nil
}
