package bindings

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// callStatement runs one row of sql_request.jq. T-SQL cannot choose between a value and DEFAULT, so
// it builds the call from constant text; values reach it only through @arguments.
//
// The sql adapter takes error 201, a missing parameter, for a wrong statement, and would stop the port.
const callStatement = `DECLARE @request nvarchar(max) = :request, @operation nvarchar(max) = :operation, @arguments xml = :arguments;
DECLARE @call nvarchar(max), @ignored int;
%sIF @call IS NULL THROW 50000, 'The statement does not have this operation', 1;
BEGIN TRY
  EXEC @ignored = sp_executesql @call, N'@request nvarchar(max), @operation nvarchar(max), @arguments xml', @request, @operation, @arguments;
END TRY
BEGIN CATCH
  DECLARE @error nvarchar(2048) = ERROR_MESSAGE();
  IF ERROR_NUMBER() = 201 THROW 50201, @error, 1;
  THROW;
END CATCH`

func (o *sqlOperations) statement() string {
	var branches strings.Builder
	for _, key := range slices.Sorted(maps.Keys(o.byKey)) {
		if op := o.byKey[key]; !op.Composite {
			fmt.Fprintf(&branches, "IF @operation = %s BEGIN\n  SET @call = %s;\nEND;\n", sqlString(key), strings.Join(op.callParts(), ";\n  SET @call += "))
		}
	}
	return fmt.Sprintf(callStatement, &branches)
}

// textOutputs returns the output parameters that get a text variable. SQL Server does not convert
// xml to text implicitly.
func (o *sqlOperations) textOutputs() (names []string) {
	for _, op := range o.byKey {
		if op.Composite {
			continue
		}
		for _, f := range op.Request.Fields {
			if f.Type == "string" && op.Response.field(f.Name) != nil {
				names = append(names, f.Name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// callParts returns the T-SQL expressions whose values together are the batch for one call.
func (op *sqlOperation) callParts() []string {
	declarations := []string{"DECLARE @status int;"}
	outputs := "; SELECT @operation AS fairlead_operation, @request AS fairlead_request, @status AS ReturnValue"
	var arguments []string
	for i, f := range op.Request.Fields {
		n := i + 1
		variable := fmt.Sprintf("@v%d", n)
		declarations = append(declarations, f.declaration(n))
		parameter := " @" + sqlName(f.Name) + " = "
		if i > 0 {
			parameter = "," + parameter
		}
		switch {
		case op.Response.field(f.Name) != nil:
			arguments = append(arguments, sqlString(parameter+variable+" OUTPUT"))
			outputs += ", " + variable + " AS " + sqlQuote(f.Name)
		case f.Row != nil, op.declared.field(f.Name) != nil:
			arguments = append(arguments, sqlString(parameter+variable))
		default:
			arguments = append(arguments, fmt.Sprintf("%s + IIF(@arguments.exist('/call/@absent%d') = 1, N'DEFAULT', N'%s')", sqlString(parameter), n, variable))
		}
	}
	head := strings.Join(append(declarations, "EXEC @status = "+op.Request.objectName()), "\n    ")
	parts := append([]string{sqlString(head)}, arguments...)
	if op.Response != nil {
		parts = append(parts, sqlString(outputs))
	}
	return parts
}

// declaration declares and fills the variable for parameter n.
func (f *sqlField) declaration(n int) string {
	if f.Row == nil {
		return fmt.Sprintf("DECLARE @v%d %s = %s;", n, f.variable, f.read("@arguments", fmt.Sprintf("(/call/@v%d)[1]", n)))
	}
	var columns, values []string
	for i, column := range f.Row.Fields {
		columns = append(columns, sqlQuote(sqlName(column.Name)))
		values = append(values, column.read("t.r", fmt.Sprintf("@v%d", i+1)))
	}
	return fmt.Sprintf("DECLARE @v%[1]d %[2]s;\n    INSERT INTO @v%[1]d (%[3]s) SELECT\n      %[4]s\n    FROM @arguments.nodes('/call/v%[1]d') AS t(r);",
		n, f.Row.objectName(), strings.Join(columns, ", "), strings.Join(values, ",\n      "))
}

// read returns the expression for a value in XML. Like BizTalk, it converts times to UTC, and
// assumes UTC if there is no offset.
func (f *sqlField) read(node, xpath string) string {
	if f.Type == "dateTime" {
		return fmt.Sprintf("CAST(SWITCHOFFSET(CAST(%s.value('%s', 'nvarchar(40)') AS datetimeoffset), 0) AS datetime2)", node, xpath)
	}
	return fmt.Sprintf("%s.value('%s', '%s')", node, xpath, f.variable)
}

// objectName returns the name of a procedure or table type. Its namespace ends with the schema.
func (f *sqlField) objectName() string {
	return sqlQuote(unescaped(path.Base(f.Namespace))) + "." + sqlQuote(sqlName(f.Name))
}

func sqlQuote(name string) string  { return "[" + strings.ReplaceAll(name, "]", "]]") + "]" }
func sqlString(text string) string { return "N'" + strings.ReplaceAll(text, "'", "''") + "'" }

// pollingBatch runs statement if check is empty or returns a positive number first. As batches of
// their own, both can start with a procedure's name, and their return values are ignored.
func pollingBatch(check, isolation, statement string) string {
	poll := "EXEC (" + sqlString(statement) + ")"
	if check == "" {
		return isolation + poll
	}
	// The check must keep no locks, even on a connection that has the level of the previous poll.
	return `SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
DECLARE @available TABLE (position int IDENTITY, amount bigint);
INSERT INTO @available (amount) EXEC (` + sqlString(check) + `);
` + isolation + `IF (SELECT amount FROM @available WHERE position = 1) > 0 ` + poll
}

var isolationLevels = map[string]string{
	"": "SERIALIZABLE", "unspecified": "SERIALIZABLE", "serializable": "SERIALIZABLE",
	"repeatableread": "REPEATABLE READ", "readcommitted": "READ COMMITTED", "readuncommitted": "READ UNCOMMITTED",
}

// isolation returns the statement that sets BizTalk's isolation level. At a lower one, an UPDATE
// after a SELECT could mark rows that were never read.
func (e *entry) isolation(transactional bool, level string) string {
	if !transactional {
		e.warn("BizTalk ran its SQL without a transaction, but Fairlead uses one; check for procedures that roll back or use linked servers")
		return ""
	}
	name, ok := isolationLevels[strings.ToLower(level)]
	if !ok {
		e.lacks("isolation level %s cannot be set inside a transaction; check that the database's default is enough", shortened(level))
		return ""
	}
	return "SET TRANSACTION ISOLATION LEVEL " + name + ";\n"
}
