// Package tables tests the sql adapter on tables that an application keeps changing.
//
// One cluster reads a table in every receive mode from SQLite, MariaDB, PostgreSQL with a standby,
// and PostgreSQL behind PgBouncer. A seed chooses the application's inserts, edits, resets, deletes
// and late commits, and the order of the faults: ports fail, the owner is killed, and the standby
// is promoted. Some tables also have a trigger, an unordered aggregate, a second location and a receiver
// that writes back, with and without version columns.
//
// The oracle knows only what the application committed, what arrived, and what the API reports. The
// final version of every remaining row must reach both ports, unless an alert names the gap or the row.
// No new row may overtake an open transaction at a cursor. No
// version may arrive twice without a report. A row that is reset with the same content must arrive
// again, unless a crash may have hidden the commit that consumed it and an event or alert reports that.
//
// FAIRLEAD_SEEDS sets the number of seeds, and FAIRLEAD_FROM the first. The full suite adds random
// seeds. FAIRLEAD_TABLES is a regular expression that selects tables, such as outbox_sqlite. A seed does not
// fix the timing.
package tables
