package edi

import "github.com/fairlead-io/fairlead/plugins/steps/internal/segments"

// charsets maps EDIFACT's syntax identifiers to character sets.
var charsets = map[string]string{
	"UNOA": "ascii", "UNOB": "ascii", "IATA": "ascii", "IATB": "ascii", "UNOW": "utf-8", "UNOY": "utf-8", "KECA": "euc-kr",
	"UNOC": "iso-8859-1", "UNOD": "iso-8859-2", "UNOE": "iso-8859-5", "UNOF": "iso-8859-7", "UNOG": "iso-8859-3",
	"UNOH": "iso-8859-4", "UNOI": "iso-8859-6", "UNOJ": "iso-8859-8", "UNOK": "iso-8859-9", "UNOL": "iso-8859-15",
}

func edifactDeclaration(identifier string) segments.Declaration {
	return segments.Declare("edifact", identifier, charsets)
}

// declarationOf returns the character set that an interchange header names.
func declarationOf(header Segment) segments.Declaration {
	if header.Tag != "UNB" {
		return x12Declaration
	}
	return edifactDeclaration(header.rawValue(Field{element: 1, component: 1}))
}
