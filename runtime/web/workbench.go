package web

import (
	"cmp"
	"net/http"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// workbenchView is the frame of the workbench. As in the editor, whose draft it shares, the scripts
// fetch everything else with the session's key.
type workbenchView struct {
	editorView

	// Location, Port and Message are what the link has selected. Names have no prefix.
	Location, Port, Message string
	// Mode says where edits go: to the "draft", to the "files" under fairlead dev, or "nowhere".
	Mode string
}

// MaxBytes returns the size limit of a sample.
func (workbenchView) MaxBytes() int { return apitypes.MaxTestCaseBytes }

func workbenchPage(r *request) (string, any, error) {
	location, port := r.query.Get("location"), r.query.Get("port")
	v := workbenchView{Location: appname.Local(location), Port: appname.Local(port), Message: r.query.Get("message"), Mode: "draft"}
	own := api.ApplicationsWith(r.Context(), appname.Deploy)
	for _, a := range extra(r, api.ApplicationStore.Applications) {
		if own.Has(a.Name) {
			v.Applications = append(v.Applications, a.Name)
		}
	}
	v.Application = cmp.Or(r.application(), cmp.Or(v.Applications...), r.editedApplication())
	if name := cmp.Or(location, port); name != "" {
		v.Application = appname.Of(name)
	}
	if !r.may.Workbench || !own.Has(v.Application) {
		const text = "The workbench requires the right to deploy this application. Ask an admin for it."
		return "", nil, &api.Problem{Type: api.TypeRefused, Status: http.StatusForbidden, Detail: text}
	}
	if !slices.Contains(v.Applications, v.Application) { // it may exist only in the draft
		v.Applications = append(v.Applications, v.Application)
	}
	if bench, ok := r.backend.(api.Workbench); ok && bench.IsDevelopment() {
		v.Mode = "files"
	} else if r.may.ReadOnly {
		v.Mode = "nowhere"
	}
	return "Workbench", v, nil
}
