package config

import (
	"github.com/fairlead-io/fairlead/internal/contract/schedule"
)

// Drill schedules a host's failover drill.
type Drill struct {
	Cron     string            `json:"cron" jsonschema:"required,minLength=1" jsonschema_description:"When the drill runs: five fields as in crontab, such as 0 3 * * 0, or @hourly, @daily, @weekly, @monthly."`
	Holidays schedule.Holidays `json:"holidays,omitempty" jsonschema_description:"Dates on which no drill runs, such as 2026-12-25, or 12-25 for every year."`
	Timezone string            `json:"timezone,omitempty" jsonschema_description:"IANA time zone of cron, such as Europe/Paris. Default: UTC."`
	Move     bool              `json:"move,omitempty" jsonschema_description:"true: also move the host's group to its successor and back, like --move. Default: false."`
}

// drill checks a host's drill schedule.
func (c *deploymentCheck) drill(p keyPath) {
	section, _ := c.lookup(p).(map[string]any)
	cron, ok := section["cron"].(string)
	if !ok || c.isSuspect(p.with("cron")) {
		return
	}
	if _, err := schedule.ParseCron(cron, ""); err != nil {
		c.errorf(p.with("cron"), "use five fields (minute, hour, day, month, weekday), such as 0 3 * * 0", "%s %v", quoted(cron), err)
	}
	c.timezone(p, section)
	c.holidays(p)
}
