package flatfile

type opcode uint8

const (
	opReset     opcode = iota // start counting the node's occurrences
	opLoop                    // jump if no occurrence may follow; keep the jump as an alternative if none must
	opNext                    // count an occurrence, and jump back
	opEndList                 // end the occurrences of a node that repeats
	opEmptySlot               // jump if the record's slot is empty
	opField                   // match a field with its delimiter; jump if it is optional and absent
	opOpen                    // match the delimiter before a record
	opBegin                   // start an occurrence, and match its tag
	opEnd                     // end an occurrence
	opClose                   // match the delimiter after a record
	opTry                     // keep the jump as an alternative
	opJump
	opFinish // match the end of the file
)

type instruction struct {
	op     opcode
	node   *node
	target int
}

type assembler struct{ code []instruction }

// assemble returns the program that matches one occurrence of a node as a whole file.
func assemble(top *node) []instruction {
	var a assembler
	a.occurrence(top)
	a.add(opFinish, top)
	return a.code
}

func (a *assembler) add(op opcode, n *node) int {
	a.code = append(a.code, instruction{op: op, node: n})
	return len(a.code) - 1
}

// land points jumps at the next instruction.
func (a *assembler) land(jumps ...int) {
	for _, at := range jumps {
		a.code[at].target = len(a.code)
	}
}

func (a *assembler) occurrences(n *node) {
	var exits []int
	if n.leavesSlot && n.kind == record {
		exits = append(exits, a.add(opEmptySlot, n))
	}
	loop := -1
	if n.repeats() || n.min == 0 && n.kind != field {
		a.add(opReset, n)
		loop = a.add(opLoop, n)
		exits = append(exits, loop)
	}
	switch n.kind {
	case field:
		exits = append(exits, a.add(opField, n))
	case record:
		a.add(opOpen, n)
		a.occurrence(n)
		a.add(opClose, n)
	default:
		a.occurrence(n)
	}
	if loop >= 0 {
		a.code = append(a.code, instruction{opNext, n, loop})
	}
	a.land(exits...)
	if n.repeats() {
		a.add(opEndList, n)
	}
}

func (a *assembler) occurrence(n *node) {
	a.add(opBegin, n)
	var exits []int
	for i, child := range n.children {
		if n.kind != choice || i == len(n.children)-1 {
			a.occurrences(child)
			continue
		}
		try := a.add(opTry, n)
		a.occurrences(child)
		exits = append(exits, a.add(opJump, n))
		a.land(try)
	}
	a.land(exits...)
	a.add(opEnd, n)
}
