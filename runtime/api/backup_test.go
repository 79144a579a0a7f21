package api

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

type incompleteBackup struct{ Backend }

func (incompleteBackup) CreateBackup(_ context.Context, _ BackupRequest, w io.Writer) (BackupReport, error) {
	_, err := io.WriteString(w, "sealed")
	return BackupReport{Incomplete: true, Warnings: []string{"no quorum"}}, err
}

func TestAMultipartBackupEndsWithItsReport(t *testing.T) {
	request := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "http://127.0.0.1/v1/backup", strings.NewReader(`{"passphrase": "dummy", "multipart": true}`))
	request.RemoteAddr = "127.0.0.1:1234" // a local client needs no token
	request.Header.Set("Content-Type", "application/json")
	response := httptest.NewRecorder()
	NewServer(incompleteBackup{}, Options{}).Handler().ServeHTTP(response, request)

	form := http.Request{Header: response.Header(), Body: io.NopCloser(response.Body)}
	file, _, err := form.FormFile("backup")
	if err != nil {
		t.Fatalf("status %d: %v", response.Code, err)
	}
	defer file.Close()
	content, err := io.ReadAll(file)
	if report := form.FormValue("report"); err != nil || string(content) != "sealed" || report != `{"incomplete":true,"warnings":["no quorum"]}` {
		t.Errorf("got %q and the report %s, %v", content, report, err)
	}
}
