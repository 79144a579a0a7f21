// Package procscan reads Linux's process table for code that kills processes.
//
// That code must not miss a process because of a field that it does not need, and must not block on
// a process that is stuck in the kernel. It also needs a field that prometheus/procfs does not
// parse. Code that only reports on processes uses that library instead.
package procscan
