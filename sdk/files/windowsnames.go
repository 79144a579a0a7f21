package files

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// windowsReserved holds the printable characters that Windows does not allow in a name. NTFS treats
// the text after a colon as the name of a hidden stream.
const windowsReserved = `<>:"|?*\`

// windowsDevice matches the names of devices, which Windows reserves with any extension.
var windowsDevice = regexp.MustCompile(`(?i)^(CON|PRN|AUX|NUL|CONIN\$|CONOUT\$|(COM|LPT)[1-9¹²³]) *(\.|$)`)

func isWindowsReserved(r rune) bool { return r < ' ' || strings.ContainsRune(windowsReserved, r) }

// CheckWindowsName returns an error if Windows rejects, alters or reserves a file or directory name.
func CheckWindowsName(name string) error {
	if at := strings.IndexFunc(name, isWindowsReserved); at >= 0 {
		return fmt.Errorf("contains %q, which Windows does not allow in names", name[at])
	}
	if strings.HasSuffix(name, ".") || strings.HasSuffix(name, " ") {
		return errors.New("ends in a dot or a space, which Windows removes")
	}
	if windowsDevice.MatchString(name) {
		return errors.New("is a device name on Windows")
	}
	return nil
}

// windowsName changes name so that it passes CheckWindowsName.
func windowsName(name string) string {
	name = strings.Map(func(r rune) rune {
		if isWindowsReserved(r) {
			return '_'
		}
		return r
	}, name)
	if strings.HasSuffix(name, ".") || strings.HasSuffix(name, " ") {
		name = name[:len(name)-1] + "_"
	}
	if windowsDevice.MatchString(name) {
		name = "_" + name
	}
	return name
}
