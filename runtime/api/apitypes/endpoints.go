package apitypes

import "time"

// FormerSource is a source that no deployed location reads anymore, but that still has items
// which have not reached every port.
type FormerSource struct {
	// Location is the last receive location that read the source. Source is its server and account.
	Location string `json:"location"`
	Source   string `json:"source"`
	// Undelivered is the number of items waiting until the source is deployed again or they are
	// discarded.
	Undelivered int `json:"undelivered"`
	// Suspended is the number of those items that are suspended.
	Suspended int `json:"suspended,omitempty"`
}

// LocationStatus describes a receive location.
type LocationStatus struct {
	Name    string `json:"name"`
	Host    string `json:"host"`
	Adapter string `json:"adapter"`
	Node    string `json:"node"`
	// Description is the deployment's note for operators.
	Description string `json:"description,omitempty"`
	// NamePattern is set if the deployment repeats the endpoint for the rows of a table. It is the name
	// with * in place of the row's key.
	NamePattern string `json:"name_pattern,omitempty"`
	// Table is the name of that table, with the prefix of its application.
	Table string `json:"table,omitempty"`
	// Nodes lists the nodes that run a location whose host is not clustered. The counts are then their
	// totals, and Node is the one whose state is shown.
	Nodes []string `json:"nodes,omitempty"`
	// State is idle, polling, backing-off, stopped, outside-window or
	// waiting-for-spool.
	State string `json:"state"`
	// Received is the number of messages picked up by any node, under any deployment.
	Received  uint64 `json:"received"`
	InFlight  int    `json:"in_flight"`
	InDoubt   int    `json:"in_doubt"`
	Suspended int    `json:"suspended"`
	LastItem  string `json:"last_item"`
	LastError string `json:"last_error"`
	// MaxInFlight is the limit of a running location, and InFlightReason explains it. MinInFlight, if set,
	// is the limit while messages are slow or large.
	MaxInFlight    int    `json:"max_in_flight,omitempty"`
	MinInFlight    int    `json:"min_in_flight,omitempty"`
	InFlightReason string `json:"in_flight_reason,omitempty"`
	// ErrorCode identifies LastError, and ErrorSubject names the port that it refers to, if any.
	ErrorCode    string `json:"error_code,omitempty"`
	ErrorSubject string `json:"error_subject,omitempty"`
	// LastReceived is when any node last picked up a message; nil if that is unknown.
	LastReceived *time.Time `json:"last_received,omitempty"`
	// Settling is the number of delivered or discarded messages whose removal the source has not
	// confirmed yet.
	Settling int `json:"settling"`
	// Held is the number of items waiting behind a suspended item in an ordered location.
	Held int `json:"held"`
	// NotPolled is true if the location polls its source, but has not completed a poll since it
	// started on this node.
	NotPolled bool `json:"not_polled,omitempty"`
	// NextPoll is the time of the next poll; nil if it is unknown or none is scheduled.
	NextPoll *time.Time `json:"next_poll,omitempty"`
	// Window says when the location's window opens or closes, such as "closes at 22:00
	// (Europe/Paris)"; empty without a window.
	Window string `json:"window"`
	// Stopped is true if an operator stopped the location.
	Stopped bool `json:"stopped"`
	// Disabled is true if the deployment sets enabled: false. Commands cannot override that.
	Disabled bool `json:"disabled,omitempty"`
	// Source is the identity under which items are tracked, such as ftp://orders@ftp.example:21.
	Source string `json:"source"`
	// Position is how far the location has read its source, in the adapter's notation; empty if it
	// keeps no position.
	Position string `json:"position,omitempty"`
	// KeptOn counts, by node, the undelivered messages whose only copy is on that node because
	// the source cannot redeliver them.
	KeptOn map[string]int `json:"kept_on,omitempty"`
	// Undelivered is the number of items, at the source or stored by Fairlead, that are neither delivered
	// nor suspended. It omits items that the location's filters exclude. A location that is not receiving
	// counts only the messages that it has picked up. UndeliveredSince is when the
	// oldest appeared, as far as the current owner knows.
	Undelivered      int        `json:"undelivered"`
	UndeliveredSince *time.Time `json:"undelivered_since,omitempty"`
	// BacklogUnknown is true if the source has not told how many items wait. Undelivered then counts
	// only the known ones.
	BacklogUnknown bool `json:"backlog_unknown,omitempty"`
	// Broker is the broker's latest count, which Undelivered includes; nil if there is none.
	Broker *BrokerBacklog `json:"broker,omitempty"`
	// PickedUp is the number of undelivered items whose ports are known. WaitingFor counts them by port.
	PickedUp   int            `json:"picked_up,omitempty"`
	WaitingFor map[string]int `json:"waiting_for,omitempty"`
	// Left groups undelivered and excluded items by reason, oldest first.
	Left []Left `json:"left,omitempty"`
	// NotRemoved describes delivered items that the source still lists although it confirmed their
	// removal. They are not delivered again.
	NotRemoved *Left `json:"not_removed,omitempty"`
	// Expected has the result of each expect rule in the deployment.
	Expected []Expected `json:"expected,omitempty"`
	// ListingSince is the start time of a listing that is taking too long.
	ListingSince *time.Time `json:"listing_since,omitempty"`
	// Pushed is true if the source pushes its messages, so it cannot be polled or read again.
	Pushed bool `json:"pushed,omitempty"`
	// Note is the adapter's notice about a location that has no error. LastError repeats it, unless the
	// location is stopped.
	Note string `json:"note,omitempty"`
	// Warning is the adapter's warning about the location, which raises an alert.
	Warning string `json:"warning,omitempty"`
	// WarningCodes identifies the warnings in Warning, separated by commas.
	WarningCodes string `json:"warning_codes,omitempty"`
	// Steps describes the problems with the location's steps; nil if there are none.
	Steps *StepsStatus `json:"steps,omitempty"`
}

// Left is a group of items that are undelivered for the same reason.
type Left struct {
	Reason string `json:"reason"`
	// Code identifies Reason, and Subject names the port that it refers to, if any.
	Code    string `json:"code,omitempty"`
	Subject string `json:"subject,omitempty"`
	Count   int    `json:"count"`
	// Names has a few examples.
	Names []string  `json:"names"`
	Since time.Time `json:"since"`
	// Unwanted is true if the location's filters exclude the items.
	Unwanted bool `json:"unwanted"`
	// Late is true if the items have waited longer than attention_after, or are unlikely to move without an operator.
	Late bool `json:"late"`
}

// Expected is the result of one expect rule.
type Expected struct {
	Rule string `json:"rule"`
	// Came is the number of items that arrived in the period ending at Due. AtLeast is the
	// number required.
	Came    int        `json:"came"`
	AtLeast int        `json:"at_least"`
	Due     *time.Time `json:"due,omitempty"`
	// Missing is true if fewer items arrived than required.
	Missing bool `json:"missing"`
}

// PortStatus describes a send port. Counts are summed over all nodes.
type PortStatus struct {
	Name    string `json:"name"`
	Host    string `json:"host"`
	Adapter string `json:"adapter"`
	// Description is the deployment's note for operators.
	Description string `json:"description,omitempty"`
	// NamePattern is set if the deployment repeats the endpoint for the rows of a table. It is the name
	// with * in place of the row's key.
	NamePattern string `json:"name_pattern,omitempty"`
	// Table is the name of that table, with the prefix of its application.
	Table string `json:"table,omitempty"`
	// State is ready, backing-off, stopped or outside-window.
	State string `json:"state"`
	// Sent is the number of messages delivered by any node, under any deployment.
	Sent uint64 `json:"sent"`
	// LastSent is when any node last delivered a message; nil if that is unknown.
	LastSent *time.Time `json:"last_sent,omitempty"`
	// Suspended is the number of suspended messages that are still meant for the port.
	Suspended int    `json:"suspended,omitempty"`
	Retrying  int    `json:"retrying"`
	LastError string `json:"last_error"`
	// RetryError is the last error of the message that is retried next. Unlike LastError, it remains
	// when other messages are delivered.
	RetryError string `json:"retry_error,omitempty"`
	// ErrorCode identifies LastError.
	ErrorCode string `json:"error_code,omitempty"`
	// Waiting is the number of undelivered messages for the port, including messages still at their
	// sources. BacklogUnknown is true if a source may have more.
	Waiting        int  `json:"waiting"`
	BacklogUnknown bool `json:"backlog_unknown,omitempty"`
	// Down is true if the destination as a whole is unavailable. Sends are paused, and messages
	// do not use up their attempts, until a trial send succeeds.
	Down bool `json:"down"`
	// DownSince is the start of the outage and RetryAt is the time of the next trial send. Both
	// are nil while the destination is up. If nodes disagree, the earliest time is reported.
	DownSince *time.Time `json:"down_since,omitempty"`
	RetryAt   *time.Time `json:"retry_at,omitempty"`
	// Untested is true if the port was failing before a restart or failover, and has not been seen to work since.
	Untested bool `json:"untested,omitempty"`
	// Window says when the port's window opens or closes; empty without a window.
	Window string `json:"window"`
	// Rate is the deployment's rate limit, such as "50/s"; empty if there is none.
	Rate string `json:"rate"`
	// Stopped is true if an operator stopped the port.
	Stopped bool `json:"stopped"`
	// Refused is the number of requests that the destination has refused since it last accepted a
	// message. It is 0 below three, and a day after the last refusal.
	Refused int `json:"refused,omitempty"`
	// RefusedAt is the time of the latest of those refusals.
	RefusedAt time.Time `json:"refused_at,omitzero"`
	// Resent counts sends of messages that the destination may already have received. It resets
	// when the sending host restarts.
	Resent uint64 `json:"resent,omitempty"`
	// PossibleDuplicates and ReplacedFiles summarize the notices that raise an alert; nil if there
	// are none. A port with an explicit if_exists: replace has no ReplacedFiles.
	PossibleDuplicates *RecentNotices `json:"possible_duplicates,omitempty"`
	ReplacedFiles      *RecentNotices `json:"replaced_files,omitempty"`
	// LostResponses summarizes the messages whose response is lost; nil if there are none.
	LostResponses *RecentNotices `json:"lost_responses,omitempty"`
	// InferredDeliveries summarizes the messages whose delivery was inferred from a marker; nil if there are none.
	InferredDeliveries *RecentNotices `json:"inferred_deliveries,omitempty"`
	// Note is the adapter's notice about a port that has no error. LastError repeats it.
	Note string `json:"note,omitempty"`
	// Warning is the adapter's warning about the port, which raises an alert.
	Warning string `json:"warning,omitempty"`
	// WarningCodes identifies the warnings in Warning, separated by commas.
	WarningCodes string `json:"warning_codes,omitempty"`
	// Numbering has the port's counters; nil if it has none.
	Numbering *CounterList `json:"numbering,omitempty"`
	// Steps describes the problems with the port's steps; nil if there are none.
	Steps *StepsStatus `json:"steps,omitempty"`
}

// BrokerBacklog is a broker's count of the messages that a location has yet to settle.
type BrokerBacklog struct {
	Count int `json:"count"`
	// OnlyUnfetched is true if Count omits the messages in flight.
	OnlyUnfetched bool `json:"only_unfetched,omitempty"`
	// Since is an estimate of when the oldest message arrived.
	Since *time.Time `json:"since,omitempty"`
}
