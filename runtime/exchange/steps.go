package exchange

// Step is a point in the delivery of a message. Tests kill the node at every step, and check
// that no message is lost or delivered twice.
type Step string

// The steps of a message, in order. A large message is sent while it is being read: then
// routed, intended and sending come before taken.
const (
	StepOffered   Step = "offered"   // the source has listed or offered the item
	StepTaken     Step = "taken"     // its content has been read
	StepRouted    Step = "routed"    // its ports are known
	StepIntended  Step = "intended"  // message ID and ports are committed
	StepSending   Step = "sending"   // about to call the port's adapter
	StepSent      Step = "sent"      // the port's adapter has confirmed
	StepDelivered Step = "delivered" // the delivery is committed
	StepSettling  Step = "settling"  // every port has it; about to settle at the source
	StepSettled   Step = "settled"   // the source has confirmed
	StepDone      Step = "done"      // the settlement is committed
)

// The steps between StepSending and StepSent at a port that stages.
const (
	StepStored Step = "stored" // the port has staged the message
	StepStaged Step = "staged" // the receipt is committed
)

// StepProcessed comes before StepRouted at a location with processing steps.
const StepProcessed Step = "processed"

// Steps lists the steps that every message goes through, in order.
var Steps = []Step{
	StepOffered, StepTaken, StepRouted, StepIntended, StepSending, StepSent, StepDelivered, StepSettling, StepSettled, StepDone,
}

// at reports that the delivery has reached a step.
func (s *subject) at(step Step) {
	if f := s.r.e.cfg.Steps; f != nil {
		f(step)
	}
}
