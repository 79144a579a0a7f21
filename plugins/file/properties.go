package main

import (
	"errors"
	"slices"
	"strings"

	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/internal/contract/inflight"
	"github.com/fairlead-io/fairlead/internal/lib/localpath"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// receiveProperties are the endpoint properties of a receive location.
type receiveProperties struct {
	files.Selection
	files.PickupOptions
	Directory string `json:"directory" local:"true" in_flight:"512" jsonschema:"required,minLength=1" jsonschema_description:"Directory to read. Must be an absolute Unix or Windows path that refers to the same directory on every node that can own the host."`
	Marker    string `json:"marker,omitempty" jsonschema_description:"Name of a file that must exist in directory. If it is missing, the endpoint waits. Use it to guard against an unmounted file system, whose mount point looks like an empty directory."`
}

// Reads declares which files a location reads.
func (receiveProperties) Reads() sdk.Reads { return files.Reads() }

// sendProperties are the endpoint properties of a send port.
type sendProperties struct {
	files.Placement
	Directory sdk.Template `json:"directory" destination:"path" local:"true" in_flight:"512" jsonschema:"required,minLength=1" jsonschema_description:"Directory to write to. Must be an absolute Unix or Windows path that refers to the same directory on every node that can own the host. May contain {{now:2006/01}} and context properties; a property's value cannot add path elements or escape the directory."`
	Name      sdk.Template `json:"name" destination:"true" jsonschema:"default={{fairlead.id}}" jsonschema_description:"File name. May contain {{filename}} (the original file name), {{fairlead.id}}, {{now:20060102T150405Z}} (when the message was received) and context properties. Including {{fairlead.id}} makes the name unique, which is the most reliable way for the port to tell whether a message has arrived."`
	Marker    string       `json:"marker,omitempty" jsonschema_description:"Name of a file that must exist in directory, or in the part of directory before its first placeholder. If it is missing, the endpoint waits. Use it to guard against an unmounted file system, whose mount point looks like an empty directory."`
}

// Writes declares where a port writes its files.
func (sendProperties) Writes() sdk.Writes { return files.Writes() }

var (
	_ sdk.Properties = receiveProperties{}
	_ sdk.Properties = sendProperties{}
)

// Validate checks the constraints that the schema cannot express.
func (p receiveProperties) Validate() error {
	errs := []error{checkDirectory(p.Directory), checkMarker(p.Marker)}
	if isWindows(p.Directory) {
		p = p.slashed()
		errs = append(errs, p.checkWindows()...)
	}
	errs = slices.Concat(p.Selection.ProblemsWith(p.PickupOptions), p.PickupOptions.Problems(p.Directory), errs)
	return errors.Join(errs...)
}

// Validate checks the constraints that the schema cannot express.
func (p sendProperties) Validate() error {
	errs := append(p.Placement.Problems(), checkDirectory(p.Directory.String()), files.DirectoryProblem("directory", p.slashed().Directory), checkMarker(p.Marker))
	if isWindows(p.Directory.String()) {
		errs = append(errs, p.slashed().checkWindows()...)
	}
	if strings.ContainsAny(p.Name.String(), "/\\\x00") {
		errs = append(errs, sdk.PropertyErrorf("name", "%q contains a slash, a backslash or a NUL; put the path in the directory property", p.Name))
	}
	if strings.HasPrefix(p.Name.String(), files.TemporaryPrefix) {
		errs = append(errs, sdk.PropertyErrorf("name", "starts with %s, which is reserved for temporary files", files.TemporaryPrefix))
	}
	oneDirectory := !p.Directory.Varies() && !files.KeepsSubfolders(p.Name)
	if p.Marker != "" && p.CreateDirectories && oneDirectory {
		errs = append(errs, sdk.PropertyErrorf("create_directories", "has no effect with marker, which requires the directory to exist; remove one of them"))
	}
	return errors.Join(errs...)
}

func checkDirectory(directory string) error {
	switch {
	case localpath.SystemOf(directory) == "":
		return sdk.PropertyErrorf("directory", `%q is not an absolute path such as /srv/in, C:\in or \\server\share\in; a relative path could resolve differently on each node`, directory)
	case strings.ContainsRune(directory, 0):
		return sdk.PropertyErrorf("directory", "contains a NUL")
	}
	return nil
}

func checkMarker(name string) error {
	if strings.ContainsAny(name, "/\\\x00") || name == "." || name == ".." {
		return sdk.PropertyErrorf("marker", "%q is not a plain file name; the marker must be directly in directory", name)
	}
	return nil
}

// JSONSchemaExtend lets the default of max_in_flight follow the rule of the location's port. It also
// removes the default of max_write_pause, because no value has the same effect as omitting it.
func (receiveProperties) JSONSchemaExtend(s *jsonschema.Schema) {
	inflight.Rule{Messages: 512}.Declare(s)
	pause := s.Properties.Value("max_write_pause")
	pause.Default = nil
	pause.Description = "How long a file must stay unchanged if no done file shows that it is complete. " +
		"If unset, that is 30s, or 65s on NFS, and a local file that was seen being renamed into place waits 2s. Ignored if stable_for is set."
}
