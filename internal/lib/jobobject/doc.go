// Package jobobject ties the lifetime of processes to that of their parent on Windows.
package jobobject
