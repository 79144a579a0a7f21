// Package keptdumppb has the generated code of the KeptContent service.
package keptdumppb
