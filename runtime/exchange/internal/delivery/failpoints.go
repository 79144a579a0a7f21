package delivery

// Failpoint is a point in the delivery of a message. Tests kill the node at every point, and check
// that no message is lost or delivered twice.
type Failpoint string

// The points of a message, in order. A large message is sent while it is being read: then
// routed, intended and sending come before taken.
const (
	AtOffered   Failpoint = "offered"   // the source has listed or offered the item
	AtTaken     Failpoint = "taken"     // its content has been read
	AtRouted    Failpoint = "routed"    // its ports are known
	AtIntended  Failpoint = "intended"  // message ID and ports are committed
	AtSending   Failpoint = "sending"   // about to call the port's adapter
	AtSent      Failpoint = "sent"      // the port's adapter has confirmed
	AtDelivered Failpoint = "delivered" // the delivery is committed
	AtSettling  Failpoint = "settling"  // every port has it; about to settle at the source
	AtSettled   Failpoint = "settled"   // the source has confirmed
	AtDone      Failpoint = "done"      // the settlement is committed
)

// The points between AtSending and AtSent at a port that stages.
const (
	AtStored Failpoint = "stored" // the port has staged the message
	AtStaged Failpoint = "staged" // the receipt is committed
)

// AtProcessed comes before AtRouted at a location with processing steps.
const AtProcessed Failpoint = "processed"

// Failpoints lists the points that every message goes through, in order.
var Failpoints = []Failpoint{
	AtOffered, AtTaken, AtRouted, AtIntended, AtSending, AtSent, AtDelivered, AtSettling, AtSettled, AtDone,
}

// at reports that the delivery has reached a point.
func (rec *recorder) at(point Failpoint) {
	if f := rec.to.Failpoint; f != nil {
		f(point)
	}
}
