package apitypes

// Grants lists the resources that an application may use.
type Grants struct {
	Application string `json:"application"`
	// Granted has entries of the form KIND:VALUE, such as secret:sftp or directory:/srv/billing.
	Granted []string `json:"granted"`
	// Missing lists the resources that the running application uses without a grant.
	Missing []string `json:"missing,omitempty"`
	// Warnings explain which set-secret grants have no effect. Only callers with a cluster-wide role get them.
	Warnings []string `json:"warnings,omitempty"`
}

// GrantsEdit changes the grants of an application, which need not be deployed yet.
type GrantsEdit struct {
	// Add lists new grants, as KIND:VALUE.
	Add []string `json:"add,omitempty"`
	// Remove lists the grants to revoke. The running application must not need them.
	Remove []string `json:"remove,omitempty"`
}
