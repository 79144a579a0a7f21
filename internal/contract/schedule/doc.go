// Package schedule computes when a source is polled and when a port sends. It supports
// time-of-day windows and cron expressions, both in a given time zone.
//
// Daylight saving time is handled as follows. A window follows local time, so the hour skipped
// in spring is missing from the window and the hour repeated in fall is in it twice. A cron
// expression with specific hours fires exactly once on such a day: at the moment of the change
// if its time is skipped, and at the first occurrence if its time is repeated. An expression
// that matches every hour follows elapsed time.
package schedule
