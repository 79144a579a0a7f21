package api

import (
	"time"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// The wire types are defined and documented in [apitypes]. These aliases spare clients a second
// import.
type (
	Adapter          = apitypes.Adapter
	AdapterStep      = apitypes.AdapterStep
	AdapterSteps     = apitypes.AdapterSteps
	AdapterSide      = apitypes.AdapterSide
	AdapterStatus    = apitypes.AdapterStatus
	Attempt          = apitypes.Attempt
	Attention        = apitypes.Attention
	BackupRequest    = apitypes.BackupRequest
	Clone            = apitypes.Clone
	ClusterChange    = apitypes.ClusterChange
	ClusterSettings  = apitypes.ClusterSettings
	ClusterStatus    = apitypes.ClusterStatus
	CommandReply     = apitypes.CommandReply
	Configuration    = apitypes.Configuration
	DataDir          = apitypes.DataDir
	DataDirCopy      = apitypes.DataDirCopy
	DeployReply      = apitypes.DeployReply
	DeployRequest    = apitypes.DeployRequest
	Deployment       = apitypes.Deployment
	DeploymentFile   = apitypes.DeploymentFile
	StepFiles        = apitypes.StepFiles
	Drill            = apitypes.Drill
	DrillEndpoint    = apitypes.DrillEndpoint
	DrillMove        = apitypes.DrillMove
	DrillNode        = apitypes.DrillNode
	Draft            = apitypes.Draft
	DraftChange      = apitypes.DraftChange
	DraftRequest     = apitypes.DraftRequest
	DraftTest        = apitypes.DraftTest
	DraftTestRequest = apitypes.DraftTestRequest
	DrillRequest     = apitypes.DrillRequest
	Event            = apitypes.Event
	Expected         = apitypes.Expected
	FormerSource     = apitypes.FormerSource
	HandlerEnd       = apitypes.HandlerEnd
	HandlerStatus    = apitypes.HandlerStatus
	Health           = apitypes.Health
	HostStatus       = apitypes.HostStatus
	AddressStatus    = apitypes.AddressStatus
	JoinToken        = apitypes.JoinToken
	JoinTokenRequest = apitypes.JoinTokenRequest
	LastDrill        = apitypes.LastDrill
	Left             = apitypes.Left
	LocationStatus   = apitypes.LocationStatus
	Message          = apitypes.Message
	MessageCommand   = apitypes.MessageCommand
	MessageFilter    = apitypes.MessageFilter
	MessageList      = apitypes.MessageList
	MessageMatcher   = apitypes.MessageMatcher
	MoveReply        = apitypes.MoveReply
	MoveRequest      = apitypes.MoveRequest
	NewToken         = apitypes.NewToken
	NodeReply        = apitypes.NodeReply
	NodeSettings     = apitypes.NodeSettings
	NodeStatus       = apitypes.NodeStatus
	Notice           = apitypes.Notice
	NotifyResult     = apitypes.NotifyResult
	PortStatus       = apitypes.PortStatus
	Problem          = apitypes.Problem
	Queue            = apitypes.Queue
	QueueDelete      = apitypes.QueueDelete
	QueueDetail      = apitypes.QueueDetail
	QueueMessage     = apitypes.QueueMessage
	QueuePurge       = apitypes.QueuePurge
	QueuePut         = apitypes.QueuePut
	QueuePutReply    = apitypes.QueuePutReply
	QueueReader      = apitypes.QueueReader
	QueueReset       = apitypes.QueueReset
	QueueServer      = apitypes.QueueServer
	QueueUse         = apitypes.QueueUse
	Readiness        = apitypes.Readiness
	RecentNotices    = apitypes.RecentNotices
	RecentTraffic    = apitypes.RecentTraffic
	ReleaseItem      = apitypes.ReleaseItem
	ReleasePreview   = apitypes.ReleasePreview
	ResendReply      = apitypes.ResendReply
	ResendRequest    = apitypes.ResendRequest
	RestoreRequest   = apitypes.RestoreRequest
	Risk             = apitypes.Risk
	RouteReply       = apitypes.RouteReply
	RouteRequest     = apitypes.RouteRequest
	RouteRule        = apitypes.RouteRule
	Scope            = apitypes.Scope
	Secret           = apitypes.Secret
	SecretValue      = apitypes.SecretValue
	Setting          = apitypes.Setting
	SettingsEdit     = apitypes.SettingsEdit
	SkippedMessage   = apitypes.SkippedMessage
	Status           = apitypes.Status
	Step             = apitypes.Step
	StepsStatus      = apitypes.StepsStatus
	StuckProcess     = apitypes.StuckProcess
	Token            = apitypes.Token
	TokenRequest     = apitypes.TokenRequest
	Traffic          = apitypes.Traffic
	TrafficLink      = apitypes.TrafficLink
	TrafficPoint     = apitypes.TrafficPoint
	TrafficSummary   = apitypes.TrafficSummary
	Version          = apitypes.Version
)

// Constants of the wire types; see [apitypes].
const (
	DrillFailed             = apitypes.DrillFailed
	DrillPassed             = apitypes.DrillPassed
	DrillSkipped            = apitypes.DrillSkipped
	HostReset               = apitypes.HostReset
	HostResume              = apitypes.HostResume
	HostStart               = apitypes.HostStart
	HostStop                = apitypes.HostStop
	LocationAsDelivered     = apitypes.LocationAsDelivered
	LocationAsNew           = apitypes.LocationAsNew
	LocationPoll            = apitypes.LocationPoll
	LocationStart           = apitypes.LocationStart
	LocationStop            = apitypes.LocationStop
	MaxCertificate          = apitypes.MaxCertificate
	MaxDraftChanges         = apitypes.MaxDraftChanges
	MaxDeployment           = apitypes.MaxDeployment
	MaxJoinToken            = apitypes.MaxJoinToken
	MaxMessageIDs           = apitypes.MaxMessageIDs
	MaxMessages             = apitypes.MaxMessages
	MaxReleaseItems         = apitypes.MaxReleaseItems
	MaxSettingsFile         = apitypes.MaxSettingsFile
	MessageDelivered        = apitypes.MessageDelivered
	MessageDiscarded        = apitypes.MessageDiscarded
	MessageHeld             = apitypes.MessageHeld
	MessageInDoubt          = apitypes.MessageInDoubt
	MessageInFlight         = apitypes.MessageInFlight
	MessageSettled          = apitypes.MessageSettled
	MessageSuspended        = apitypes.MessageSuspended
	NodeDrain               = apitypes.NodeDrain
	NodePause               = apitypes.NodePause
	NodeRemove              = apitypes.NodeRemove
	NodeResume              = apitypes.NodeResume
	NoticeDeliveryInferred  = apitypes.NoticeDeliveryInferred
	NoticeResponseLost      = apitypes.NoticeResponseLost
	NoticeCleanupPostponed  = apitypes.NoticeCleanupPostponed
	NoticeFileReplaced      = apitypes.NoticeFileReplaced
	NoticePossibleDuplicate = apitypes.NoticePossibleDuplicate
	PeriodDay               = apitypes.PeriodDay
	PeriodHour              = apitypes.PeriodHour
	PeriodMonth             = apitypes.PeriodMonth
	PortAcknowledge         = apitypes.PortAcknowledge
	PortStart               = apitypes.PortStart
	PortStop                = apitypes.PortStop
	RiskContent             = apitypes.RiskContent
	RiskHost                = apitypes.RiskHost
	RiskQueue               = apitypes.RiskQueue
	RiskQuorum              = apitypes.RiskQuorum
	RoleAdmin               = apitypes.RoleAdmin
	RoleApplication         = apitypes.RoleApplication
	RoleLimited             = apitypes.RoleLimited
	RoleOperator            = apitypes.RoleOperator
	RoleViewer              = apitypes.RoleViewer
	SourceCluster           = apitypes.SourceCluster
	SourceNodeFile          = apitypes.SourceNodeFile
	StepAsked               = apitypes.StepAsked
	StepDiscarded           = apitypes.StepDiscarded
	StepProcessed           = apitypes.StepProcessed
	StepSplit               = apitypes.StepSplit
	StepResponded           = apitypes.StepResponded
	StepDropped             = apitypes.StepDropped
	StepFailed              = apitypes.StepFailed
	StepReceived            = apitypes.StepReceived
	StepResent              = apitypes.StepResent
	StepResumed             = apitypes.StepResumed
	StepRouted              = apitypes.StepRouted
	StepSent                = apitypes.StepSent
	StepSettled             = apitypes.StepSettled
	StepSuspended           = apitypes.StepSuspended
	StepTakenAgain          = apitypes.StepTakenAgain
	TypeConflict            = apitypes.TypeConflict
	TypeInternal            = apitypes.TypeInternal
	TypeInvalid             = apitypes.TypeInvalid
	TypeNoQuorum            = apitypes.TypeNoQuorum
	TypeNotFound            = apitypes.TypeNotFound
	TypeRefused             = apitypes.TypeRefused
	TypeTimeout             = apitypes.TypeTimeout
)

// Lists of the values that a field can have; see [apitypes].
var (
	EventKinds       = apitypes.EventKinds
	HostCommands     = apitypes.HostCommands
	LocationCommands = apitypes.LocationCommands
	MessageStates    = apitypes.MessageStates
	NodeCommands     = apitypes.NodeCommands
	NoticeKinds      = apitypes.NoticeKinds
	PortCommands     = apitypes.PortCommands
	RiskKinds        = apitypes.RiskKinds
	Roles            = apitypes.Roles
	TrafficPeriods   = apitypes.TrafficPeriods
)

// NotFound calls [apitypes.NotFound].
func NotFound(format string, args ...any) *Problem { return apitypes.NotFound(format, args...) }

// Unavailable calls [apitypes.Unavailable].
func Unavailable(format string, args ...any) *Problem { return apitypes.Unavailable(format, args...) }

// Conflict calls [apitypes.Conflict].
func Conflict(format string, args ...any) *Problem { return apitypes.Conflict(format, args...) }

// TimedOut calls [apitypes.TimedOut].
func TimedOut(format string, args ...any) *Problem { return apitypes.TimedOut(format, args...) }

// BadRequest calls [apitypes.BadRequest].
func BadRequest(format string, args ...any) *Problem { return apitypes.BadRequest(format, args...) }

// Invalid calls [apitypes.Invalid].
func Invalid(findings ...string) *Problem { return apitypes.Invalid(findings...) }

// InvalidOf calls [apitypes.InvalidOf].
func InvalidOf(problems int, findings ...string) *Problem {
	return apitypes.InvalidOf(problems, findings...)
}

// List calls [apitypes.List].
func List(s []string) []string { return apitypes.List(s) }

// Time calls [apitypes.Time].
func Time(t time.Time) *time.Time { return apitypes.Time(t) }

// SizeIn calls [apitypes.SizeIn].
func SizeIn(context map[string]string) (size int64, known bool) { return apitypes.SizeIn(context) }
