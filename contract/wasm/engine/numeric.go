package engine

import (
	"math"

	"aergo/contract/wasm/bytecode"
)

// compute returns the result of a numeric operation that integerOperations lacks, or false if it traps. The
// operations on f32 are in the same order as those on f64, so the two share their code. The bits of a
// computed NaN do not matter: the metered module replaces them.
func compute(op bytecode.Op, x, y uint64) (uint64, bool) {
	switch {
	case op <= bytecode.F32Ge:
		return toBit(compareFloats(op+bytecode.F64Eq-bytecode.F32Eq, fromF32(x), fromF32(y))), true
	case op <= bytecode.F64Ge:
		return toBit(compareFloats(op, fromF64(x), fromF64(y))), true
	case op <= bytecode.I64Rotr:
		return divide(op, x, y)
	case op <= bytecode.F32Copysign:
		return computeF32(op, x, y), true
	case op <= bytecode.F64Copysign:
		return computeF64(op, x, y), true
	}
	return convert(op, x)
}

func fromF32(x uint64) float64 { return float64(math.Float32frombits(uint32(x))) }
func fromF64(x uint64) float64 { return math.Float64frombits(x) }
func toF32(x float32) uint64   { return uint64(math.Float32bits(x)) }

func compareFloats(op bytecode.Op, x, y float64) bool {
	switch op {
	case bytecode.F64Eq:
		return x == y
	case bytecode.F64Ne:
		return x != y
	case bytecode.F64Lt:
		return x < y
	case bytecode.F64Gt:
		return x > y
	case bytecode.F64Le:
		return x <= y
	}
	return x >= y
}

// computeF32 performs an operation on 32-bit floats by computing it in 64 bits and rounding the result to 32
// bits. For these operations, rounding twice still gives the correctly rounded result, because the 53 bits of
// precision of an f64 are at least 2*24 + 2, where 24 is the precision of an f32.
func computeF32(op bytecode.Op, x, y uint64) uint64 {
	const sign = 1 << 31
	switch op {
	case bytecode.F32Abs:
		return x &^ sign
	case bytecode.F32Neg:
		return x ^ sign
	case bytecode.F32Copysign:
		return x&^sign | y&sign
	}
	return toF32(float32(computeFloat(op+bytecode.F64Abs-bytecode.F32Abs, fromF32(x), fromF32(y))))
}

func computeF64(op bytecode.Op, x, y uint64) uint64 {
	const sign = 1 << 63
	switch op {
	case bytecode.F64Abs:
		return x &^ sign
	case bytecode.F64Neg:
		return x ^ sign
	case bytecode.F64Copysign:
		return x&^sign | y&sign
	}
	return math.Float64bits(computeFloat(op, fromF64(x), fromF64(y)))
}

func computeFloat(op bytecode.Op, x, y float64) float64 {
	switch op {
	case bytecode.F64Ceil:
		return math.Ceil(x)
	case bytecode.F64Floor:
		return math.Floor(x)
	case bytecode.F64Trunc:
		return math.Trunc(x)
	case bytecode.F64Nearest:
		return math.RoundToEven(x)
	case bytecode.F64Sqrt:
		return math.Sqrt(x)
	case bytecode.F64Add:
		return x + y
	case bytecode.F64Sub:
		return x - y
	case bytecode.F64Mul:
		return x * y
	case bytecode.F64Div:
		return x / y
	case bytecode.F64Min:
		return min(x, y)
	}
	return max(x, y)
}

// convert returns the result of a conversion, or false if it traps.
func convert(op bytecode.Op, x uint64) (uint64, bool) {
	switch op {
	case bytecode.F32ConvertI32S:
		return toF32(float32(int32(x))), true
	case bytecode.F32ConvertI64S:
		return toF32(float32(int64(x))), true
	case bytecode.F32ConvertI32U, bytecode.F32ConvertI64U:
		return toF32(float32(x)), true
	case bytecode.F32DemoteF64:
		return toF32(float32(fromF64(x))), true
	case bytecode.F64ConvertI32S:
		return math.Float64bits(float64(int32(x))), true
	case bytecode.F64ConvertI64S:
		return math.Float64bits(float64(int64(x))), true
	case bytecode.F64ConvertI32U, bytecode.F64ConvertI64U:
		return math.Float64bits(float64(x)), true
	case bytecode.F64PromoteF32:
		return math.Float64bits(fromF32(x)), true
	case bytecode.I32TruncF32S, bytecode.I32TruncF32U, bytecode.I32TruncF64S, bytecode.I32TruncF64U:
		return truncate(op-bytecode.I32TruncF32S+bytecode.I32TruncSatF32S, x)
	}
	return truncate(op-bytecode.I64TruncF32S+bytecode.I64TruncSatF32S, x)
}

// truncate returns the result of a saturating conversion, and whether the float is within the integer's
// range. Floats outside the range never reach Go's conversion, whose result for them depends on the
// processor.
func truncate(op bytecode.Op, x uint64) (n uint64, fits bool) {
	variant := op - bytecode.I32TruncSatF32S
	isUnsigned, isFromF64, isToI64 := variant&1 != 0, variant&2 != 0, variant&4 != 0

	f := fromF32(x)
	if isFromF64 {
		f = fromF64(x)
	}
	mask, span := uint64(math.MaxUint32), 0x1p32
	if isToI64 {
		mask, span = math.MaxUint64, 0x1p64
	}

	switch f = math.Trunc(f); {
	case math.IsNaN(f), isUnsigned && f < 0:
		return 0, false
	case isUnsigned && f >= span:
		return mask, false
	case isUnsigned:
		return uint64(f), true
	case f < -span/2:
		return mask/2 + 1, false
	case f >= span/2:
		return mask / 2, false
	}
	return uint64(int64(f)) & mask, true
}
