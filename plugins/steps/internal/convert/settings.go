package convert

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/csvfile"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/fixedfile"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/flatfile"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/sdk"
)

type settings struct {
	From               string  `json:"from" jsonschema:"required,enum=csv,enum=fixed,enum=flat,enum=json,enum=xml,enum=x12,enum=edifact,enum=hl7" jsonschema_description:"Format of the input."`
	To                 string  `json:"to" jsonschema:"required,enum=csv,enum=fixed,enum=flat,enum=json,enum=xml,enum=x12,enum=edifact,enum=hl7" jsonschema_description:"Format of the output."`
	Fields             []field `json:"fields,omitempty" jsonschema_description:"Names, types and widths of fields. Required for fixed. For fixed input and CSV input without a header, list every field in order."`
	OtherFields        string  `json:"other_fields,omitempty" jsonschema:"enum=keep,enum=drop,enum=fail" jsonschema_description:"What happens to input fields that are not listed in fields. Default: keep, or fail if the output is fixed or has no header."`
	DecimalSeparator   string  `json:"decimal_separator" jsonschema:"enum=point,enum=comma,default=point" jsonschema_description:"Decimal separator of numbers in CSV and fixed-width files."`
	ThousandsSeparator string  `json:"thousands_separator,omitempty" jsonschema:"enum=point,enum=comma,enum=space,enum=apostrophe" jsonschema_description:"Separator that numbers in CSV and fixed-width input may have between groups of three digits. The output has none."`

	OnEmpty        string   `json:"on_empty,omitempty" jsonschema:"enum=fail,enum=drop,enum=keep" jsonschema_description:"Whether a table without records fails, is dropped, or is converted. Default: fail for X12, EDIFACT and HL7, and for CSV input without fields or without its header; otherwise keep."`
	IgnoreElements []string `json:"ignore_elements,omitempty" jsonschema_description:"For XML input with record, and JSON input with path: elements or keys outside the records to discard, such as Header, or * for all. Without it, only plain values such as a batch number are discarded, and other content fails the message."`

	VaryingShapes string `json:"varying_shapes" jsonschema:"enum=fail,enum=keep,default=fail" jsonschema_description:"Whether a message fails if an object takes the place of a plain value: an XML element with a type such as number has attributes that types does not declare, or a table's column has nested fields in some records."`

	csvfile.Settings
	OutputDelimiter string `json:"output_delimiter,omitempty" jsonschema_description:"Field delimiter of CSV output. Default: delimiter, or a comma."`
	SpreadsheetSafe *bool  `json:"spreadsheet_safe,omitempty" jsonschema_description:"For CSV output: true puts an apostrophe before text that a spreadsheet could run as a formula, and false writes it unchanged. By default, a formula fails the message."`

	Unterminated  bool `json:"unterminated,omitempty" jsonschema_description:"Fixed-width records have no line endings."`
	PadShortLines bool `json:"pad_short_lines,omitempty" jsonschema_description:"Accept fixed-width lines whose trailing spaces were removed. A truncated file can then go unnoticed."`

	WidthUnit string `json:"width_unit,omitempty" jsonschema:"enum=characters,enum=bytes" jsonschema_description:"Whether the widths of fields count characters, or bytes in encoding and output_encoding. Default: characters."`
	// widthCharset is the configured encoding, whose bytes count even if the input is now UTF-8.
	widthCharset *text.Charset
	// blanks belongs to the current message.
	blanks flatfile.Blanks
	// fromSheet means that the current message comes from a workbook.
	fromSheet bool

	Layout string `json:"layout,omitempty" jsonschema_description:"Layout of a flat file with several record types. It must be listed under the step's files."`

	Path      string `json:"path,omitempty" jsonschema_description:"Path to the records in JSON input, such as data.orders. Default: the whole document."`
	JSONStyle string `json:"json_style,omitempty" jsonschema:"enum=array,enum=lines,enum=object" jsonschema_description:"JSON output: an array of objects, one object per line, or a single object, which requires exactly one record. Default: array, or object for a single X12, EDIFACT or HL7 message."`

	Root        string `json:"root,omitempty" jsonschema_description:"Name of the XML root element. Default: records in the output, and any name in the input. Between JSON and XML, the default is the only key of the JSON object."`
	Record      string `json:"record,omitempty" jsonschema_description:"Name of the XML element for one record. Default: record in the output, and the root's children in the input. For flat: the layout's record or group that the message holds, if it is not a whole file. Between JSON and XML, the default is to convert the whole document."`
	Namespace   string `json:"namespace,omitempty" jsonschema_description:"Namespace of the XML root element. Default: none in the output, and any in the input."`
	Unqualified bool   `json:"unqualified,omitempty" jsonschema_description:"In XML output, put only the root element in the namespace, as BizTalk's flat file schemas do."`

	DocumentSettings
	EDISettings

	OutputEncoding string `json:"output_encoding,omitempty" jsonschema_description:"Character set of any output but JSON. Default: UTF-8. For X12, EDIFACT and HL7, the one that was read, or else the one that the header declares."`
	BOM            bool   `json:"bom,omitempty" jsonschema_description:"Start the output with a byte order mark, which Excel needs to recognize UTF-8."`
	LineEndings    string `json:"line_endings" jsonschema:"enum=lf,enum=crlf,default=lf" jsonschema_description:"Line endings of the output."`
	KeepName       bool   `json:"keep_name,omitempty" jsonschema_description:"Keep the file name, instead of giving it the extension of the output's format."`
}

type field struct {
	Name     string `json:"name,omitempty" jsonschema_description:"Name of the field. A field without a name is a filler: it is skipped in the input, and padded in fixed-width output."`
	Source   string `json:"source,omitempty" jsonschema_description:"Name of the field in the input, such as address.city or lines[0].sku for a nested value. Default: name."`
	Type     string `json:"type,omitempty" jsonschema:"enum=string,enum=number,enum=integer,enum=boolean,enum=date,enum=time,enum=datetime" jsonschema_description:"Type that the value must have. By default, values are not changed."`
	Format   string `json:"format,omitempty" jsonschema_description:"Format of a date or time in CSV and fixed-width files, such as dd.MM.yyyy. JSON and XML have ISO 8601, which is also the default."`
	Optional bool   `json:"optional,omitempty" jsonschema_description:"The input may lack this field."`
	NotBlank bool   `json:"not_blank,omitempty" jsonschema_description:"Fail the message instead of writing only spaces to this field of a fixed-width record. Use it for account numbers."`
	Width    int    `json:"width,omitempty" jsonschema:"minimum=1" jsonschema_description:"Width in a fixed-width record; see width_unit."`
	Align    string `json:"align,omitempty" jsonschema:"enum=left,enum=right" jsonschema_description:"Alignment in a fixed-width record. Default: right for numbers and with zero padding, otherwise left."`
	Pad      string `json:"pad,omitempty" jsonschema_description:"Padding character in a fixed-width record, such as \"0\". Default: a space."`
	Decimals int    `json:"decimals,omitempty" jsonschema:"minimum=0,maximum=30" jsonschema_description:"Number of implied decimal places of a number in a fixed-width record: with 2, 12.50 is 1250."`

	times fixedfile.TimeFormat // set by plan
}

func (f field) source() string { return cmp.Or(f.Source, f.Name) }

func (f field) cell() fixedfile.Field {
	return fixedfile.Field{Name: f.Name, Type: f.Type, Width: f.Width, Align: f.Align, Pad: f.Pad, Decimals: f.Decimals}
}

func (s settings) uses(format string) bool { return s.From == format || s.To == format }

func isFlat(format string) bool { return format == "csv" || format == "fixed" || format == "flat" }

// positional reports whether the input's fields are identified by their order in s.Fields.
func (s settings) positional() bool {
	return s.From == "fixed" || s.From == "csv" && !s.HasNames() && len(s.Fields) > 0
}

// needsColumnOrder reports whether only s.Fields can keep the output's columns in their places,
// because the input's fields come in any order and the output does not name them.
func (s settings) needsColumnOrder() bool {
	return s.To == "csv" && !s.HasHeader() && (s.From == "json" || s.From == "xml")
}

func (s settings) otherFields() string {
	if s.needsColumnOrder() && len(s.Fields) > 0 && s.OtherFields != "drop" {
		return "fail"
	}
	if s.To == "fixed" {
		return cmp.Or(s.OtherFields, "fail")
	}
	return cmp.Or(s.OtherFields, "keep")
}

func (s settings) separator() string {
	if s.DecimalSeparator == "comma" {
		return ","
	}
	return "."
}

func (s settings) lineEnding() string { return plaintext.LineEnding(s.LineEndings) }

func (s settings) recordLength() (n int) {
	for _, f := range s.Fields {
		n += min(f.Width, fixedfile.MaxLength+1)
	}
	return n
}

// inputCharset returns nil if the input itself determines its character set.
func (s settings) inputCharset() *text.Charset {
	if s.Encoding == "" {
		return nil
	}
	charset, _ := text.Lookup(s.Encoding) // Validate has checked the name
	return charset
}

// problems collects errors in settings.
type problems []error

func (p *problems) addIf(condition bool, property, problem string) {
	if condition {
		*p = append(*p, &sdk.PropertyError{Property: property, Problem: problem})
	}
}

func (p *problems) add(property string, err error) {
	if err != nil {
		p.addIf(true, property, err.Error())
	}
}

func (s settings) Validate() error {
	p := problems{s.Settings.Validate()}
	p.addIf(s.From == s.To && (s.To == "json" || s.To == "xml"), "to", "must differ from the format of the input; to reshape JSON, use a transform step")
	p.addIf(s.ThousandsSeparator != "" && s.ThousandsSeparator == s.DecimalSeparator, "thousands_separator", "must differ from decimal_separator")
	_, err := csvfile.ParseDelimiter(s.OutputDelimiter)
	p.add("output_delimiter", err)
	_, err = jsonscan.ParsePath(s.Path)
	p.add("path", err)
	charset, err := text.Lookup(s.OutputEncoding)
	p.add("output_encoding", err)
	p.addIf(err == nil && s.BOM && !charset.IsUnicode(), "bom", "requires a Unicode output_encoding")
	onlyInputEncoding := s.Encoding != "" && s.OutputEncoding == ""
	fromDocument := s.From == "json" || s.From == "xml"
	p.addIf(onlyInputEncoding && fromDocument && s.To != "json", "encoding",
		"applies to the input, which is "+s.From+"; set output_encoding instead, or both if the input is not UTF-8")
	p.addIf(s.Root != "" && !xmlscan.IsName(s.Root), "root", "must be an XML name without a prefix, such as Orders")
	p.addIf(s.Record != "" && !s.uses("flat") && !xmlscan.IsName(s.Record), "record", "must be an XML name without a prefix, such as Order")
	_, err = xmlscan.AppendEscaped(nil, s.Namespace)
	p.add("namespace", err)
	if s.From == "xml" {
		_, err = formats.ParseIgnoredElements(s.IgnoreElements, nil)
		p = append(p, err)
	}
	p.addIf(len(s.Schemas) > 0 && !s.toJSONDocument(), "schemas", "applies only from XML to JSON")
	s.checkEDI(&p)
	if s.standard() != nil {
		return errors.Join(p...)
	}
	s.checkApplicable(&p)
	s.checkFields(&p)
	s.checkFlat(&p)
	s.checkSources(&p)
	s.checkDocument(&p)
	return errors.Join(p...)
}

// checkApplicable refuses settings that would be ignored.
func (s settings) checkApplicable(p *problems) {
	for _, c := range []struct {
		property     string
		set, applies bool
		scope        string
	}{
		{"delimiter", s.Delimiter != "", s.uses("csv"), "CSV"},
		{"thousands_separator", s.ThousandsSeparator != "", s.From == "csv" || s.From == "fixed", "CSV and fixed-width input"},
		{"loose_quotes", s.LooseQuotes, s.From == "csv", "CSV input"},
		{"literal_quotes", s.LiteralQuotes, s.From == "csv", "CSV input"},
		{"ignore_elements", len(s.IgnoreElements) > 0, s.From == "xml" && s.Record != "" || s.From == "json" && s.Path != "", "XML input with record, or JSON input with path"},
		{"skip_lines", s.SkipLines > 0, s.From == "csv" || s.From == "fixed" && !s.Unterminated, "CSV and fixed-width input with lines"},
		{"output_delimiter", s.OutputDelimiter != "", s.To == "csv", "CSV output"},
		{"spreadsheet_safe", s.SpreadsheetSafe != nil && *s.SpreadsheetSafe, s.To == "csv", "CSV output"},
		{"width_unit", s.WidthUnit != "", s.uses("fixed"), "fixed-width files; a layout has its own"},
		{"unterminated", s.Unterminated, s.uses("fixed"), "fixed-width files"},
		{"pad_short_lines", s.PadShortLines, s.From == "fixed" && !s.Unterminated, "fixed-width input with lines"},
		{"path", s.Path != "", s.From == "json", "JSON input"},
		{"json_style", s.JSONStyle != "", s.To == "json", "JSON output; the style of the input is detected"},
		{"root", s.Root != "", s.uses("xml"), "XML"},
		{"record", s.Record != "", s.uses("xml") || s.uses("flat"), "XML and flat files"},
		{"namespace", s.Namespace != "", s.uses("xml"), "XML"},
		{"unqualified", s.Unqualified, s.To == "xml" && s.Namespace != "", "XML output with a namespace"},
		{"output_encoding", s.OutputEncoding != "", s.To != "json", "CSV, fixed-width and XML output; JSON is always UTF-8"},
		{"bom", s.BOM, s.To != "json", "CSV, fixed-width and XML output"},
	} {
		p.addIf(c.set && !c.applies, c.property, "applies only to "+c.scope)
	}
}

func (s settings) checkFields(p *problems) {
	named := slices.ContainsFunc(s.Fields, func(f field) bool { return f.Name != "" })
	p.addIf(!named && (s.uses("fixed") || s.otherFields() != "keep" || len(s.Fields) > 0), "fields", "must list at least one field with a name")
	p.addIf(len(s.Fields) == 0 && s.needsColumnOrder(), "fields", "is required for CSV output without a header, or the columns could differ between messages; list every column in order")
	p.addIf(len(s.Fields) > maxColumns, "fields", fmt.Sprintf("has more than %d entries", maxColumns))
	p.addIf(s.recordLength() > fixedfile.MaxLength, "fields", fmt.Sprintf("the widths total more than %d characters", fixedfile.MaxLength))
	p.addIf(s.To == "fixed" && s.OtherFields == "keep", "other_fields", "cannot be keep, because fixed-width output needs a width for every field")
	names := map[string]bool{}
	for i, f := range s.Fields {
		at := fmt.Sprintf("fields[%d].", i)
		p.addIf(names[f.Name], at+"name", fmt.Sprintf("%q is listed twice", f.Name))
		names[f.Name] = f.Name != ""
		p.addIf(f.Name == "" && (f.Source != "" || f.Type != "" || !s.positional() && s.To != "fixed"), at+"name", "is required")
		p.addIf(f.Source != "" && s.positional(), at+"source", "does not apply, because the input has no field names")
		p.addIf(f.Type != "" && !isScalarType(f.Type) && !f.cell().IsTime(), at+"type", "must be string, number, integer, boolean, date, time or datetime")
		p.addIf(f.Format != "" && !f.cell().IsTime(), at+"format", "requires type date, time or datetime")
		_, err := f.cell().TimeFormat(f.Format)
		p.add(at+"format", err)
		if !s.uses("fixed") {
			p.addIf(f.Width != 0 || f.Align != "" || f.Pad != "" || f.Decimals != 0, at+"width", "width, align, pad and decimals apply only to fixed-width files")
			continue
		}
		p.addIf(f.Width < 1, at+"width", "is required for fixed-width files")
		f.cell().Check(func(broken bool, key, problem string) { p.addIf(broken, at+key, problem) })
	}
}
