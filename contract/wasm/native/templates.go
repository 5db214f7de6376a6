package native

import "aergo/contract/wasm/bytecode"

// The templates use only instructions that every amd64 processor has, and these registers:
//
//	rax  the operand x, and the result    rdi  the frame         r10  the last frame that fits
//	rcx  the operand y                    rsi  the memory        r8   its size
//	rdx  an address, or a remainder       r9   the globals       rbx  the table
//	r11  Code.entries                     r12  Code.text
//
// Writing eax clears the upper half of rax, as bytecode demands for values of 32 bits.
const (
	wide = "\x48" // a prefix: the next instruction has operands of 64 bits

	testX     = "\x85\xc0" // test eax, eax
	testY     = "\x85\xc9" // test ecx, ecx
	compare   = "\x39\xc8" // cmp eax, ecx
	truncateX = "\x89\xc0" // mov eax, eax
	remainder = "\x89\xd0" // mov eax, edx

	// dispatch jumps to the machine code of the bytecode instruction whose number is in rax. It returns to
	// the interpreter if machine code cannot be entered at that instruction.
	dispatch = "\x41\x8b\x0c\x83" + // mov ecx, [r11+4*rax]
		testY + "\x75\x01" + "\xc3" + // jnz +1; ret
		"\x4c\x01\xe1" + "\xff\xe1" // add rcx, r12; jmp rcx
)

// condition is a condition code of the processor.
type condition byte

const (
	below          condition = 0x2
	aboveOrEqual   condition = 0x3
	equal          condition = 0x4
	notEqual       condition = 0x5
	belowOrEqual   condition = 0x6
	above          condition = 0x7
	negative       condition = 0x8
	less           condition = 0xc
	greaterOrEqual condition = 0xd
	lessOrEqual    condition = 0xe
	greater        condition = 0xf
)

// comparisons holds the condition code of each comparison instruction, indexed by the instruction's opcode
// minus I32Eqz or I64Eqz.
var comparisons = [...]condition{
	equal, equal, notEqual, less, below, greater, above, lessOrEqual, belowOrEqual, greaterOrEqual, aboveOrEqual,
}

// arithmetic holds the machine code of the operations that cannot trap. Shifts need no extra code: like
// WebAssembly, the processor takes the shift count modulo the operand's width.
var arithmetic = [256]string{
	bytecode.I32Add: "\x01\xc8", bytecode.I64Add: wide + "\x01\xc8", // add eax, ecx
	bytecode.I32Sub: "\x29\xc8", bytecode.I64Sub: wide + "\x29\xc8", // sub eax, ecx
	bytecode.I32Mul: "\x0f\xaf\xc1", bytecode.I64Mul: wide + "\x0f\xaf\xc1", // imul eax, ecx
	bytecode.I32And: "\x21\xc8", bytecode.I64And: wide + "\x21\xc8", // and eax, ecx
	bytecode.I32Or: "\x09\xc8", bytecode.I64Or: wide + "\x09\xc8", // or eax, ecx
	bytecode.I32Xor: "\x31\xc8", bytecode.I64Xor: wide + "\x31\xc8", // xor eax, ecx
	bytecode.I32Shl: "\xd3\xe0", bytecode.I64Shl: wide + "\xd3\xe0", // shl eax, cl
	bytecode.I32ShrS: "\xd3\xf8", bytecode.I64ShrS: wide + "\xd3\xf8", // sar eax, cl
	bytecode.I32ShrU: "\xd3\xe8", bytecode.I64ShrU: wide + "\xd3\xe8", // shr eax, cl
	bytecode.I32Rotl: "\xd3\xc0", bytecode.I64Rotl: wide + "\xd3\xc0", // rol eax, cl
	bytecode.I32Rotr: "\xd3\xc8", bytecode.I64Rotr: wide + "\xd3\xc8", // ror eax, cl

	bytecode.I32Extend8S: "\x0f\xbe\xc0", bytecode.I64Extend8S: wide + "\x0f\xbe\xc0", // movsx eax, al
	bytecode.I32Extend16S: "\x0f\xbf\xc0", bytecode.I64Extend16S: wide + "\x0f\xbf\xc0", // movsx eax, ax
	bytecode.I64ExtendI32S: wide + "\x63\xc0", bytecode.I64Extend32S: wide + "\x63\xc0", // movsxd rax, eax
	bytecode.I32WrapI64: truncateX,
}

const (
	divideUnsigned32 = "\x31\xd2" + "\xf7\xf1"           // xor edx, edx; div ecx
	divideUnsigned64 = "\x31\xd2" + wide + "\xf7\xf1"    // xor edx, edx; div rcx
	divideSigned32   = "\x99" + "\xf7\xf9"               // cdq; idiv ecx
	divideSigned64   = wide + "\x99" + wide + "\xf7\xf9" // cqo; idiv rcx
)

// divisions holds the machine code for each division and remainder operation. These operations fault for some
// divisors.
var divisions = [256]string{
	bytecode.I32DivU: divideUnsigned32, bytecode.I32RemU: divideUnsigned32 + remainder,
	bytecode.I32DivS: divideSigned32, bytecode.I32RemS: divideSigned32 + remainder,
	bytecode.I64DivU: divideUnsigned64, bytecode.I64RemU: divideUnsigned64 + wide + remainder,
	bytecode.I64DivS: divideSigned64, bytecode.I64RemS: divideSigned64 + wide + remainder,
}

// accesses has the opcodes of loads into rax and of stores from rcx, without their operands.
var accesses = [256]string{
	bytecode.I32Load: "\x8b", bytecode.F32Load: "\x8b", bytecode.I64Load32U: "\x8b", // mov eax, dword
	bytecode.I64Load: wide + "\x8b", bytecode.F64Load: wide + "\x8b", // mov rax, qword
	bytecode.I32Load8U: "\x0f\xb6", bytecode.I64Load8U: "\x0f\xb6", // movzx eax, byte
	bytecode.I32Load16U: "\x0f\xb7", bytecode.I64Load16U: "\x0f\xb7", // movzx eax, word
	bytecode.I32Load8S: "\x0f\xbe", bytecode.I64Load8S: wide + "\x0f\xbe", // movsx eax, byte
	bytecode.I32Load16S: "\x0f\xbf", bytecode.I64Load16S: wide + "\x0f\xbf", // movsx eax, word
	bytecode.I64Load32S: wide + "\x63", // movsxd rax, dword

	bytecode.I32Store: "\x89", bytecode.F32Store: "\x89", bytecode.I64Store32: "\x89", // mov dword, ecx
	bytecode.I64Store: wide + "\x89", bytecode.F64Store: wide + "\x89", // mov qword, rcx
	bytecode.I32Store8: "\x88", bytecode.I64Store8: "\x88", // mov byte, cl
	bytecode.I32Store16: "\x66\x89", bytecode.I64Store16: "\x66\x89", // mov word, cx
}
