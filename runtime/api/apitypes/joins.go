package apitypes

import "time"

// JoinToken admits one node, once.
type JoinToken struct {
	Token string `json:"token"`
	// Address is the cluster port of the member that the new node should contact.
	Address string    `json:"address"`
	Expires time.Time `json:"expires"`
}

// JoinTokenRequest is the body of POST /v1/join-tokens.
type JoinTokenRequest struct {
	// ValidForMS is the token's lifetime in milliseconds, at most one week.
	ValidForMS int64 `json:"valid_for_ms" jsonschema:"required"`
}

// MaxJoinToken is the maximum lifetime of a join token.
const MaxJoinToken = 7 * 24 * time.Hour
