package kafka

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/fairlead-io/fairlead/internal/contract/product"
)

// Topic settings that can cause message loss.
const (
	cleanupPolicy  = "cleanup.policy"
	uncleanLeaders = "unclean.leader.election.enable"
)

// topicSettings holds a topic's configuration. It is empty if the user may not read it, or the
// broker does not support that.
type topicSettings map[string]string

func settingsOf(ctx context.Context, c *kgo.Client, topic string) (topicSettings, error) {
	r := kmsg.NewPtrDescribeConfigsRequest()
	resource := kmsg.NewDescribeConfigsRequestResource()
	resource.ResourceType, resource.ResourceName = kmsg.ConfigResourceTypeTopic, topic
	r.Resources = append(r.Resources, resource)
	answer, err := r.RequestWith(ctx, c)
	if err != nil && isUnsupported(ctx, c, r) {
		return topicSettings{}, nil
	}
	if err != nil {
		return nil, fmt.Errorf("settings of topic %q: %w", topic, err)
	}
	settings := topicSettings{}
	for _, found := range answer.Resources {
		for _, one := range found.Configs {
			if found.ErrorCode == 0 && one.Value != nil {
				settings[one.Name] = *one.Value
			}
		}
	}
	return settings, nil
}

// isUnsupported reports whether the broker is known to lack a request. The client's error for that is not exported.
func isUnsupported(ctx context.Context, c *kgo.Client, r kmsg.Request) bool {
	versions := kmsg.NewPtrApiVersionsRequest()
	versions.ClientSoftwareName, versions.ClientSoftwareVersion = "fairlead", product.Version
	answer, err := versions.RequestWith(ctx, c)
	if err != nil || answer.ErrorCode != 0 {
		return false
	}
	return !slices.ContainsFunc(answer.ApiKeys, func(k kmsg.ApiVersionsResponseApiKey) bool { return k.ApiKey == r.Key() })
}

// lossyTopicError is the error for a topic that needs allow_loss.
type lossyTopicError struct{ error }

// checkTopic returns an error if the topic's settings allow the loss of confirmed, unread messages.
// It returns nil if the user may not read the settings.
func checkTopic(ctx context.Context, c *kgo.Client, topic string) error {
	settings, err := settingsOf(ctx, c, topic)
	switch {
	case strings.Contains(settings[cleanupPolicy], "compact"):
		return lossyTopicError{fmt.Errorf("topic %q is compacted (%s=%s), which can delete unread messages; set the policy to delete, or set allow_loss: true", topic, cleanupPolicy, settings[cleanupPolicy])}
	case settings[uncleanLeaders] == "true":
		return lossyTopicError{fmt.Errorf("topic %q allows unclean leader election (%s=true), which can lose confirmed messages; set it to false, or set allow_loss: true", topic, uncleanLeaders)}
	}
	return err
}

// largest returns the topic's message size limit, or 0 if unknown.
func (s topicSettings) largest() int64 {
	limit, _ := strconv.ParseInt(s["max.message.bytes"], 10, 64)
	return min(limit, maxBatchBytes)
}

// duration returns a setting that is given in milliseconds. A negative value means no limit.
func (s topicSettings) duration(name string, fallback time.Duration) time.Duration {
	ms, err := strconv.ParseInt(s[name], 10, 64)
	switch {
	case err != nil:
		return fallback
	case ms < 0 || ms > math.MaxInt64/int64(time.Millisecond):
		return math.MaxInt64
	}
	return time.Duration(ms) * time.Millisecond
}

// timestampRange describes the record timestamps that a topic can keep.
type timestampRange struct {
	// replaced is true if the broker sets every timestamp itself.
	replaced bool
	// past and future are the maximum distances from the current time.
	past, future time.Duration
}

// timestamps returns the topic's timestamp range, assuming Kafka 4's defaults for unknown settings.
// Retention counts from a record's timestamp, so an old one would get the record deleted before it
// is read. All limits are halved, which also leaves room for clock skew.
func (s topicSettings) timestamps() timestampRange {
	both := s.duration("message.timestamp.difference.max.ms", math.MaxInt64)
	return timestampRange{
		replaced: s["message.timestamp.type"] == "LogAppendTime",
		past:     min(both, s.duration("message.timestamp.before.max.ms", math.MaxInt64), s.duration("retention.ms", 7*24*time.Hour)) / 2,
		future:   min(both, s.duration("message.timestamp.after.max.ms", time.Hour)) / 2,
	}
}

// problem returns the reason why a record cannot have timestamp t, or "".
func (r timestampRange) problem(t time.Time) string {
	switch age := time.Since(t); {
	case r.replaced:
		return "the topic uses LogAppendTime"
	case age > r.past || t.UnixMilli() < 0:
		return "it is too old for the topic's retention.ms or message.timestamp.before.max.ms, so the record has the current time"
	case age < -r.future:
		return "it is too far ahead for the topic's message.timestamp.after.max.ms, so the record has the current time"
	}
	return ""
}
