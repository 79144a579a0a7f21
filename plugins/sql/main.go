// Command fairlead-adapter-sql reads from and writes to SQL databases.
package main

import (
	"github.com/fairlead-io/fairlead/plugins/sql/internal/receive"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/send"
	"github.com/fairlead-io/fairlead/sdk"
)

// version of the adapter, set at build time.
var version = "0.1.0"

var adapter = sdk.Adapter{
	Name:    "sql",
	Version: version,
	Summary: "Polls and writes to PostgreSQL, MySQL, MariaDB, SQL Server and SQLite.",
	Receive: receive.Receiver(),
	Send:    send.Sender(),
	Context: receive.Context,
}

func main() { sdk.Serve(adapter) }
