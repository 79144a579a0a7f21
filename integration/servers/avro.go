package servers

import "testing"

// Avro writes and reads the payment in java/avro with Java's Avro library. Its records have no prefix.
type Avro struct {
	server *Server
	schema string
}

type avroCall struct {
	Schema string
	Record []byte
}

// StartAvro takes the text of the payment's schema.
func StartAvro(t testing.TB, schema string) *Avro {
	t.Helper()
	return &Avro{Start(t, "avro"), schema}
}

// Write returns the payment.
func (a *Avro) Write(t testing.TB) (record []byte) {
	t.Helper()
	a.server.command(t, "write", avroCall{Schema: a.schema}, &record)
	return record
}

// Describe returns the values that Java reads from a record.
func (a *Avro) Describe(t testing.TB, record []byte) (values string) {
	t.Helper()
	a.server.command(t, "describe", avroCall{a.schema, record}, &values)
	return values
}
