// Package expect detects overdue items, such as a file expected by 06:30 on weekdays, or ten
// messages per hour between 08:00 and 18:00.
//
// A [Rule] divides time into periods in a given time zone. Each period has a deadline by which a
// minimum number of items must arrive. An item counts toward the latest period that had started
// when it arrived. The caller counts the items and supplies the current time.
package expect
