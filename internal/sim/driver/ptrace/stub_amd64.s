//go:build linux

#include "textflag.h"
#include "go_asm.h"

// The simulator never calls these functions. It copies them into the stub, where they follow C's calling convention.

// one makes the real system call that is in the registers, and stops.
TEXT one<>(SB), NOSPLIT|NOFRAME, $0
	SYSCALL
	BYTE $0xcc

// batch makes the real system calls from the address in BX up to that in R12, stores their results, and stops.
TEXT batch<>(SB), NOSPLIT|NOFRAME, $0
next:
	MOVQ realCall_number(BX), AX
	MOVQ realCall_args+0(BX), DI
	MOVQ realCall_args+8(BX), SI
	MOVQ realCall_args+16(BX), DX
	MOVQ realCall_args+24(BX), R10
	MOVQ realCall_args+32(BX), R8
	MOVQ realCall_args+40(BX), R9
	SYSCALL
	MOVQ AX, realCall_result(BX)
	ADDQ $realCall__size, BX
	CMPQ BX, R12
	JCS  next
	BYTE $0xcc

// READ_CLOCK lets a little time pass, and leaves the monotonic clock in AX and the shared page in R8. When the turn has
// lasted long enough, it jumps to the label ask, so that a loop which only watches the clock lets others run.
// clock.go explains the time that passes.
#define READ_CLOCK \
	MOVQ    $const_sharedAddress, R8;       \
	MOVQ    shared_readings(R8), DX;        \
	LEAQ    -const_plainReadings(DX), CX;   \
	INCQ    DX;                             \
	MOVL    $const_plainReadings, AX;       \
	CMPQ    CX, shared_mostDoublings(R8);   \
	CMOVQGE AX, DX;                         \
	XORL    AX, AX;                         \
	TESTQ   CX, CX;                         \
	CMOVQLT AX, CX;                         \
	MOVL    $const_clockCostNs, AX;         \
	SHLQ    CX, AX;                         \
	ADDQ    shared_now(R8), AX;             \
	CMPQ    AX, shared_turnEnd(R8);         \
	JGE     ask;                            \
	MOVQ    DX, shared_readings(R8);        \
	MOVQ    AX, shared_now(R8)

// SPLIT_SECONDS turns the nanoseconds in AX into seconds in AX and the rest in DX.
#define SPLIT_SECONDS \
	XORL DX, DX;          \
	MOVL $1000000000, CX; \
	DIVQ CX

TEXT clockGettime<>(SB), NOSPLIT|NOFRAME, $0
	CMPL DI, $8
	JCC  ask
	MOVL $const_fastClocks, AX
	BTL  DI, AX
	JCC  ask
	READ_CLOCK
	MOVL $const_wallClocks, CX
	BTL  DI, CX
	JCC  store
	ADDQ shared_wall(R8), AX

store:
	SPLIT_SECONDS
	MOVQ AX, 0(SI)
	MOVQ DX, 8(SI)
	XORL AX, AX
	RET

ask:
	MOVL $228, AX // clock_gettime
	SYSCALL
	RET

TEXT gettimeofday<>(SB), NOSPLIT|NOFRAME, $0
	TESTQ DI, DI
	JEQ   ask
	READ_CLOCK
	ADDQ  shared_wall(R8), AX
	SPLIT_SECONDS
	MOVQ  AX, 0(DI)
	IMULQ $274877907, DX // with the shift, this divides by 1000
	SHRQ  $38, DX
	MOVQ  DX, 8(DI)
	XORL  AX, AX
	RET

ask:
	MOVL $96, AX // gettimeofday
	SYSCALL
	RET

TEXT seconds<>(SB), NOSPLIT|NOFRAME, $0
	READ_CLOCK
	ADDQ  shared_wall(R8), AX
	SPLIT_SECONDS
	TESTQ DI, DI
	JEQ   done
	MOVQ  AX, (DI)

done:
	RET

ask:
	MOVL $201, AX // time
	SYSCALL
	RET

// lock runs before pthread_mutex_lock, and stops if the caller may be a slow place. See slow.go.
TEXT lock<>(SB), NOSPLIT|NOFRAME, $0
	MOVQ  $const_sharedAddress, R11
	MOVQ  (SP), AX
	IMULQ shared_slowFactor(R11), AX
	SHRQ  $32, AX
	CMPQ  AX, shared_slowBelow(R11)
	JCC   fast
	BYTE  $0xcc

fast:
	MOVQ $const_resumeAddress, AX
	JMP  AX

// func stubCode(into *[stubFunctions]*[functionBytes]byte)
TEXT ·stubCode(SB), NOSPLIT, $0-8
	MOVQ into+0(FP), DI
	LEAQ one<>(SB), AX
	MOVQ AX, (8*const_stubOne)(DI)
	LEAQ batch<>(SB), AX
	MOVQ AX, (8*const_stubBatch)(DI)
	LEAQ clockGettime<>(SB), AX
	MOVQ AX, (8*const_stubClockGettime)(DI)
	LEAQ gettimeofday<>(SB), AX
	MOVQ AX, (8*const_stubGettimeofday)(DI)
	LEAQ seconds<>(SB), AX
	MOVQ AX, (8*const_stubTime)(DI)
	LEAQ lock<>(SB), AX
	MOVQ AX, (8*const_stubLock)(DI)
	RET
