// Package biztalk reads the artifacts of a BizTalk Server application into one model. The input is
// any mix of exported MSIs, assemblies, project folders and single files. Nothing that it reads is
// executed.
//
// The rule for its packages: they import only each other and internal/lib. Converting the model to a
// deployment is the job of internal/authoring/bindings.
package biztalk
