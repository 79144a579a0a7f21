package protocol

import (
	"os"
	"strconv"
	"strings"
)

// ProtocolVersion is the latest version of the protocol in sdk/proto. It changes only when an
// old peer could misinterpret a new one. Both sides support every version from 1 up, and use the
// highest that they have in common.
const ProtocolVersion = 2

// VersionsEnv holds a comma-separated list of the versions that the runtime supports. The
// adapter announces its choice in the handshake line.
const VersionsEnv = "PLUGIN_PROTOCOL_VERSIONS"

// Framed reports whether this process supports protocol 2. Setting FAIRLEAD_ADAPTER_PROTOCOL=1
// disables it, so that all tests can run with either version.
func Framed() bool { return os.Getenv("FAIRLEAD_ADAPTER_PROTOCOL") != "1" }

// Offered returns the runtime's value for VersionsEnv.
func Offered() string {
	if Framed() {
		return "1,2"
	}
	return "1"
}

// Choose returns the highest offered version that this package supports. If there is none, it
// returns 1 and leaves it to the runtime to report the mismatch.
func Choose(offered string) int {
	chosen := 1
	for text := range strings.SplitSeq(offered, ",") {
		if v, err := strconv.Atoi(strings.TrimSpace(text)); err == nil && v <= ProtocolVersion {
			chosen = max(chosen, v)
		}
	}
	return chosen
}
