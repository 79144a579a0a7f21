// Package secrets encrypts the cluster's secrets, which are stored in the ledger.
//
// Each node has an [Identity], whose private key exists only on that node's disk. The cluster
// has one [Key]. Secrets are encrypted to the cluster key, and the cluster key is encrypted to
// each member's identity. That encrypted copy is the member's share. Every member can therefore
// decrypt every secret without contacting another node, while the ledger, its snapshots and
// network traffic reveal nothing to anyone else.
//
// Encryption uses age (X25519, ChaCha20-Poly1305; see https://age-encryption.org/v1).
package secrets
