package engine

import "aergo/contract/wasm/bytecode"

// frame holds the stack slots that a function can address. Indices are taken modulo the array's length, so
// that the compiler omits bounds checks.
type frame [bytecode.MaxFrame]uint64

func (f *frame) at(slot uint16) *uint64 { return &f[slot%bytecode.MaxFrame] }

// run runs a function until it returns. pc is the index of the function's first instruction, and base is the
// offset of its frame on the stack.
func (in *Instance) run(pc, base int) (err error) {
	code, state := in.code.Code, in.state
	for err == nil {
		i, f := &code[pc], (*frame)(state.Stack[base:])
		x, y := *f.at(i.A), *f.at(i.B)
		if i.IsConstant {
			y = i.Value
		}
		pc++

		switch i.Op {
		case bytecode.Stop:
			return nil
		case bytecode.Move:
			*f.at(i.To) = y
		case bytecode.Jump:
			if i.B > 0 {
				copy(f[i.To:], f[i.A:i.A+i.B])
			}
			pc = int(i.Value)
		case bytecode.JumpIf:
			if x != 0 {
				pc = int(i.Value)
			}
		case bytecode.JumpUnless:
			if x == 0 {
				pc = int(i.Value)
			}
		case bytecode.JumpTable:
			pc += int(min(x, i.Value))
		case bytecode.Call, bytecode.CallIndirect:
			*f.at(i.B) = uint64(i.To)<<32 | uint64(pc)
			base += int(i.To)
			pc, err = in.findCallee(i, x)
		case bytecode.Return:
			pc, base = int(uint32(x)), base-int(x>>32)
		case bytecode.Import:
			err = in.serveImport(int(i.Value), base, int(i.B))
		case bytecode.Check:
			if int64(x) < 0 {
				err = in.refill()
			}
		case bytecode.GetGlobal:
			*f.at(i.To) = state.Globals[i.Value]
		case bytecode.SetGlobal:
			state.Globals[i.Value] = x
		case bytecode.AddToGlobal:
			state.Globals[i.B] += i.Value
		default:
			if operation := integerOperations[i.Op]; operation != nil {
				*f.at(i.To) = operation(x, y)
			} else if !in.execute(i, f, x, y) {
				err = in.trap()
			}
		}
	}
	return err
}

// findCallee returns the offset of the first instruction of the function that is called. For an indirect
// call, x is the function's index in the module's table.
func (in *Instance) findCallee(call *bytecode.Instruction, x uint64) (int, error) {
	if call.Op == bytecode.Call {
		return int(call.Value), nil
	}

	table := in.code.Table
	if x >= uint64(len(table)) || uint64(table[x].Type) != call.Value {
		return 0, in.trap()
	}
	return int(table[x].Entry), nil
}

// execute runs an instruction that does not change the control flow. It returns false if the instruction
// traps.
func (in *Instance) execute(i *bytecode.Instruction, f *frame, x, y uint64) (ok bool) {
	to := f.at(i.To)
	switch op := i.Op; {
	case op >= bytecode.I32Eqz:
		*to, ok = compute(op, x, y)
		return ok
	case op == bytecode.MemoryGrow:
		*to = in.growMemory(x)
	case op == bytecode.MemorySize:
		*to = in.pages()
	case op >= bytecode.I32Store:
		return store(op, in.state.Memory, x+i.Value, y)
	case op >= bytecode.I32Load:
		*to, ok = load(op, in.state.Memory, x+i.Value)
		return ok
	case op >= bytecode.I32TruncSatF32S:
		*to, _ = truncate(op, x)
	case op == bytecode.Select:
		if *f.at(uint16(i.Value)) == 0 {
			x = y
		}
		*to = x
	case op == bytecode.Clear:
		clear(f[i.To : i.To+i.B])
	case op == bytecode.MemoryCopy:
		return copyMemory(in.state.Memory, *to, x, y)
	case op == bytecode.MemoryFill:
		return fillMemory(in.state.Memory, *to, byte(x), y)
	case op == bytecode.Trap:
		return false
	}
	return true
}
