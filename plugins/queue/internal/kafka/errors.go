package kafka

import (
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/fairlead-io/fairlead/internal/lib/neterr"
)

// remedies holds the fix for each broker error that an operator must resolve.
var remedies = map[*kerr.Error]string{
	kerr.TopicAuthorizationFailed:           "grant the user Read (to receive) or Write (to send) on the topic",
	kerr.GroupAuthorizationFailed:           "grant the user Read on the consumer group",
	kerr.ClusterAuthorizationFailed:         "grant the user Write on the topic and, before Kafka 2.8, IdempotentWrite on the cluster",
	kerr.TransactionalIDAuthorizationFailed: "grant the user Write on transactional IDs that start with fairlead-",
	kerr.UnsupportedSaslMechanism:           "set sasl_mechanism to one that the broker enables",
	kerr.IllegalSaslState:                   "if this listener does not use SASL, remove the credentials",
	kerr.UnsupportedCompressionType:         "set compression: none",
	kerr.UnsupportedForMessageFormat:        "set compression: none",
	kerr.NotEnoughReplicas:                  "restore the topic's replicas, or lower its min.insync.replicas",
	kerr.UnknownTopicOrPartition:            "create the topic, or correct its name",
}

// withRemedy appends the fix for err, if one is known.
func withRemedy(err error) error {
	if err == nil {
		return nil
	}
	code, _ := errors.AsType[*kerr.Error](err)
	remedy := remedies[code]
	// Package tls does not export the alerts that it receives.
	if text := err.Error(); strings.Contains(text, "remote error: tls:") && strings.Contains(text, "certificate") {
		remedy = "set client_certificate and client_key to a certificate that the broker trusts"
	}
	if remedy == "" {
		return err
	}
	return remedyError{err, remedy}
}

type remedyError struct {
	error
	remedy string
}

// Error drops the period that ends the client's descriptions.
func (e remedyError) Error() string {
	return strings.TrimSuffix(e.error.Error(), ".") + "; " + e.remedy
}
func (e remedyError) Unwrap() error { return e.error }

// isRefusal reports whether the broker stores nothing when it returns err, for a reason that is
// unrelated to the record.
func isRefusal(err error) bool {
	code, _ := errors.AsType[*kerr.Error](err)
	return remedies[code] != "" || isAny(err, kerr.PolicyViolation, kerr.ThrottlingQuotaExceeded, kerr.UnknownTopicID,
		kerr.SaslAuthenticationFailed, kerr.LeaderNotAvailable, kgo.ErrRecordRetries)
}

// refusesTopic reports whether the topic does not exist, or the user may not use it.
func refusesTopic(err error) bool {
	return isAny(err, kerr.UnknownTopicOrPartition, kerr.UnknownTopicID, kerr.InvalidTopicException, kerr.TopicAuthorizationFailed)
}

// isBadRecord reports whether the broker rejected a batch because of its records.
func isBadRecord(err error) bool {
	return isAny(err, kerr.MessageTooLarge, kerr.RecordListTooLarge, kerr.InvalidRecord, kerr.InvalidTimestamp)
}

// isUnavailable reports whether the broker did not answer, or could not reach its replicas.
func isUnavailable(err error) bool {
	code, answered := errors.AsType[*kerr.Error](err)
	return !answered || code.Retriable && !errors.Is(err, kerr.CorruptMessage)
}

func isHangup(err error) bool { return isAny(err, io.EOF, io.ErrUnexpectedEOF, neterr.ErrReset) }

func isAny(err error, targets ...error) bool {
	return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
}

// isCausedBy reports whether err already describes cause.
func isCausedBy(err, cause error) bool { return strings.Contains(err.Error(), cause.Error()) }
