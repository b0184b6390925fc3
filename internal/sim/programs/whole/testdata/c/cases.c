// Does what only the simulator can show. The first argument chooses the case.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <fcntl.h>
#include <immintrin.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include <x86intrin.h>

static void chance(void) {
	unsigned long long hardware = 0, seed = 0, system;
	getrandom(&system, sizeof system, 0);
	while (!_rdrand64_step(&hardware)) {}
	while (!_rdseed64_step(&seed)) {}
	struct timespec now;
	clock_gettime(CLOCK_MONOTONIC, &now);
	printf("rdrand %llx\nrdseed %llx\ngetrandom %llx\nauxiliary %lx\n", hardware, seed, system, *(long *)getauxval(AT_RANDOM));
	printf("rdtsc %llx\nclock %ld.%ld\n", __rdtsc(), now.tv_sec, now.tv_nsec);
	printf("addresses %p %p %p %p\n", (void *)&now, malloc(1), malloc(1 << 20), (void *)chance);
}

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int balance;

// deposit has a lost update, between two locks and without a system call.
static void *deposit(void *work) {
	for (int i = 0; i < 50; i++) {
		usleep(1000);
		for (volatile long k = 0; k < (long)work; k++) {}
		pthread_mutex_lock(&lock);
		int seen = balance;
		pthread_mutex_unlock(&lock);
		pthread_mutex_lock(&lock);
		balance = seen + 1;
		pthread_mutex_unlock(&lock);
	}
	return 0;
}

static void race(long work) {
	pthread_t a, b;
	pthread_create(&a, 0, deposit, (void *)work), pthread_create(&b, 0, deposit, (void *)work);
	pthread_join(a, 0), pthread_join(b, 0);
	if (balance != 100) abort();
	pause();
}

__attribute__((noinline)) static void follow_null(void) { *(volatile int *)8 = 1; }

// escape tries to reach a real file and a real port, which the test has made for that.
static void escape(const char *file, int port) {
	char around[4096];
	snprintf(around, sizeof around, "/usr/../proc/self/root/../..%s", file);
	printf("%d %d %d\n", open(file, O_RDONLY), open(around, O_RDONLY), unlink(file));
	struct sockaddr_in at = {AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}};
	printf("%d\n", connect(socket(AF_INET, SOCK_STREAM, 0), (void *)&at, sizeof at));
}

static void *rest(void *unused) { return pause(), unused; }

// crowd makes many threads, and then computes without end.
static void crowd(int threads) {
	pthread_t one;
	for (int i = 0; i < threads; i++) {
		if (pthread_create(&one, 0, rest, 0)) abort();
	}
	puts("crowded"), fflush(stdout);
	for (volatile unsigned long sum = 0;; sum++) {}
}

// hold locks a robust mutex in a file, which an earlier start may have left.
static void hold(void) {
	int file = open("/var/lib/mutex", O_RDWR | O_CREAT, 0600), is_new = lseek(file, 0, SEEK_END) == 0;
	ftruncate(file, 4096);
	pthread_mutex_t *mutex = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
	pthread_mutexattr_t robust;
	pthread_mutexattr_init(&robust);
	pthread_mutexattr_setrobust(&robust, PTHREAD_MUTEX_ROBUST);
	pthread_mutexattr_setpshared(&robust, PTHREAD_PROCESS_SHARED);
	if (is_new) pthread_mutex_init(mutex, &robust);
	puts(strerror(pthread_mutex_lock(mutex))), fflush(stdout);
	pause();
}

// These have the symbols that compilers of C++ and Rust would give them.
void in_cpp(void) __asm__("_ZN4bank7AccountIlE7depositEi");
void in_rust(void) __asm__("_ZN4bank5serve17h0123456789abcdefE");
__attribute__((noinline)) void in_cpp(void) { abort(); }
__attribute__((noinline)) void in_rust(void) { in_cpp(); }

int main(int count, char **args) {
	if (!strcmp(args[1], "chance")) chance();
	if (!strcmp(args[1], "race")) race(count > 2 ? 10000 : 0);
	if (!strcmp(args[1], "escape")) escape(args[2], atoi(args[3]));
	if (!strcmp(args[1], "crowd")) crowd(atoi(args[2]));
	if (!strcmp(args[1], "hold")) hold();
	if (!strcmp(args[1], "unknown")) while (syscall(499) < 0) {}
	if (!strcmp(args[1], "refused")) while (syscall(SYS_perf_event_open, 0, 0, 0, 0, 0) < 0) {}
	if (!strcmp(args[1], "mangled")) in_rust();
	if (!strcmp(args[1], "child-crashes")) {
		if (!fork()) follow_null();
		wait(0);
		pause();
	}
	if (!strcmp(args[1], "computes")) {
		volatile unsigned long sum = 0;
		while (sum < 100000000) sum++;
		printf("%llx\n", __rdtsc());
	}
}
