package api

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

// endlessBackend has a backup and an export that run until they are canceled.
type endlessBackend struct{ Backend }

func (endlessBackend) CreateBackup(ctx context.Context, _ BackupRequest, _ io.Writer) (BackupReport, error) {
	<-ctx.Done()
	return BackupReport{}, ctx.Err()
}

func (endlessBackend) ExportMessages(ctx context.Context, _ MessageFilter, _ func(*Message) error) error {
	<-ctx.Done()
	return ctx.Err()
}

func TestBackupAndExportTimeOut(t *testing.T) {
	for _, c := range []struct {
		method, path, body string
		want               time.Duration
	}{
		{http.MethodPost, "/v1/backup", `{"passphrase": "dummy"}`, 12 * time.Hour},
		{http.MethodGet, "/v1/messages/export", "", time.Hour},
	} {
		race.Synctest(t, func(t *testing.T) {
			request := httptest.NewRequestWithContext(t.Context(), c.method, "http://127.0.0.1"+c.path, strings.NewReader(c.body))
			request.RemoteAddr = "127.0.0.1:1234" // a local client needs no token
			request.Header.Set("Content-Type", "application/json")
			response, started := httptest.NewRecorder(), time.Now()
			NewServer(endlessBackend{sample()}, Options{}).Handler().ServeHTTP(response, request)
			if got := time.Since(started); got != c.want || response.Code < http.StatusInternalServerError {
				t.Errorf("%s: got %d %s after %v, want a failure after %v", c.path, response.Code, response.Body, got, c.want)
			}
		})
	}
}
