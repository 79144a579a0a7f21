package bindings

import (
	_ "embed" // for the jq programs
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// The steps of a WCF-SQL endpoint run one of these programs, with the endpoint's sqlOperations as a table.
var (
	//go:embed sql_request.jq
	sqlRequestProgram []byte
	//go:embed sql_response.jq
	sqlResponseProgram []byte
)

// sqlOperation is a procedure, a composite of procedures, or a polling statement.
type sqlOperation struct {
	Request   *sqlField `json:"request,omitempty"`
	Response  *sqlField `json:"response,omitempty"` // nil on a one-way port
	Composite bool      `json:"composite,omitempty"`
	// declared is the response in the schema, which shows the output parameters. It may be nil.
	declared *sqlField
}

// sqlOperations describes the XML of a WCF-SQL endpoint.
type sqlOperations struct {
	// byKey holds the operations by the Key of their requests. BizTalk chose one by its action, and
	// then required the matching root element, so the root is enough.
	byKey    map[string]*sqlOperation
	prefixes map[string]string // by namespace
	taken    names
	// forXML is the root around the result of FOR XML, or nil for typed results.
	forXML *sqlField
}

var procedureAction = regexp.MustCompile(`^(Typed|Xml|)Procedure/([\pL\d_ .$#-]+)/([\pL\d_ .$#-]+)$`)

// sqlActions returns the distinct actions of a WCF-SQL port.
func (e *endpoint) sqlActions() []string {
	actions := []string{e.props.text("StaticAction")}
	if mapping, err := e.x.reader.parse([]byte(actions[0]), e.at.line); err == nil {
		actions = nil
		for _, operation := range mapping.all("Operation") {
			actions = append(actions, operation.attribute("Action"))
		}
	}
	slices.Sort(actions)
	return slices.Compact(actions)
}

// portOperations returns an error unless every operation of the port can keep its XML.
func (s *schemaSet) portOperations(e *endpoint) (*sqlOperations, error) {
	o := &sqlOperations{byKey: map[string]*sqlOperation{}, prefixes: map[string]string{}, taken: names{}}
	actions := e.sqlActions()
	isTyped := func(action string) bool { return !strings.HasPrefix(action, "XmlProcedure/") }
	if len(actions) == 0 || actions[0] == "" {
		return nil, errors.New("its action was set for each message; list the actions in the bindings, or write statement and its parameters")
	}
	var err error
	if e.twoWay && !slices.ContainsFunc(actions, isTyped) {
		if o.forXML, err = forXMLRoot(e.wcfBinding()); err != nil {
			return nil, err
		}
	}
	typedResponses := e.twoWay && o.forXML == nil
	for _, action := range actions {
		switch call := procedureAction.FindStringSubmatch(action); {
		case action == "CompositeOperation":
			err = o.addComposites(s, typedResponses)
		case call != nil:
			space := sqlNamespace + strings.TrimPrefix(call[1], "Xml") + "Procedures/" + e.namespaceDatabase() + call[2]
			name := strings.NewReplacer(" ", "_x0020_", "$", "_x0024_", "#", "_x0023_").Replace(call[3])
			err = o.addProcedure(s, space, name, typedResponses)
		default:
			err = fmt.Errorf("only procedures are converted, but its action is %s; write statement and its parameters", shortened(action))
		}
		if err != nil {
			return nil, err
		}
	}
	return o, nil
}

var sqlIdentifier = regexp.MustCompile(`^[\pL\d_@#$]+$`)

func (o *sqlOperations) addProcedure(s *schemaSet, space, name string, responds bool) error {
	typed := strings.HasPrefix(space, sqlNamespace+"TypedProcedures/")
	if !typed && !strings.HasPrefix(space, sqlNamespace+"Procedures/") {
		return fmt.Errorf("only procedures are converted, but a composite schema has operation %s; write statement and its parameters", shortened(name))
	}
	if responds && !typed {
		return fmt.Errorf("untyped procedures return .NET DataSets, which are not converted; generate a typed schema for %s, or make the port one-way", shortened(name))
	}
	request, err := s.sqlMessage(space + "#" + name)
	if err != nil {
		return err
	}
	op := &sqlOperation{Request: request}
	op.declared, err = s.sqlMessage(space + "#" + name + "Response")
	if responds {
		if err != nil {
			return err
		}
		op.Response = op.declared
	}
	if err := op.checkParameters(); err != nil {
		return err
	}
	o.setKeys(request, space)
	o.byKey[request.Key] = op
	return nil
}

func (op *sqlOperation) checkParameters() error {
	for _, f := range op.Request.Fields {
		inexact := f.Type == "decimal" || f.Type == "dateTime"
		switch {
		case !sqlIdentifier.MatchString(sqlName(f.Name)):
			return fmt.Errorf("%s is not a parameter name; generate the schema again", shortened(f.Name))
		case inexact && op.Response.field(f.Name) != nil:
			return fmt.Errorf("the schema does not show the precision of output parameter %s; return it in a result set", shortened(f.Name))
		}
	}
	return nil
}

// addComposites adds each schema whose root contains only operations. The bindings do not name one.
func (o *sqlOperations) addComposites(s *schemaSet, responds bool) error {
	isOther := func(child occurrence) bool { return !strings.HasPrefix(child.space, sqlNamespace) }
	found := false
	for _, root := range s.deployed {
		space := root.Schema.TargetNamespace
		if strings.HasPrefix(space, sqlNamespace) || len(s.deployed.named(root.MessageType()+"Response")) == 0 {
			continue
		}
		shapes, err := s.shapesOf(root)
		if err != nil || len(shapes[0].children) == 0 || slices.ContainsFunc(shapes[0].children, isOther) {
			continue
		}
		for _, child := range shapes[0].children {
			if err := o.addProcedure(s, child.space, child.name, responds); err != nil {
				return err
			}
		}
		o.byKey[o.key(space, root.Name)] = &sqlOperation{Composite: true, Response: &sqlField{Name: root.Name + "Response", Namespace: space}}
		found = true
	}
	if !found {
		return errors.New("the schema of its composite operation is missing; " + importSchemas)
	}
	return nil
}

func (o *sqlOperations) key(space, name string) string {
	if space == "" {
		return name
	}
	if o.prefixes[space] == "" {
		o.prefixes[space] = o.taken.of("ns-"+strings.TrimPrefix(space, sqlNamespace), "ns")
	}
	return o.prefixes[space] + ":" + name
}

func (o *sqlOperations) setKeys(f *sqlField, space string) {
	f.Key = o.key(space, f.Name)
	for _, child := range f.Fields {
		o.setKeys(child, space)
	}
	if f.Row != nil {
		o.setKeys(f.Row, f.Row.Namespace)
	}
}

var inboundID = regexp.MustCompile(`(?i)[?&]InboundId=([^&]*)`)

// pollingOperations returns an error unless the location can keep its XML.
func (s *schemaSet) pollingOperations(e *endpoint) (*sqlOperations, error) {
	binding := e.wcfBinding()
	switch strings.ToLower(binding.attribute("inboundOperationType")) {
	case "xmlpolling":
		root, err := forXMLRoot(binding)
		return &sqlOperations{forXML: root}, err
	case "typedpolling":
		space := sqlNamespace + "TypedPolling/"
		if found := inboundID.FindStringSubmatch(e.address); found != nil {
			space += unescaped(found[1])
		}
		result, err := s.sqlMessage(space + "#TypedPolling")
		return &sqlOperations{byKey: map[string]*sqlOperation{"polling": {Response: result}}}, err
	case "notification":
		return nil, errors.New("query notifications are not supported; poll the table with query, key and after instead")
	}
	return nil, errors.New("untyped polling returns .NET DataSets, which are not converted; change it to TypedPolling, and generate its schema")
}

var plainXMLName = regexp.MustCompile(`^[\pL_][\pL\d_.-]*$`)

func forXMLRoot(binding *element) (*sqlField, error) {
	root := &sqlField{Name: binding.attribute("xmlStoredProcedureRootNodeName"), Namespace: binding.attribute("xmlStoredProcedureRootNodeNamespace")}
	if !plainXMLName.MatchString(root.Name) {
		return nil, errors.New("it has no root element for FOR XML; set xmlStoredProcedureRootNodeName in the bindings")
	}
	return root, nil
}

// resultTypes returns the types of the results and of the documents in them, or nil if that is unknown.
func (s *schemaSet) resultTypes(o *sqlOperations) (all roots) {
	if o.forXML != nil {
		return s.deployed.named(o.forXML.messageType()).where(isDocument)
	}
	for _, key := range slices.Sorted(maps.Keys(o.byKey)) {
		result := o.byKey[key].Response
		types := s.deployed.named(result.messageType())
		all = all.with(types...)
		for _, f := range result.Fields {
			if f.Row != nil && slices.ContainsFunc(types, isEnvelope) {
				all = all.with(s.deployed.named(f.Row.messageType())...)
			}
		}
	}
	return all
}

// sqlRequestSteps adds the steps that turn a request into the rows for the port's statement.
func (b *stepBuilder) sqlRequestSteps(o *sqlOperations) {
	namespaces, types := &section{}, &section{}
	for _, space := range slices.Sorted(maps.Keys(o.prefixes)) {
		namespaces.add(o.prefixes[space], verbatim(space), "")
	}
	for _, key := range slices.Sorted(maps.Keys(o.byKey)) {
		if o.byKey[key].Composite {
			types.add(key, "sequence", "")
		}
	}
	b.add(step("convert", mapping("from", "xml", "to", "json", "other_repeats", "array", "namespaces", namespaces, "types", types)))
	b.sqlProgram("request", sqlRequestProgram, o)
}

// sqlResultSteps adds the steps that turn result sets into BizTalk's XML.
func (b *stepBuilder) sqlResultSteps(o *sqlOperations) {
	if o.forXML == nil {
		b.sqlProgram("response", sqlResponseProgram, o)
		b.add(step("convert", mapping("from", "json", "to", "xml")))
		return
	}
	// The root has a prefix, because the elements in it do not inherit its namespace.
	tag, declaration := o.forXML.Name, ""
	if space := o.forXML.Namespace; space != "" {
		tag = "ns0:" + tag
		declaration = ` xmlns:ns0="` + html.EscapeString(oneLine(space)) + `"`
	}
	const program = `if length > 1 or any(.columns | length > 1) then error("the result is not from one FOR XML query") end | %q + ([.[].rows[][0]] | join("")) + %q`
	b.add(step("transform", mapping("input", "document", "output", "text", "program", verbatim(fmt.Sprintf(program, "<"+tag+declaration+">", "</"+tag+">")))))
	b.add(step("validate", mapping("format", "xml")))
}

func (b *stepBuilder) sqlProgram(name string, program []byte, o *sqlOperations) {
	table, encodeErr := json.MarshalIndent(o.byKey, "", " ")
	tablePath, tableErr := b.c.generated.add("sql", b.name, ".json", table)
	programPath, programErr := b.c.generated.add("sql", name, ".jq", program)
	if err := errors.Join(encodeErr, tableErr, programErr); err != nil {
		b.unfinished(b.at, "its SQL operations cannot be written: %v", err)
		return
	}
	b.add(step("transform", mapping("input", "document", "program_file", programPath, "tables", mapping("operations", tablePath)), programPath, tablePath))
}
