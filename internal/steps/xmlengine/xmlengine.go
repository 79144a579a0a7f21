// Package xmlengine determines what the xslt and xsd steps need from a node, and whether this node
// has it. The steps, the check of grants and failover readiness share it.
package xmlengine

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"

	"github.com/fairlead-io/fairlead/internal/steps/commanddir"
	"github.com/fairlead-io/fairlead/internal/steps/stylesheet"
)

// Need is an engine or a permission.
type Need int

// The needs of steps.
const (
	Xmllint Need = iota
	Xsltproc
	DotNet
	// Scripts is the permission to run code from a deployment.
	Scripts
	// Windows is needed for scripts in other languages than C#.
	Windows
)

// mapCommand is the program that ran scripted maps before the xslt step. A node that has it already
// lets deployments run any script.
const mapCommand = "biztalk-map"

// MissingError describes an unmet need.
type MissingError struct {
	// Problem continues a sentence that starts with the node.
	Problem, Remedy string
}

func (e *MissingError) Error() string { return "this machine " + e.Problem + "; " + e.Remedy }

// Check returns nil if this machine meets the need. It starts no program.
func (n Need) Check(commandDir string) *MissingError {
	switch windows := runtime.GOOS == "windows"; {
	case n == Xmllint && !installed("xmllint"):
		return &MissingError{"has no xmllint for the xsd step", "install it on the PATH (Debian: libxml2-utils; RPM: libxml2)"}
	case n == Xsltproc && !installed("xsltproc"):
		return &MissingError{"has no xsltproc for the xslt step", "install it on the PATH (Debian: xsltproc; RPM: libxslt)"}
	case n == DotNet && windows && !installed(Compiler()):
		return &MissingError{"has no .NET Framework for the xslt step", "install version 4.5 or later"}
	case n == DotNet && !windows && !(installed("mono") && installed(Compiler())):
		return &MissingError{"has no Mono for the xslt step", "install mono and mcs on the PATH (Debian: mono-mcs; RPM: mono-core)"}
	case n == DotNet && !allowsJIT():
		return &MissingError{"forbids the executable memory that Mono needs for the xslt step", "set MemoryDenyWriteExecute=false with `systemctl edit fairlead` and restart the service"}
	case n == Windows && !windows:
		return &MissingError{"cannot run a map's VB.NET or JScript", "rewrite the scripts in C#"}
	case n == Scripts && commandDir == "":
		return &MissingError{"does not allow scripts in maps", "set secrets.command_dir in the node file and create the directory " + stylesheet.Permission + " in it"}
	case n == Scripts && !allowsScripts(commandDir):
		return &MissingError{"does not allow scripts in maps", "create the directory " + filepath.Join(commandDir, stylesheet.Permission) + " to let deployments run their own code"}
	}
	return nil
}

func installed(program string) bool {
	_, err := exec.LookPath(program)
	return err == nil
}

func allowsScripts(commandDir string) bool {
	if info, err := os.Stat(filepath.Join(commandDir, stylesheet.Permission)); err == nil && info.IsDir() {
		return true
	}
	_, err := commanddir.Find(commandDir, mapCommand)
	return err == nil
}

// AssemblyDirs returns the directories with the assemblies of extension objects.
func AssemblyDirs(commandDir string) []string {
	if commandDir == "" {
		return nil
	}
	return []string{filepath.Join(commandDir, stylesheet.Permission), filepath.Join(commandDir, mapCommand+".d")}
}

// Compiler returns the C# compiler's name or path.
func Compiler() string {
	if runtime.GOOS == "windows" {
		return filepath.Join(os.Getenv("SystemRoot"), `Microsoft.NET\Framework64\v4.0.30319\csc.exe`)
	}
	return "mcs"
}

// DotNetCommand returns the command line that runs a .NET program.
func DotNetCommand(program string) []string {
	if runtime.GOOS == "windows" {
		return []string{program}
	}
	return []string{"mono", program}
}
