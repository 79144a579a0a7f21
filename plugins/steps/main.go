// Command fairlead-adapter-steps provides the built-in processing steps.
package main

import (
	"github.com/fairlead-io/fairlead/internal/contract/product"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/charset"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/command"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/compress"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/convert"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/decompress"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/extract"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/filter"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/mimestep"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/pgp"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/registry"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/set"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/soap"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/split"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/transform"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/validate"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/xlsx"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/xmldoc"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/xmlsteps"
	"github.com/fairlead-io/fairlead/sdk"
)

// version is a variable so that a build can override it with -X main.version.
var version = product.Version

func adapter() sdk.Adapter {
	return sdk.Adapter{
		Name:    "steps",
		Version: version,
		Summary: "Provides the built-in processing steps.",
		Steps: []sdk.StepType{
			xmldoc.Assemble(),
			charset.Step(),
			command.Step(),
			compress.Step(),
			convert.Step(),
			decompress.Step(),
			xmldoc.Disassemble(),
			extract.Step(),
			filter.Step(),
			mimestep.Step(),
			pgp.Step(),
			registry.Step(),
			set.Step(),
			soap.Step(),
			split.Step(),
			transform.Step(),
			validate.Step(),
			xlsx.Step(),
			xmlsteps.XSD(),
			xmlsteps.XSLT(),
		},
	}
}

func main() { sdk.Serve(adapter()) }
