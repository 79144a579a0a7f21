// Package appname converts between the names in an application's files and the names in the
// cluster. The host, group, location or port "orders" of the application "billing" is
// "billing.orders" in the cluster. Names in files cannot contain a dot, so a full name always
// identifies its application.
package appname

import "strings"

// Default is the application of files that name none. Its names have no prefix.
const Default = "default"

// Of returns the application that a full name belongs to.
func Of(name string) string {
	if application, _, ok := strings.Cut(name, "."); ok {
		return application
	}
	return Default
}

// Local returns a name as its application's files write it.
func Local(name string) string { return name[strings.IndexByte(name, '.')+1:] }

// Qualify returns the full name. An empty application means Default, and an empty name stays empty.
func Qualify(application, name string) string {
	if application == "" || application == Default || name == "" {
		return name
	}
	return application + "." + name
}
