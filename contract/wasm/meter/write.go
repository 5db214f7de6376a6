package meter

import (
	"encoding/binary"
	"strconv"
)

// functionType is the marker that precedes a signature.
const functionType = 0x60

// section collects the encoded entries of one section of a WebAssembly module.
type section struct {
	count   int
	entries []byte
}

func (s *section) add(entry []byte) { s.count, s.entries = s.count+1, append(s.entries, entry...) }

func (s *section) appendTo(dst []byte) []byte { return append(appendIndex(dst, s.count), s.entries...) }

// meteredIndex returns a function's index in the metered module, where the meter's host function is inserted
// as import 0. All other additions come after the module's own entries, where no index in valid code can
// reach them.
func meteredIndex(function int) int { return function + 1 }

func (w *rewriter) fuelGlobal() int  { return len(w.globals) }
func (w *rewriter) stackGlobal() int { return len(w.globals) + 1 }

// addType adds a type to the metered module, and returns its index.
func (w *rewriter) addType(s Signature) int {
	entry := []byte{functionType}
	for _, types := range [...][]Type{s.Parameters, s.Results} {
		entry = appendIndex(entry, len(types))
		for _, t := range types {
			entry = append(entry, byte(t))
		}
	}
	w.out[sectionType].add(entry)
	return w.out[sectionType].count - 1
}

func (w *rewriter) addExport(name string, kind byte, index int) {
	w.out[sectionExport].add(appendIndex(append(appendSized(nil, []byte(name)), kind), index))
}

// assemble returns the metered module.
func (w *rewriter) assemble() []byte {
	for i, t := range append([]int{w.addType(Signature{})}, w.functions[:len(w.Imports)]...) {
		entry := appendSized(appendSized(nil, []byte(HostModule)), []byte(strconv.Itoa(i)))
		w.out[sectionImport].add(appendIndex(append(entry, kindFunction), t))
	}
	for i, name := range [...]string{Fuel, Stack} {
		w.out[sectionGlobal].add([]byte{byte(I64), 1, opI64Const, 0, opEnd})
		w.addExport(name, kindGlobal, w.fuelGlobal()+i)
	}

	code := []byte(header)
	for id, s := range w.out {
		if s.count > 0 {
			code = appendSized(append(code, byte(id)), s.appendTo(nil))
		}
	}
	return code
}

func appendIndex(dst []byte, n int) []byte { return binary.AppendUvarint(dst, uint64(n)) }

func appendSized(dst, content []byte) []byte {
	return append(appendIndex(dst, len(content)), content...)
}

func appendSigned(dst []byte, n int64) []byte {
	for ; n < -64 || n >= 64; n >>= 7 {
		dst = append(dst, byte(n)|0x80)
	}
	return append(dst, byte(n)&0x7f)
}

func appendLimits(dst []byte, least, most uint32) []byte {
	return appendIndex(appendIndex(append(dst, 1), int(least)), int(most))
}

// appendSegmentOffset appends the beginning of an active segment.
func appendSegmentOffset(dst []byte, offset uint32) []byte {
	return append(appendSigned(append(dst, 0, opI32Const), int64(int32(offset))), opEnd)
}

// code is a sequence of encoded instructions.
type code []byte

func (c code) op(ops ...byte) code          { return append(c, ops...) }
func (c code) with(op byte, index int) code { return appendIndex(append(c, op), index) }
func (c code) i64(n int) code               { return appendSigned(append(c, opI64Const), int64(n)) }

// adjustGlobal appends code that adds n to a global or subtracts it, depending on op.
func (c code) adjustGlobal(global int, op byte, n int) code {
	return c.with(opGlobalGet, global).i64(n).op(op).with(opGlobalSet, global)
}

// callHostIfNegative appends code that calls the host if the i64 on top of the stack is negative.
func (c code) callHostIfNegative() code {
	return c.i64(0).op(opI64LtS, opIf, byte(noType), opCall, 0, opEnd)
}
