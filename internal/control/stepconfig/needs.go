package stepconfig

import (
	"github.com/fairlead-io/fairlead/internal/steps/xmlengine"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// Needs returns the engines and permissions that a step needs on a node. files is Deployment.Files.
func Needs(s config.Step, files map[string][]byte) []xmlengine.Need {
	own := make(map[string][]byte, len(s.Files))
	for _, name := range s.Files {
		own[config.StepFilePath(name)] = files[name]
	}
	return xmlengine.ForStep(s.Step, s.With, own)
}
