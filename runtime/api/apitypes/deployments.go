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
}

// DeploymentFile is a deployment with its original file content.
type DeploymentFile struct {
	Deployment

	Source string `json:"source"`
}

// RestoreRequest is the body of POST /v1/deployments/{version}/restore.
type RestoreRequest struct {
	// DryRun reports the effects without deploying.
	DryRun bool `json:"dry_run"`
}

// MaxDeployment is the maximum size of a deployment file, in bytes.
const MaxDeployment = 1 << 20
