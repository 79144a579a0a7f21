package api

import (
	"context"
	"net/http"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// BackupMaker is a [Backend] that can back up its cluster.
type BackupMaker interface {
	// Backup returns the ledger with its secrets, encrypted with the passphrase.
	Backup(ctx context.Context, passphrase string) ([]byte, error)
}

// SecretExporter is a [Backend] whose secrets can be exported to another cluster.
type SecretExporter interface {
	// ExportSecrets returns all names and values as a JSON object, encrypted with the passphrase.
	ExportSecrets(ctx context.Context, passphrase string) ([]byte, error)
}

var backupRoutes = []*route{exportSecrets, createBackup}

var exportSecrets = newRoute(routes.Route{
	Pattern: "POST /v1/secret-export", ID: "exportSecrets", Role: RoleAdmin, Access: routes.Cluster,
	Summary: "Download all secrets, encrypted with a passphrase.",
	Body:    BackupRequest{},
	Media:   []string{binaryType}, FixedTimeout: true,
}, sealed(SecretExporter.ExportSecrets))

var createBackup = newRoute(routes.Route{
	Pattern: "POST /v1/backup", ID: "createBackup", Role: RoleAdmin, Access: routes.Cluster,
	Summary: "Download a backup, encrypted with a passphrase. The trailer Fairlead-Backup reports whether it is incomplete.",
	Body:    BackupRequest{},
	Media:   []string{binaryType}, FixedTimeout: true,
}, serveBackup)

// sealed serves a file that is encrypted with the request's passphrase.
func sealed[B any](file func(backend B, ctx context.Context, passphrase string) ([]byte, error)) handler {
	return func(s *Server) (http.Handler, bool) {
		backend, ok := s.backend.(B)
		return s.timed(http.MethodPost, changeTimeout, func(w http.ResponseWriter, r *http.Request) {
			q, err := backupRequestOf(r)
			var data []byte
			if err == nil {
				data, err = file(backend, r.Context(), q.Passphrase)
			}
			if err != nil {
				s.fail(w, r, err)
				return
			}
			w.Header().Set("Content-Type", binaryType)
			_, _ = w.Write(data)
		}), ok
	}
}

func backupRequestOf(r *http.Request) (q BackupRequest, err error) {
	err = decode(r, maxSmallBody, &q)
	if err == nil && q.Passphrase == "" {
		err = BadRequest("the passphrase is empty")
	}
	return q, err
}

var _ BackupMaker = (*Client)(nil)

// Backup implements BackupMaker.
func (c *Client) Backup(ctx context.Context, passphrase string) ([]byte, error) {
	return c.file(ctx, http.MethodPost, createBackup.path(), binaryType, BackupRequest{Passphrase: passphrase})
}

// ExportSecrets implements SecretExporter.
func (c *Client) ExportSecrets(ctx context.Context, passphrase string) ([]byte, error) {
	return c.file(ctx, http.MethodPost, exportSecrets.path(), binaryType, BackupRequest{Passphrase: passphrase})
}
