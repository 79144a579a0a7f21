// Package historypages carries the answer to a history query from one node to another. The answer
// travels in pages that are limited by bytes, so neither the size of the records nor a slow link
// changes what the caller gets.
package historypages
