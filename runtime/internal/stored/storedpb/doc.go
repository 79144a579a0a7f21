// Package storedpb is the generated code of stored.proto.
package storedpb
