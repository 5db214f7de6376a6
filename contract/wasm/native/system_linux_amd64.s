#include "go_asm.h"
#include "textflag.h"

// func enter(r *registers) uint32
//
// Machine code changes only AX, CX, DX and DI, and puts nothing on the goroutine's stack.
TEXT ·enter(SB), NOSPLIT, $8-12
	MOVQ r+0(FP), AX
	MOVQ registers_frame(AX), DI
	MOVQ registers_lastFrame(AX), R10
	MOVQ registers_memory(AX), SI
	MOVQ registers_memoryBytes(AX), R8
	MOVQ registers_globals(AX), R9
	MOVQ registers_table(AX), BX
	MOVQ registers_entries(AX), R11
	MOVQ registers_text(AX), R12
	MOVQ registers_target(AX), AX
	CALL AX

	MOVQ r+0(FP), CX
	MOVQ DI, registers_frame(CX)
	MOVL AX, ret+8(FP)
	RET
