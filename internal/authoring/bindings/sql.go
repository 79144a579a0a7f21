package bindings

import (
	"regexp"
	"slices"
	"strings"
	"time"
)

// unfinishedSQL stands in for a statement that the user must write.
const unfinishedSQL = "THROW 50000, 'This statement is not finished', 1"

// converterName returns the key of an endpoint in receivers and senders.
func (e *endpoint) converterName() string {
	name := strings.ToUpper(e.adapter)
	scheme, _, _ := strings.Cut(strings.ToLower(e.address), ":")
	switch {
	case e.as2:
		return as2Adapter
	case name != customWCF:
	case scheme == "mssql":
		return "WCF-SQL"
	case scheme == "http", scheme == "https":
		return basicHTTP // readCustomBinding reports other bindings
	}
	return name
}

func (e *endpoint) usesSQL() bool {
	return e.converterName() == "WCF-SQL" || e.converterName() == "SQL"
}

var pollingIsolation = regexp.MustCompile(`(?i)transactionIsolationLevel\s*=\s*["'](\w+)|$`)

func receiveWCFSQL(e *entry, _ *section) (string, time.Duration) {
	binding := e.wcfSQLConnection()
	statement := binding.attribute("pollingStatement")
	if strings.EqualFold(binding.attribute("inboundOperationType"), "Notification") {
		statement = ""
	}
	check := ""
	if usesAmbientTransaction(binding) { // otherwise BizTalk skips the check
		check = strings.TrimSpace(binding.attribute("polledDataAvailableStatement"))
	}
	level := pollingIsolation.FindStringSubmatch(e.props.text("ServiceBehaviorConfiguration"))[1]
	batch := pollingBatch(check, e.isolation(usesAmbientTransaction(binding), level), statement)
	e.pollingStatement(statement, batch, isTrue(binding.attribute("pollWhileDataFound")))
	e.ordered = e.props.flag("OrderedProcessing")
	return "sql", time.Duration(min(wholeNumber(binding.attribute("pollingIntervalInSeconds"), 30), 1<<28)) * time.Second
}

func receiveSQL(e *entry, _ *section) (string, time.Duration) {
	e.oleDBConnection()
	statement := e.props.text("sqlCommand")
	e.pollingStatement(statement, statement, e.props.flag("pollWhileDataFound"))
	e.lacks("the result is <rows><row>...</row></rows> instead of BizTalk's XML; adapt the maps and filters, or set column to deliver the result of FOR XML unchanged")
	e.props.ignore("documentRootElementName", "documentTargetNamespace")
	return "sql", e.props.interval("pollingInterval", "pollingUnitOfMeasure")
}

// pollingStatement always writes a procedure, never a query: only a procedure's transaction stays
// open until its rows are safe, as BizTalk's did. batch is the SQL that runs the statement.
func (e *entry) pollingStatement(statement, batch string, repeat bool) {
	words, plain := sqlWords(statement)
	has := func(wanted ...string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return slices.Contains(wanted, word) })
	}
	switch {
	case len(words) == 0:
		e.lacks("has no polling statement; set procedure, or query, key and after")
		batch = unfinishedSQL
	case !plain || has("COMMIT"):
		e.lacks("the polling statement commits or cannot be parsed, so it was left out; set procedure to a corrected version of: %s", shortened(statement))
		batch = unfinishedSQL
	case has("UPDATE", "DELETE", "INSERT", "MERGE", "TRUNCATE", "INTO", "EXEC", "EXECUTE"), words[0] != "SELECT" && words[0] != "WITH":
		e.warn("the polling statement may modify rows, and no longer shares a transaction with the MessageBox; after a crash, rows that return changed or in one FOR XML document can be delivered again, with an alert")
	default:
		e.warn("the polling statement only reads, so each poll delivers the rows again until something changes them, as in BizTalk")
	}
	e.set("procedure", batch)
	e.set("message", "result")
	if repeat {
		e.set("repeat", true)
	}
	if e.sql == nil {
		e.set("format", "xml")
		return
	}
	e.set("format", "sets")
	e.warn("a poll without rows produces no message, where BizTalk could publish an empty one")
	// A port that updates the polled rows would otherwise wait for the poll's locks forever.
	e.section.add("keep", "cluster", "commits each poll once its result is stored")
	e.warn("its results are stored on the queue servers; set queue_server.enabled in the node files")
}

var (
	// sqlQuoted matches T-SQL strings, quoted names and comments.
	sqlQuoted = regexp.MustCompile(`(?s)'[^']*'|"[^"]*"|\[(?:[^\]]|\]\])*\]|--[^\n]*|/\*.*?\*/`)
	sqlWord   = regexp.MustCompile(`[\pL_@#][\pL\d_@#$]*`)
	// sqlUnusual matches an unclosed quote or comment, and anything like a :parameter.
	sqlUnusual = regexp.MustCompile(`['"\[]|/\*|(?:^|[^:])(?:::)*:[\pL_]`)
)

// sqlWords returns the unquoted words of a statement in upper case. plain means that the sql
// adapter will accept its syntax.
func sqlWords(statement string) (words []string, plain bool) {
	const maxStatement = 64 << 10
	nested := false
	code := sqlQuoted.ReplaceAllStringFunc(statement, func(quoted string) string {
		nested = nested || strings.HasPrefix(quoted, "/*") && strings.Contains(quoted[2:], "/*")
		return " "
	})
	return sqlWord.FindAllString(strings.ToUpper(code), -1), !nested && len(statement) <= maxStatement && !sqlUnusual.MatchString(code)
}

func sendWCFSQL(e *entry) string {
	binding := e.wcfSQLConnection()
	if e.sql == nil {
		return e.sqlStatement(unfinishedSQL)
	}
	transactional := usesAmbientTransaction(binding) && !e.props.off("EnableTransaction")
	adapter := e.sqlStatement(e.isolation(transactional, e.props.text("IsolationLevel")) + e.sql.statement())
	e.set("rows", "$")
	if e.twoWay {
		e.set("format", "sets")
		e.set("if_no_rows", "ignore")
	}
	if names := e.sql.textOutputs(); len(names) > 0 {
		e.note("the schema does not distinguish xml from text; if an output parameter (%s) has the type xml, declare its variable as xml in the statement", shortened(strings.Join(names, ", ")))
	}
	return adapter
}

func sendSQL(e *entry) string {
	e.oleDBConnection()
	e.props.ignore("documentTargetNamespace", "outputRootElementName", "responseDocumentRootElementName")
	e.lacks("BizTalk took an updategram or procedure call from the XML message; write statement and its parameters")
	return e.sqlStatement(unfinishedSQL)
}

func (e *entry) sqlStatement(statement string) (adapter string) {
	e.set("statement", statement)
	e.warn("needs the table fairlead_sent, which replaces the distributed transaction; the sql adapter's README has its definition")
	return "sql"
}
