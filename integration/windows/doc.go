// Package windows tests the Windows build under Wine.
package windows
