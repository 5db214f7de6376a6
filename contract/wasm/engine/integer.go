package engine

import (
	"math/bits"

	"aergo/contract/wasm/bytecode"
)

// integerOperations has the operations on integers that cannot trap.
var integerOperations = [256]func(x, y uint64) uint64{
	bytecode.I32Eqz: func(x, _ uint64) uint64 { return toBit(x == 0) },
	bytecode.I32Eq:  func(x, y uint64) uint64 { return toBit(x == y) },
	bytecode.I32Ne:  func(x, y uint64) uint64 { return toBit(x != y) },
	bytecode.I32LtS: func(x, y uint64) uint64 { return toBit(int32(x) < int32(y)) },
	bytecode.I32LtU: func(x, y uint64) uint64 { return toBit(x < y) },
	bytecode.I32GtS: func(x, y uint64) uint64 { return toBit(int32(x) > int32(y)) },
	bytecode.I32GtU: func(x, y uint64) uint64 { return toBit(x > y) },
	bytecode.I32LeS: func(x, y uint64) uint64 { return toBit(int32(x) <= int32(y)) },
	bytecode.I32LeU: func(x, y uint64) uint64 { return toBit(x <= y) },
	bytecode.I32GeS: func(x, y uint64) uint64 { return toBit(int32(x) >= int32(y)) },
	bytecode.I32GeU: func(x, y uint64) uint64 { return toBit(x >= y) },

	bytecode.I32Clz:    func(x, _ uint64) uint64 { return uint64(bits.LeadingZeros32(uint32(x))) },
	bytecode.I32Ctz:    func(x, _ uint64) uint64 { return uint64(bits.TrailingZeros32(uint32(x))) },
	bytecode.I32Popcnt: func(x, _ uint64) uint64 { return uint64(bits.OnesCount64(x)) },
	bytecode.I32Add:    func(x, y uint64) uint64 { return uint64(uint32(x + y)) },
	bytecode.I32Sub:    func(x, y uint64) uint64 { return uint64(uint32(x - y)) },
	bytecode.I32Mul:    func(x, y uint64) uint64 { return uint64(uint32(x * y)) },
	bytecode.I32And:    func(x, y uint64) uint64 { return x & y },
	bytecode.I32Or:     func(x, y uint64) uint64 { return x | y },
	bytecode.I32Xor:    func(x, y uint64) uint64 { return x ^ y },
	bytecode.I32Shl:    func(x, y uint64) uint64 { return uint64(uint32(x << (y % 32))) },
	bytecode.I32ShrS:   func(x, y uint64) uint64 { return uint64(uint32(int32(x) >> (y % 32))) },
	bytecode.I32ShrU:   func(x, y uint64) uint64 { return x >> (y % 32) },
	bytecode.I32Rotl:   func(x, y uint64) uint64 { return uint64(bits.RotateLeft32(uint32(x), int(y%32))) },
	bytecode.I32Rotr:   func(x, y uint64) uint64 { return uint64(bits.RotateLeft32(uint32(x), -int(y%32))) },

	bytecode.I64Eqz: func(x, _ uint64) uint64 { return toBit(x == 0) },
	bytecode.I64Eq:  func(x, y uint64) uint64 { return toBit(x == y) },
	bytecode.I64Ne:  func(x, y uint64) uint64 { return toBit(x != y) },
	bytecode.I64LtS: func(x, y uint64) uint64 { return toBit(int64(x) < int64(y)) },
	bytecode.I64LtU: func(x, y uint64) uint64 { return toBit(x < y) },
	bytecode.I64GtS: func(x, y uint64) uint64 { return toBit(int64(x) > int64(y)) },
	bytecode.I64GtU: func(x, y uint64) uint64 { return toBit(x > y) },
	bytecode.I64LeS: func(x, y uint64) uint64 { return toBit(int64(x) <= int64(y)) },
	bytecode.I64LeU: func(x, y uint64) uint64 { return toBit(x <= y) },
	bytecode.I64GeS: func(x, y uint64) uint64 { return toBit(int64(x) >= int64(y)) },
	bytecode.I64GeU: func(x, y uint64) uint64 { return toBit(x >= y) },

	bytecode.I64Clz:    func(x, _ uint64) uint64 { return uint64(bits.LeadingZeros64(x)) },
	bytecode.I64Ctz:    func(x, _ uint64) uint64 { return uint64(bits.TrailingZeros64(x)) },
	bytecode.I64Popcnt: func(x, _ uint64) uint64 { return uint64(bits.OnesCount64(x)) },
	bytecode.I64Add:    func(x, y uint64) uint64 { return x + y },
	bytecode.I64Sub:    func(x, y uint64) uint64 { return x - y },
	bytecode.I64Mul:    func(x, y uint64) uint64 { return x * y },
	bytecode.I64And:    func(x, y uint64) uint64 { return x & y },
	bytecode.I64Or:     func(x, y uint64) uint64 { return x | y },
	bytecode.I64Xor:    func(x, y uint64) uint64 { return x ^ y },
	bytecode.I64Shl:    func(x, y uint64) uint64 { return x << (y % 64) },
	bytecode.I64ShrS:   func(x, y uint64) uint64 { return uint64(int64(x) >> (y % 64)) },
	bytecode.I64ShrU:   func(x, y uint64) uint64 { return x >> (y % 64) },
	bytecode.I64Rotl:   func(x, y uint64) uint64 { return bits.RotateLeft64(x, int(y%64)) },
	bytecode.I64Rotr:   func(x, y uint64) uint64 { return bits.RotateLeft64(x, -int(y%64)) },

	bytecode.I32WrapI64:    func(x, _ uint64) uint64 { return uint64(uint32(x)) },
	bytecode.I32Extend8S:   func(x, _ uint64) uint64 { return uint64(uint32(int8(x))) },
	bytecode.I32Extend16S:  func(x, _ uint64) uint64 { return uint64(uint32(int16(x))) },
	bytecode.I64Extend8S:   func(x, _ uint64) uint64 { return uint64(int8(x)) },
	bytecode.I64Extend16S:  func(x, _ uint64) uint64 { return uint64(int16(x)) },
	bytecode.I64Extend32S:  func(x, _ uint64) uint64 { return uint64(int32(x)) },
	bytecode.I64ExtendI32S: func(x, _ uint64) uint64 { return uint64(int32(x)) },
}

func toBit(b bool) uint64 {
	if b {
		return 1
	}
	return 0
}

// divide returns a quotient or a remainder, or false if that traps.
func divide(op bytecode.Op, x, y uint64) (uint64, bool) {
	if y == 0 {
		return 0, false
	}

	switch op {
	case bytecode.I32DivS:
		return uint64(uint32(int32(x) / int32(y))), x != 1<<31 || int32(y) != -1
	case bytecode.I64DivS:
		return uint64(int64(x) / int64(y)), x != 1<<63 || int64(y) != -1
	case bytecode.I32RemS:
		return uint64(uint32(int32(x) % int32(y))), true
	case bytecode.I64RemS:
		return uint64(int64(x) % int64(y)), true
	case bytecode.I32DivU, bytecode.I64DivU:
		return x / y, true
	}
	return x % y, true
}
