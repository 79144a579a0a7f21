// Package neterr names socket errors portably. On Windows, syscall.ECONNREFUSED and similar
// constants compile but never match, because Winsock has its own error numbers.
package neterr
