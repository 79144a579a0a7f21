package natsstore

import (
	"encoding/hex"
	"os"
	"path/filepath"
	"testing"
)

func TestCrashDuringAChangeOfConfigurationIsNoDamage(t *testing.T) {
	const changed = `{"max_msgs":2}`
	for staged, wantDamage := range map[string]bool{changed: false, `{"max_msgs":3}`: true} {
		dir := t.TempDir()
		must(t, os.WriteFile(filepath.Join(dir, "meta.inf"), []byte(`{"max_msgs":1}`), 0o600))
		must(t, os.WriteFile(filepath.Join(dir, "meta.inf.new"), []byte(staged), 0o600))
		must(t, os.WriteFile(filepath.Join(dir, "meta.sum"), hex.AppendEncode(nil, checksum("orders", []byte(changed))), 0o600))
		if damage := Dir(dir).checkConfig(dir, "orders"); len(damage) > 0 != wantDamage {
			t.Errorf("with %s staged: got %v, want damage: %t", staged, damage, wantDamage)
		}
	}
}
