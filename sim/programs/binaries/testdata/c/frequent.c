// Repeats system calls until the driver redirects them, in the situations in which that could show.
#define _GNU_SOURCE
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

static int ends[2];

static void send_byte(int unused) { write(ends[1], "s", 1); }

static void *interrupt(void *thread) {
	usleep(1000);
	pthread_kill((pthread_t)thread, SIGUSR1);
	return 0;
}

static void restarts(void) {
	char got = 0;
	pthread_t other;
	pthread_create(&other, 0, interrupt, (void *)pthread_self());
	assert(read(ends[0], &got, 1) == 1 && got == 's');
	pthread_join(other, 0);
}

static void borders(void) {
	char *pages = mmap(0, 8192, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0), *second = pages + 4096;
	write(ends[1], "abcd", 4);
	assert(read(ends[0], second - 2, 4) == 4 && write(ends[1], second - 2, 4) == 4);
	assert(read(ends[0], pages, 4) == 4 && !strcmp(pages, "abcd"));
	assert(syscall(SYS_getpid) == getpid() && !syscall(SYS_mprotect, second, 4096, PROT_NONE));
	assert(write(ends[1], second, 1) < 0 && errno == EFAULT);
	assert(write(ends[1], second - 1, 1) == 1);
	read(ends[0], second, 1); // it must not crash
	assert(!syscall(SYS_munmap, pages, 8192));
}

// A child reads into memory that its parent sees.
static void shares(void) {
	char *shared = mmap(0, 1, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	static volatile char borrowed;
	borrowed = 0;
	write(ends[1], "fv", 2);
	if (!fork()) _exit(read(ends[0], shared, 1));
	wait(0);
	if (!vfork()) _exit(read(ends[0], (char *)&borrowed, 1));
	wait(0);
	assert(*shared == 'f' && borrowed == 'v');
}

// With an argument, it prints whether the code of any of these functions has changed.
int main(int count, char **args) {
	void *functions[] = {read, write, getpid, syscall};
	char before[4][128];
	int changed = 0;
	for (int i = 0; i < 4; i++) memcpy(before[i], functions[i], 128);
	pipe(ends);
	sigaction(SIGUSR1, &(struct sigaction){.sa_handler = send_byte, .sa_flags = SA_RESTART}, 0);
	for (int i = 0; i < 16; i++) restarts(), borders(), shares();
	for (int i = 0; i < 4; i++) changed |= memcmp(before[i], functions[i], 128);
	if (count > 1) puts(changed ? "redirected" : "unchanged");
}
