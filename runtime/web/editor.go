package web

import (
	"encoding/base64"
	"encoding/json"
	"net/http"
	"sync"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// editorView is the frame of the editor. It has nothing from the deployment file, because the
// session's cookie is enough to get a page. The scripts fetch the file with the session's key.
type editorView struct {
	// Kind is a key of editedNouns, "tables", "file", or empty for the review of the draft.
	Kind, Name string
	// Application is the application that is edited. Name has no prefix.
	Application string
	// Applications are offered if the user has chosen none.
	Applications []string
	// Schema is the JSON Schema of deployment files.
	Schema string
	// Watched is the file that this node deploys automatically, if any.
	Watched string
}

// APIPaths returns apiPaths as JSON, for the scripts.
func (editorView) APIPaths() (string, error) {
	data, err := json.Marshal(apiPaths)
	return string(data), err
}

// fileWatcher is a backend that may deploy a file automatically.
type fileWatcher interface{ WatchedDeployment() string }

func draftKey(b Backend, who *api.Principal) string {
	keys, ok := b.(api.DraftKeySource)
	if !ok || who == nil {
		return ""
	}
	return base64.StdEncoding.EncodeToString(keys.DraftKey(who.Name))
}

var editedNouns = map[string]string{"locations": "receive location", "ports": "send port", "routes": "route", "hosts": "host"}

var deploymentSchema = sync.OnceValues(config.DeploymentSchema)

// restrict applies console.read_only.
func (may permissions) restrict(b Backend) permissions {
	restricter, ok := b.(api.ConsoleRestricter)
	may.ReadOnly = ok && restricter.ConsoleReadOnly()
	may.Edit = may.Edit && !may.ReadOnly
	return may
}

func editorPage(r *request) (string, any, error) {
	forbidden := func(text string) error {
		return &api.Problem{Type: api.TypeRefused, Status: http.StatusForbidden, Detail: text}
	}
	switch {
	case r.may.ReadOnly:
		return "", nil, forbidden("The console is read-only, because console.read_only is set. Change the deployment file in its repository, and run fairlead deploy.")
	case !r.may.Edit:
		return "", nil, forbidden("Editing requires the admin role. Sign in as an admin.")
	}
	v := editorView{Kind: r.PathValue("kind"), Name: appname.Local(r.PathValue("name")), Application: r.editedApplication()}
	if name := r.PathValue("name"); name != v.Name {
		v.Application = appname.Of(name)
	}
	if !r.mayDeploy(v.Application) {
		return "", nil, forbidden("Editing requires the deploy right for this application. Ask an admin for it.")
	}
	v.Applications = r.applicationChoices()
	if watcher, ok := r.backend.(fileWatcher); ok {
		v.Watched = watcher.WatchedDeployment()
	}
	noun := editedNouns[v.Kind]
	switch {
	case v.Kind == "":
		return "Draft", v, nil
	case v.Kind == "file" && v.Name == "":
		return "Edit the deployment file", v, nil
	case v.Kind == "tables" && v.Name != "" && r.query.Has("row"):
		return "Edit row " + r.query.Get("row") + " of " + v.Name, v, nil
	case v.Kind == "tables" && v.Name != "":
		return "New row of " + v.Name, v, nil
	case noun == "":
		return "", nil, api.NotFound("The console has no page %s.", r.URL.Path)
	}
	schema, err := deploymentSchema()
	v.Schema = string(schema)
	switch {
	case v.Name == "":
		return "New " + noun, v, err
	case v.Kind == "routes": // the name is an index
		return "Edit route", v, err
	}
	return "Edit " + noun + " " + v.Name, v, err
}
