// Package container tests the container image. TestImage builds and runs it with Podman or Docker,
// without a network. The other tests need networks of their own, so they take the files, user,
// environment and commands from packaging/Containerfile, and run them in Linux namespaces.
package container
