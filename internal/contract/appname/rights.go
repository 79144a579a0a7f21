package appname

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Right is a level of access to an application. Each includes the previous ones.
type Right int

// The rights. The zero value is no access.
const (
	View Right = iota + 1
	Operate
	Deploy
)

var rightNames = []string{"none", "view", "operate", "deploy"}

func (r Right) String() string { return rightNames[r] }

var validName = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,62}$`)

// Valid reports whether an application can have the name.
func Valid(name string) bool { return validName.MatchString(name) }

// ParseRight parses APPLICATION:RIGHT, such as billing:deploy.
func ParseRight(text string) (application string, right Right, err error) {
	application, name, _ := strings.Cut(text, ":")
	if right = Right(slices.Index(rightNames, name)); right < View || !Valid(application) {
		return "", 0, fmt.Errorf("invalid right %q: use APPLICATION:view, APPLICATION:operate or APPLICATION:deploy", text)
	}
	return application, right, nil
}
