package send

import (
	"errors"
	"maps"
	"regexp"
	"slices"

	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

// noIDTable is the value of id_table that turns deduplication off.
const noIDTable = "none"

// Properties are the properties of a send port.
type Properties struct {
	database.Connection

	Statement  string            `json:"statement" destination:"true" jsonschema:"required,minLength=1" jsonschema_description:"Statement or procedure call to run for each message or row, with parameters written as :name."`
	Parameters map[string]Source `json:"parameters,omitempty" jsonschema_description:"Source of each parameter: body, a JSON path such as $.payment.amount, text with properties such as {{custom.order}}, or a constant such as {value: EUR}. A parameter that is not listed takes the JSON field of the same name."`
	Types      map[string]string `json:"types,omitempty" jsonschema_description:"Type of each parameter that needs a conversion, or whose type the server cannot deduce: binary (the raw body, or base64 from elsewhere), instant (RFC 3339 with a zone), integer, decimal, boolean, json, xml or text."`
	Optional   []string          `json:"optional,omitempty" jsonschema_description:"Parameters that are NULL if their field or property is missing. If any other is missing, the message is suspended."`
	Rows       string            `json:"rows,omitempty" jsonschema_description:"JSON path of an array, such as $ or $.lines. The statement runs once for each element, all in one transaction, and the parameters' paths start at the element."`
	MaxRowSize int64             `json:"max_row_size" jsonschema:"minimum=1024,maximum=1073741824,default=16777216" jsonschema_description:"Maximum size in bytes of one element of rows, or of a body that parameters use."`
	IfNoRows   string            `json:"if_no_rows,omitempty" jsonschema:"enum=ignore,enum=fail" jsonschema_description:"What to do if the statement matches no row: ignore (the message counts as delivered) or fail (the whole message is rolled back and suspended). Default: fail for an UPDATE or a plain INSERT ... SELECT with parameters and for an empty lookup, otherwise ignore."`

	ShareTransactions bool `json:"share_transactions,omitempty" jsonschema_description:"Write concurrent messages in one transaction, which is much faster. Only for PostgreSQL and SQLite. If it fails, each is written in its own. Triggers, now() and locks then cover the whole group."`

	IDTable string          `json:"id_table" jsonschema:"minLength=1,default=fairlead_sent" jsonschema_description:"Table that records message IDs, so that each message is written exactly once. It may include a schema. With none, a message in doubt can be written twice."`
	Format  database.Format `json:"format" jsonschema:"enum=json,enum=xml,enum=csv,enum=sets,default=json" jsonschema_description:"Format of the statement's result when it is used as a response."`
}

// Validate implements [sdk.Properties].
func (p Properties) Validate() error {
	if errs := p.Problems(); len(errs) > 0 {
		return errors.Join(errs...)
	}
	_, err := p.compile()
	return err
}

// plan is the parsed form of the properties that turn a message into statements.
type plan struct {
	statement  *database.Statement
	parameters map[string]parameter
	// rows is the path of the array, or nil if the message is one row.
	rows       jsonscan.Path
	maxRowSize int64
	// readsBody and fields say what the parameters need.
	readsBody bool
	fields    []jsonscan.Path
	ifNoRows  string
	// needsRows means that the statement must match a row. returning means that the statement returns the rows it matches.
	needsRows, returning bool
}

// tableName excludes the characters that would need escaping in a catalog lookup.
var tableName = regexp.MustCompile(`^[\pL_][\pL\d_$]*(\.[\pL_][\pL\d_$]*)?$`)

func (p Properties) compile() (*plan, error) {
	statement, err := database.Parse(p.Driver, p.Statement)
	if err == nil {
		err = checkStatement(p.Driver, statement)
	}
	if err != nil {
		return nil, sdk.PropertyErrorf("statement", "%v", err)
	}
	c := &plan{statement: statement, parameters: map[string]parameter{}, maxRowSize: p.MaxRowSize}
	errs := p.unusedNames(statement.Names)
	words := outerWords(statement)
	c.ifNoRows = p.IfNoRows
	c.returning = slices.Contains(words, "RETURNING") || isQuery(words)
	isBatch := p.Driver == database.SQLServer && looksLikeBatch(words)
	c.needsRows = p.IfNoRows == "fail" || p.IfNoRows == "" && !isBatch && (onlyUpdates(statement) || insertsFromMatch(statement))
	if c.needsRows && (isBatch || !countable(words) && !isQuery(words)) {
		errs = append(errs, sdk.PropertyErrorf("if_no_rows", "requires a single SELECT, INSERT, UPDATE, DELETE or MERGE; make a procedure raise an error instead"))
	}
	if p.Rows != "" {
		if c.rows, err = parsePath(p.Rows); err != nil {
			errs = append(errs, sdk.PropertyErrorf("rows", "%v", err))
		}
	}
	declared := map[string]database.Kind{}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(statement.Names))) {
		param, err := p.parameter(name)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		declared[name] = param.kind
		if param.path != nil {
			param.field, c.fields = len(c.fields), append(c.fields, param.path)
		}
		c.parameters[name] = param
		c.readsBody = c.readsBody || param.body
	}
	statement.Declare(declared)
	if c.readsBody && p.Rows != "" {
		errs = append(errs, sdk.PropertyErrorf("parameters", "cannot use body together with rows; use $ for the whole element"))
	}
	if !tableName.MatchString(p.IDTable) {
		errs = append(errs, sdk.PropertyErrorf("id_table", "is not a table name; use NAME or SCHEMA.NAME, without quotes"))
	}
	switch {
	case !p.ShareTransactions:
	case p.IDTable == noIDTable:
		errs = append(errs, sdk.PropertyErrorf("share_transactions", "needs the ID table, or an unconfirmed commit could repeat a whole group; remove id_table: none"))
	case p.Driver != database.Postgres && p.Driver != database.SQLite:
		errs = append(errs, sdk.PropertyErrorf("share_transactions", "is available only for PostgreSQL and SQLite; remove it"))
	case statement.Words[0] == "CALL":
		errs = append(errs, sdk.PropertyErrorf("share_transactions", "is not available for a procedure, whose temporary tables would mix the rows of a group; remove it"))
	}
	return c, errors.Join(errs...)
}

// mayEndTransaction reports whether the statement could commit on its own. PostgreSQL prevents that.
func mayEndTransaction(d database.Driver, s *database.Statement) bool {
	return d == database.SQLServer || d == database.MySQL && s.Words[0] == "CALL"
}

// unusedNames reports settings for parameters that the statement does not have.
func (p Properties) unusedNames(used []string) (errs []error) {
	check := func(property string, names []string) {
		for _, name := range names {
			if !slices.Contains(used, name) {
				errs = append(errs, sdk.PropertyErrorf(property, "lists %s, but the statement has no parameter :%[1]s", name))
			}
		}
	}
	check("parameters", slices.Sorted(maps.Keys(p.Parameters)))
	check("types", slices.Sorted(maps.Keys(p.Types)))
	check("optional", p.Optional)
	return errs
}

var (
	transactionWords = []string{"BEGIN", "START", "COMMIT", "END", "ROLLBACK", "ABORT", "PREPARE", "XA"}
	// MySQL commits implicitly before most other statements, such as TRUNCATE.
	mySQLWords  = []string{"INSERT", "REPLACE", "UPDATE", "DELETE", "SELECT", "WITH", "CALL", "DO", "("}
	placeholder = regexp.MustCompile(`\{\{\s*(filename|now:|[a-z][a-z0-9-]*\.[A-Za-z])[^{}]*\}\}`)
)

// checkStatement rejects statements that would not run inside the port's transaction.
func checkStatement(d database.Driver, s *database.Statement) error {
	const ownTransaction = "must not begin or end a transaction, because the port runs it in one"
	switch {
	case placeholder.MatchString(s.Source):
		return errors.New("contains a {{property}}, but values are never pasted into SQL; write :name, and set its source under parameters")
	case len(s.Words) == 0:
		return errors.New("is not an SQL statement")
	case d == database.SQLServer: // it accepts a batch, in which BEGIN also opens a block
		if slices.Contains(s.Words, "COMMIT") || slices.Contains(s.Words, "ROLLBACK") {
			return errors.New(ownTransaction)
		}
	case slices.Contains(transactionWords, s.Words[0]):
		return errors.New(ownTransaction)
	case slices.Contains(s.Words, ";"):
		return errors.New("contains several statements; move them into a procedure or trigger")
	case d == database.MySQL && !slices.Contains(mySQLWords, s.Words[0]):
		return errors.New("could commit implicitly; use INSERT, REPLACE, UPDATE, DELETE, SELECT or CALL")
	}
	return nil
}
