package bindings

import (
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// sqlNamespace starts the namespaces of the schemas that the WCF-SQL adapter generates.
const sqlNamespace = "http://schemas.microsoft.com/Sql/2008/05/"

// sqlField is an element of a WCF-SQL message, in the form that the generated jq programs read.
type sqlField struct {
	Name      string `json:"name"`
	Namespace string `json:"namespace,omitempty"`
	// Key is the name that the convert step gives an element of a request.
	Key string `json:"key,omitempty"`
	// Type is set for a value, Row for a table, and Fields for a row or a whole message.
	Type   string      `json:"type,omitempty"`
	Row    *sqlField   `json:"row,omitempty"`
	Fields []*sqlField `json:"fields,omitempty"`
	// Columns holds the names of a row's fields in the database.
	Columns []string `json:"columns,omitempty"`

	variable string // the T-SQL type that holds a value
}

// sqlTypes maps XSD types to their Type and variable. A decimal is passed as text, which the server
// converts to the parameter's precision.
var sqlTypes = map[string]sqlField{
	"string":       {Type: "string", variable: "nvarchar(max)"},
	"boolean":      {Type: "boolean", variable: "bit"},
	"unsignedByte": {Type: "integer", variable: "tinyint"},
	"byte":         {Type: "integer", variable: "smallint"},
	"short":        {Type: "integer", variable: "smallint"},
	"int":          {Type: "integer", variable: "int"},
	"long":         {Type: "integer", variable: "bigint"},
	"decimal":      {Type: "decimal", variable: "nvarchar(max)"},
	"float":        {Type: "float", variable: "real"},
	"double":       {Type: "float", variable: "float"},
	"dateTime":     {Type: "dateTime", variable: "datetime2"},
	"base64Binary": {Type: "binary", variable: "varbinary(max)"},
}

// sqlMessage reads the schema of a request, a response or a polling result.
func (s *schemaSet) sqlMessage(messageType string) (message *sqlField, _ error) {
	for _, root := range s.deployed.named(messageType) {
		shapes, err := s.shapesOf(root)
		if err != nil {
			return nil, fmt.Errorf("schema %s cannot be read: %w; import exactly one version of each schema that it refers to", shortened(root.TypeName), err)
		}
		read, err := sqlRecord(shapes[0], sqlValueOrTable)
		if err != nil {
			return nil, err
		}
		if message != nil && !reflect.DeepEqual(message, read) {
			return nil, fmt.Errorf("several schemas define %s differently; import only the current one", shortened(root.Name))
		}
		message = read
	}
	if message == nil {
		return nil, fmt.Errorf("the schema of %s is missing; %s", shortened(strings.TrimPrefix(messageType, sqlNamespace)), importSchemas)
	}
	return message, nil
}

func sqlRecord(s *shape, read func(*shape) (*sqlField, error)) (*sqlField, error) {
	record := &sqlField{Name: s.name, Namespace: s.space}
	for _, child := range s.children {
		if child.attribute || child.space != s.space {
			return nil, fmt.Errorf("field %s is not in the form that WCF-SQL generates; generate the schema again", shortened(child.name))
		}
		f, err := read(child.shape)
		if err != nil {
			return nil, err
		}
		record.Fields = append(record.Fields, f)
	}
	return record, nil
}

var unnamedColumn = regexp.MustCompile(`^UnNamedColumn\d+$`)

func sqlValueOrTable(s *shape) (*sqlField, error) {
	if len(s.children) != 1 {
		return sqlValue(s)
	}
	row, err := sqlRecord(s.children[0].shape, sqlValue)
	if err != nil {
		return nil, err
	}
	for _, f := range row.Fields {
		row.Columns = append(row.Columns, sqlName(unnamedColumn.ReplaceAllString(f.Name, "")))
	}
	return &sqlField{Name: s.name, Row: row}, nil
}

func sqlValue(s *shape) (*sqlField, error) {
	f, ok := sqlTypes[s.builtin]
	if !ok || len(s.children) > 0 {
		return nil, fmt.Errorf("field %s has the unsupported type %q; make it a string in the procedure and its schema", shortened(s.name), shortened(s.builtin))
	}
	if strings.Contains(s.name, "_F52E2B61-") {
		return nil, errors.New("a typed result has fragments of FOR XML or FOR JSON; select the document as a named column")
	}
	f.Name = s.name
	return &f, nil
}

// field returns the field of the given name, or nil. f may be nil.
func (f *sqlField) field(name string) *sqlField {
	if f == nil {
		return nil
	}
	if i := slices.IndexFunc(f.Fields, func(f *sqlField) bool { return f.Name == name }); i >= 0 {
		return f.Fields[i]
	}
	return nil
}

func (f *sqlField) messageType() string { return strings.TrimPrefix(f.Namespace+"#"+f.Name, "#") }

var encodedCharacter = regexp.MustCompile(`_x[0-9A-Fa-f]{4}_`)

// sqlName decodes an XML name: unit_x0020_price becomes "unit price".
func sqlName(name string) string {
	return encodedCharacter.ReplaceAllStringFunc(name, func(code string) string {
		r, _ := strconv.ParseUint(code[2:6], 16, 16) // the pattern allows only hex digits
		return string(rune(r))
	})
}
