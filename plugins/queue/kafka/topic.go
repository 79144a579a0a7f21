package kafka

import (
	"context"
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Topic settings that can cause message loss.
const (
	cleanupPolicy  = "cleanup.policy"
	uncleanLeaders = "unclean.leader.election.enable"
)

// checkTopic returns an error if the topic's settings allow the loss of confirmed, unread messages.
// It returns nil if the user may not read the settings.
func checkTopic(ctx context.Context, c *kgo.Client, topic string) error {
	r := kmsg.NewPtrDescribeConfigsRequest()
	resource := kmsg.NewDescribeConfigsRequestResource()
	resource.ResourceType, resource.ResourceName, resource.ConfigNames = kmsg.ConfigResourceTypeTopic, topic, []string{cleanupPolicy, uncleanLeaders}
	r.Resources = append(r.Resources, resource)
	answer, err := r.RequestWith(ctx, c)
	if err != nil {
		return fmt.Errorf("settings of topic %q: %w", topic, err)
	}
	for _, found := range answer.Resources {
		if kerr.ErrorForCode(found.ErrorCode) != nil {
			continue
		}
		for _, setting := range found.Configs {
			if setting.Value == nil {
				continue
			}
			switch {
			case setting.Name == cleanupPolicy && strings.Contains(*setting.Value, "compact"):
				return fmt.Errorf("topic %q is compacted (%s=%s), which can delete unread messages; set the policy to delete, or set allow_loss: true", topic, cleanupPolicy, *setting.Value)
			case setting.Name == uncleanLeaders && *setting.Value == "true":
				return fmt.Errorf("topic %q allows unclean leader election (%s=true), which can lose confirmed messages; set it to false, or set allow_loss: true", topic, uncleanLeaders)
			}
		}
	}
	return nil
}
