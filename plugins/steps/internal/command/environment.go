package command

import (
	"os"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// inheritedEnv lists the variables that a program inherits if they are set.
var inheritedEnv = []string{
	protocol.HandlerDirEnv, "PATH", "TZ", "SSL_CERT_FILE", "SSL_CERT_DIR",
	// Windows programs do not start without these.
	"SystemRoot", "SystemDrive", "windir", "ComSpec", "PATHEXT", "ProgramData", "ProgramFiles", "ProgramFiles(x86)",
	"USERPROFILE", "APPDATA", "LOCALAPPDATA", "PROCESSOR_ARCHITECTURE", "PSModulePath",
}

// environment returns a program's complete environment. If a variable appears twice, the last
// value wins.
func environment(configured map[string]sdk.Secret, files *scratch) []string {
	// With a fixed locale, every node produces the same output.
	env := []string{"LANG=C.UTF-8"}
	for _, name := range inheritedEnv {
		if value, ok := os.LookupEnv(name); ok {
			env = append(env, name+"="+value)
		}
	}
	for _, name := range []string{"HOME", "TMPDIR", "TEMP", "TMP"} {
		env = append(env, name+"="+files.temp())
	}
	for name, value := range configured {
		env = append(env, name+"="+value.Reveal())
	}
	return append(env, files.mark(), "FAIRLEAD_RESULT="+files.result(), "FAIRLEAD_PARTS="+files.parts())
}
