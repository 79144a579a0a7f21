// Package stylesheet reads XSLT stylesheets and XML schemas without running them. The xslt and xsd
// steps, the check of grants and the BizTalk importer share it, so that all accept the same files.
//
// The steps have these settings. Every path must also be listed under the step's files.
//
//	step: xslt
//	with:
//	  stylesheet: maps/Order.xsl
//	  engine: dotnet                        # BizTalk's engine; the default if Info.Microsoft is set
//	  culture: en-GB                        # or invariant; required if Info.DependsOnCulture is set
//	  extensions: maps/Order.extensions.xml # required if Info.CallsAssemblies is set
//	  strip_whitespace: true                # only for a host with "Legacy whitespace behavior"
//	  parameters: {currency: EUR}
//
//	step: xsd
//	with:
//	  schemas: [schemas/Order.xsd, schemas/Invoice.xsd] # the message's root element selects one
package stylesheet

// Permission names the directory in secrets.command_dir that allows scripts and extension objects on
// a node, and that holds their assemblies. An application needs the command grant of the same name.
const Permission = "xslt-scripts"

// Namespaces that the engines interpret.
const (
	xslNamespace = "http://www.w3.org/1999/XSL/Transform"
	xsdNamespace = "http://www.w3.org/2001/XMLSchema"
	xmlNamespace = "http://www.w3.org/XML/1998/namespace"
	// MicrosoftNamespace is the namespace of msxsl:script and msxsl:node-set.
	MicrosoftNamespace = "urn:schemas-microsoft-com:xslt"
	// BizTalk's mapper adds a number for each external class.
	assemblyNamespace = "http://schemas.microsoft.com/BizTalk/2003/ScriptNS"
)
