package config

import (
	"strings"
	"testing"
	"time"
)

func withBackupKeys(keys string) string {
	return `hosts: {h: {clustered: true}}
receive_locations:
  orders: {host: h, adapter: file, endpoint: {directory: /in}, to: [erp, spare]}
send_ports:
  erp: {host: h, adapter: file, endpoint: {directory: /erp}, ` + keys + `}
  spare: {host: h, adapter: file, endpoint: {directory: /spare}}
`
}

func TestBackupAfterIsValidated(t *testing.T) {
	for keys, want := range map[string]string{
		"backup_after: 10m":                 "backup_after: requires a backup port",
		"backup: spare, backup_after: 0s":   "backup_after: must be greater than zero",
		"backup: spare, backup_after: soon": "backup_after",
	} {
		_, err := ParseDeployment("app.yaml", []byte(withBackupKeys(keys)), Facts{})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", keys, err, want)
		}
	}
}

func TestBackupAfterNeedsEveryNodeUpgraded(t *testing.T) {
	d, err := ParseDeployment("app.yaml", []byte(withBackupKeys("backup: spare, backup_after: 10m")), Facts{})
	if err != nil {
		t.Fatal(err)
	}
	if got := d.SendPorts["erp"].BackupAfter.D(); got != 10*time.Minute {
		t.Errorf("got %v, want 10m", got)
	}

}
