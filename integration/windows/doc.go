// Package windows tests the Windows build.
//
// On Windows, its tests run natively. They need an administrator, and fairlead.exe and the file
// adapter in bin. On Linux, it cross-compiles those tests and the file adapter's, runs them under
// Wine, and fails over a host in a cluster of Windows and Linux nodes.
package windows
