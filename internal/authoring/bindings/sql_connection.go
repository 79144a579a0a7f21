package bindings

import (
	"cmp"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// sqlServer is the connection of a SQL endpoint.
type sqlServer struct {
	host, port, instance, database string
	user, partner                  string
	encrypted                      bool
}

// wcfBinding returns the element whose attributes are the settings of a WCF binding.
func (e *endpoint) wcfBinding() *element {
	binding, err := e.x.reader.parse([]byte(cmp.Or(e.props.text("BindingConfiguration"), "<binding/>")), e.at.line)
	if err != nil {
		e.lacks("its binding configuration is not valid XML; check the settings against BizTalk")
		return &element{}
	}
	return binding
}

func usesAmbientTransaction(binding *element) bool {
	return !strings.EqualFold(binding.attribute("useAmbientTransaction"), "false")
}

// wcfSQLConnection writes the connection for mssql://server:port/instance/database?options, and
// returns the binding.
func (e *entry) wcfSQLConnection() *element {
	binding := e.wcfBinding()
	parts, query := e.sqlAddress()
	s := sqlServer{user: e.props.text("UserName"), encrypted: isTrue(binding.attribute("encrypt"))}
	s.host, s.port, _ = strings.Cut(parts[0], ":")
	s.instance, s.database = unescaped(parts[1]), unescaped(strings.TrimSuffix(parts[2], "/"))
	for option := range strings.SplitSeq(query, "&") {
		if name, value, _ := strings.Cut(option, "="); strings.EqualFold(name, "FailoverPartner") {
			s.partner = unescaped(value)
		}
	}
	if application := e.props.text("AffiliateApplicationName"); application != "" {
		e.lacks("its login came from SSO affiliate application %s; set user and password", shortened(application))
	}
	e.writeSQLServer(s)
	if isTrue(binding.attribute("allowIdentityInsert")) {
		e.note("identity inserts were allowed; add SET IDENTITY_INSERT to the statement if it needs them")
	}
	if strings.EqualFold(binding.attribute("columnEncryptionSetting"), "Enabled") {
		e.lacks("it used Always Encrypted, which is not supported; check that it uses no encrypted column")
	}
	transaction := transactionTimeout.FindStringSubmatch(e.props.text("ServiceBehaviorConfiguration"))[1]
	e.set("timeout", duration(cmp.Or(max(timeSpan(transaction), timeSpan(binding.attribute("sendTimeout"))), time.Minute)))
	e.props.ignore("BindingType", "Password", "UseSSO", "CredentialType", "Identity", "IsolationLevel", "EnableTransaction",
		"InboundBodyLocation", "InboundBodyPathExpression", "InboundNodeEncoding", "OutboundBodyLocation", "OutboundXmlTemplate",
		"ServiceBehaviorConfiguration", "PropagateFaultMessage", "IncludeExceptionDetailInFaults",
		"DisableLocationOnFailure", "SuspendMessageOnFailure", "ProxyPassword")
	return binding
}

var transactionTimeout = regexp.MustCompile(`(?i)transactionTimeout\s*=\s*["']([\d.:]+)|$`)

// sqlAddress splits an address into its server, instance and database, and its options. url.Parse
// rejects the placeholders of deployment frameworks.
func (e *endpoint) sqlAddress() (parts []string, query string) {
	_, rest, _ := strings.Cut(e.address, "://")
	rest, query, _ = strings.Cut(rest[strings.LastIndex(rest, "@")+1:], "?")
	return append(strings.SplitN(rest, "/", 3), "", ""), query
}

// namespaceDatabase returns the element that the binding adds to the namespaces of its schemas, or "".
func (e *endpoint) namespaceDatabase() string {
	if !isTrue(e.wcfBinding().attribute("useDatabaseNameInXsdNamespace")) {
		return ""
	}
	parts, _ := e.sqlAddress()
	return strings.TrimSuffix(parts[2], "/") + "/"
}

func unescaped(text string) string {
	if plain, err := url.PathUnescape(text); err == nil {
		return plain
	}
	return text
}

// connectionSetting matches NAME=VALUE in a connection string. A quoted value may contain semicolons.
var connectionSetting = regexp.MustCompile(`\s*([^=;]*?)\s*=\s*("[^"]*"|'[^']*'|[^;]*)`)

// oleDBConnection writes the connection of the older SQL adapter, from its connection string or
// else from SQL://server/database.
func (e *entry) oleDBConnection() {
	settings := map[string]string{}
	for _, m := range connectionSetting.FindAllStringSubmatch(e.props.text("connectionString"), -1) {
		settings[strings.ToLower(m[1])] = strings.Trim(m[2], `"' `)
	}
	_, rest, _ := strings.Cut(e.address, "://")
	parts := append(strings.Split(rest, "/"), "")
	s := sqlServer{
		database: cmp.Or(settings["initial catalog"], settings["database"], parts[1]),
		user:     cmp.Or(settings["user id"], settings["uid"]), partner: settings["failover partner"],
		encrypted: isTrue(settings["use encryption for data"]),
	}
	s.host, s.port, _ = strings.Cut(strings.TrimPrefix(cmp.Or(settings["data source"], settings["server"], parts[0]), "tcp:"), ",")
	s.host, s.instance, _ = strings.Cut(s.host, `\`)
	e.writeSQLServer(s)
	e.props.ignore("uri")
}

var sqlHost = regexp.MustCompile(`^[\pL\d_.${}()-]*[\pL.][\pL\d_.${}()-]*$`)

func (e *entry) writeSQLServer(s sqlServer) {
	e.set("driver", "sqlserver")
	if slices.Contains([]string{".", "(local)", "localhost"}, strings.ToLower(s.host)) {
		s.host = "localhost"
		e.lacks("the database ran on the BizTalk server; set address to a name that every node can reach")
	}
	s.port = strings.TrimSpace(s.port)
	if port, err := strconv.Atoi(cmp.Or(s.port, "1433")); err != nil || port < 1 || port > 65535 || !sqlHost.MatchString(s.host) {
		s.host = e.name
		e.secret("address", "sql-server-of-"+e.name, "SQL Server of "+e.of+", as host or host:port (or write it directly in this file)")
	} else {
		e.server(s.host, s.port)
	}
	if s.instance != "" {
		e.set("instance", s.instance)
	}
	if s.database == "" {
		e.lacks("used the login's default database; set database")
	}
	e.set("database", cmp.Or(s.database, "master"))
	if e.login(s.user, s.host); s.user == "" {
		e.note(`BizTalk logged in with its Windows account. A Windows node uses its service account; on other nodes, set user (DOMAIN\name) and password`)
	}
	if s.partner != "" {
		e.settings.add("options", mapping("failoverpartner", escaped(s.partner)), "")
	}
	if !s.encrypted {
		e.note("the connection was not encrypted, but now requires TLS; set ca_file for a private CA, insecure_skip_verify if no certificate is installed on the server, or tls: none")
	}
}
