package apitypes

// BackupRequest is the body of POST /v1/backup and POST /v1/secret-export. The response is the
// encrypted file.
type BackupRequest struct {
	Passphrase string `json:"passphrase" jsonschema:"required"`
}
