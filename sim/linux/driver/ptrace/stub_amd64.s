//go:build linux

#include "textflag.h"
#include "go_asm.h"

// The simulator never calls these functions. It copies them into the stub, where they follow C's calling convention.

// REGISTERS applies a macro to the general registers except R11 and SP, with their offsets in a unix.PtraceRegs.
#define REGISTERS(do) \
	do(R15, 0); do(R14, 8); do(R13, 16); do(R12, 24); do(BP, 32); do(BX, 40); do(R10, 56); \
	do(R9, 64); do(R8, 72); do(AX, 80); do(CX, 88); do(DX, 96); do(SI, 104); do(DI, 112)

#define R11_OFFSET 48
#define FLAGS_OFFSET 144
#define SP_OFFSET 152

#define SAVE(register, offset) MOVQ register, (parking_regs+offset)(R11)
#define RESTORE(register, offset) MOVQ (parking_regs+offset)(R11), register

// FUTEX calls futex for the word at DI, with the value in DX.
#define FUTEX(operation) \
	MOVL $202, AX;      \
	MOVL operation, SI; \
	XORL R10, R10;      \
	SYSCALL

// R11 points to shared.parking in the next three functions. None touches the thread's stack. See park.go and memory.go.
#define EXCHANGE (shared_exchange-shared_parking)

// park saves the registers. At a redirected call, it also makes the copies that the simulator wishes for.
TEXT park<>(SB), NOSPLIT|NOFRAME, $0
	MOVQ $const_parkingAddress, R11
	REGISTERS(SAVE)
	SAVE(SP, SP_OFFSET)
	LEAQ (parking_regs+FLAGS_OFFSET+8)(R11), SP
	BYTE $0x9c                                      // pushfq
	CLD
	MOVQ $const_parkAddress, R12
	CMPQ CX, R12
	JEQ  done                                       // it comes from the stub
	ANDL $(const_callNumbers-1), AX
	LEAQ (EXCHANGE+exchange_wishes)(R11)(AX*8), AX
	LEAQ (EXCHANGE+exchange_copies)(R11), BX
	MOVL $const_copiesPerCall, R8

next:
	MOVWLZX copyWish_register(AX), SI
	MOVQ    parking_regs(R11)(SI*1), SI
	MOVQ    SI, memoryCopy_address(BX)
	XORL    DX, DX
	CMPQ    SI, $const_lowestAddress
	JLT     copied
	MOVL    SI, DX
	ORL     $-const_pageBytes, DX
	NEGL    DX                          // the rest of the page
	MOVWLZX copyWish_bytes(AX), CX
	CMPL    CX, DX
	CMOVLLT CX, DX
	MOVL    DX, CX
	LEAQ    memoryCopy_data(BX), DI
	REP; MOVSB

copied:
	MOVQ DX, memoryCopy_bytes(BX)
	ADDQ $copyWish__size, AX
	ADDQ $memoryCopy__size, BX
	DECL R8
	JNE  next

done:
	MOVQ $const_sleepAddress, AX
	JMP  AX

// sleep tells the simulator that the registers are saved, and then stops, or sleeps until its futex has its id.
TEXT sleep<>(SB), NOSPLIT|NOFRAME, $0
	MOVL  parking_thread(R11), BX
	MOVL  BX, AX
	ANDL  $(const_futexCount-1), AX
	LEAQ  (shared_futexes-shared_parking)(R11)(AX*4), R12
	MOVL  $0, (R12)
	LEAQ  parking_state(R11), DI
	MOVL  $const_stateSaved, AX
	XCHGL AX, (DI)                 // from here on, another thread may use the shared memory
	TESTL BX, BX
	JEQ   stop
	CMPL  AX, $const_stateAwaited
	JNE   again
	MOVL  $1, DX
	FUTEX($const_futexWake)

again:
	MOVQ R12, DI
	MOVL (DI), DX
	CMPL DX, BX
	JEQ  woken
	FUTEX($const_futexWait)
	JMP  again

woken:
	MOVQ $const_unparkAddress, AX
	JMP  AX

stop:
	BYTE $0xcc

// unpark carries out the simulator's writes, and goes on with its registers.
TEXT unpark<>(SB), NOSPLIT|NOFRAME, $0
	MOVQ $const_parkingAddress, R11
	LEAQ (EXCHANGE+exchange_writes)(R11), AX
	MOVQ (EXCHANGE+exchange_writeBytes)(R11), BX
	ADDQ AX, BX

next:
	CMPQ AX, BX
	JCC  written
	MOVQ 0(AX), DI
	MOVQ 8(AX), CX
	LEAQ 16(AX), SI
	LEAQ (SI)(CX*1), AX
	REP; MOVSB
	JMP  next

written:
	LEAQ (parking_regs+FLAGS_OFFSET)(R11), SP
	BYTE $0x9d                                // popfq
	REGISTERS(RESTORE)
	RESTORE(SP, SP_OFFSET)
	RESTORE(R11, R11_OFFSET)
	JMP  CX

// one makes the real system call that is in the registers, and parks.
TEXT one<>(SB), NOSPLIT|NOFRAME, $0
	SYSCALL
	MOVQ $const_parkAddress, CX
	JMP  CX

// batch makes the real system calls from the address in BX up to that in R12, stores their results, and parks.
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
	MOVQ $const_parkAddress, CX
	JMP  CX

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
	LEAQ park<>(SB), AX
	MOVQ AX, (8*const_stubPark)(DI)
	LEAQ sleep<>(SB), AX
	MOVQ AX, (8*const_stubSleep)(DI)
	LEAQ unpark<>(SB), AX
	MOVQ AX, (8*const_stubUnpark)(DI)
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
