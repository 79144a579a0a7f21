package apitypes

import "time"

// Deployment is one version of the deployed configuration.
type Deployment struct {
	Version uint64 `json:"version"`
	// Name is the file name as submitted.
	Name string    `json:"name"`
	At   time.Time `json:"at"`
	// By identifies who deployed and from where, such as "root on node-a". It is empty if unknown.
	By string `json:"by,omitempty"`
	// RollbackTo is the version that this deployment restored, if it was a rollback.
	RollbackTo uint64 `json:"rollback_to,omitempty"`
	// Application is absent for the default application.
	Application string `json:"application,omitempty"`
	// Commit is the revision of the files, if the user gave one.
	Commit string `json:"commit,omitempty"`
	// Note is the reason for the change, if the user gave one.
	Note string `json:"note,omitempty"`
	// Removed is true if this deployment removed the application.
	Removed bool `json:"removed,omitempty"`
}

// DeploymentFile is a deployment with its original file content.
type DeploymentFile struct {
	Deployment

	Source string `json:"source"`
	// Files holds the files that the deployment's steps list.
	Files *StepFiles `json:"files,omitempty"` // a pointer, to stay comparable
}

// StepFiles maps the paths that steps list to the content of those files, in base64.
type StepFiles map[string][]byte

// OrNil returns a pointer to f, or nil if f is empty.
func (f StepFiles) OrNil() *StepFiles {
	if len(f) == 0 {
		return nil
	}
	return &f
}

// Map returns the files. f may be nil.
func (f *StepFiles) Map() map[string][]byte {
	if f == nil {
		return nil
	}
	return *f
}

// RestoreRequest is the body of POST /v1/deployments/{version}/restore.
type RestoreRequest struct {
	// DryRun reports the effects without deploying.
	DryRun bool `json:"dry_run"`
	// Base, if set, makes the request fail if the application has changed since that version.
	Base *uint64 `json:"base,omitempty"`
}

// MaxDeployment is the maximum size of a deployment file, in bytes.
const MaxDeployment = 1 << 20

// DeployRequest is the body of POST /v1/deployments.
type DeployRequest struct {
	// Name is the file name (default deployment.yaml). Its extension selects the format.
	Name string `json:"name"`
	// Source is the text of the file, at most 1 MiB.
	Source string `json:"source" jsonschema:"required"`
	// DryRun validates the file and reports its effects without deploying it.
	DryRun bool `json:"dry_run"`
	// Base is the version that Source was edited from, or 0 if nothing was deployed. If it is set and
	// the application has changed since, the request fails with a conflict.
	Base *uint64 `json:"base,omitempty"`
	// Files holds the files that steps list, at most 12 MiB in total. If it is absent
	// and Base is set, the files of that version are used.
	Files *StepFiles `json:"files,omitempty"`
	// Application, if set, must be the application that Source names.
	Application string `json:"application,omitempty"`
	// Commit is the revision of the files, for the history. At most 100 bytes.
	Commit string `json:"commit,omitempty"`
	// Note is the reason for the change, for the history. At most 1,000 bytes.
	Note string `json:"note,omitempty"`
	// AllowUnusedRoutes accepts routes that can never apply, with a warning. The command line sets it if
	// only --set or --values has made them unused.
	AllowUnusedRoutes bool `json:"allow_unused_routes,omitempty"`
}

// DeployReply describes an accepted deployment.
type DeployReply struct {
	Version  uint64   `json:"version"`
	Warnings []string `json:"warnings"`
	// Changed is false if this deployment is already running.
	Changed bool `json:"changed"`
	// Effects describe how the change affects tracked items, one sentence each.
	Effects []string `json:"effects"`
	// Differences list the changes from the previous deployment, one line each. Indented lines are the line
	// diff of the change above them.
	Differences []string `json:"differences"`
	// Pending lists the parts of the deployment that are not applied yet, with the node and the
	// reason, one sentence each. It is empty once every node has applied the deployment.
	Pending []string `json:"pending"`
	// Application is absent for the default application.
	Application string `json:"application,omitempty"`
	// Removals lists the receive locations and send ports that the deployment removes.
	Removals []string `json:"removals,omitempty"`
}
