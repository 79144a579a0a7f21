// Package receive is the receiving side of the sql adapter. It has three sources, which differ in
// how they remember that a row was delivered:
//
//   - marked runs the after statement;
//   - cursor saves a position in the ledger;
//   - procedure commits the transaction that consumed the row.
//
// None of them does so before the runtime has taken responsibility for the message. They keep
// these invariants:
//
//   - A message's content, properties and digest come from one read of its row.
//   - The after statement follows a comparison with the delivered version, and the row cannot change in
//     between. A difference is delivered or reported, and never destroyed; see checkVersion.
//   - Once a commit has consumed a row, the same key is a new message. If the confirmation of that
//     commit is lost and cannot be looked up, an identical row counts as the delivered one, which is reported.
//   - A cursor passes a row only if the row is settled or listed in the position. A row that appears
//     within the position's trail is delivered or reported.
//   - Item keys and the fields of a position keep their released meaning, so that a location can move
//     between releases during an upgrade.
//
// # Limits
//
// Without version, columns that the query computes from the clock, a random value or a window function
// are not compared. Rows are read in pages, so a window function sees only its page. A column that is
// added during delivery is ignored, but dropping or renaming one is a change.
//
// A cursor's checks for skipped rows are only a safety net. They miss a row that enters a counted range
// as another leaves it, and can only report one that enters while no process knows the range's rows.
// A reload after TRUNCATE raises an alert on PostgreSQL, and on MySQL with the PROCESS privilege. A reload
// after DELETE is noticed only if the first row differs, and can be told from an UPDATE only on PostgreSQL,
// for a query without a filter or join.
//
// Suspended rows are part of a cursor's position. With several thousand of them, the location raises an
// alert and picks up no new rows.
//
// The second run of a procedure mistakes distinct rows for repeats if the key is not unique, or if the
// procedure selects its batch by the transaction's time or ID.
package receive
