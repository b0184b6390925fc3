// Does what only the simulator can show. The first argument chooses the case.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <cpuid.h>
#include <errno.h>
#include <fcntl.h>
#include <immintrin.h>
#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/sem.h>
#include <sys/stat.h>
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
	__asm__ volatile("rdrand %0; xor %%eax, %%eax; nop; nop; nop" : "=b"(hardware) : : "eax", "cc");
	printf("rdrand without a look at the carry flag %llx\n", hardware);
	printf("rdtsc %llx\nclock %ld.%ld\n", __rdtsc(), now.tv_sec, now.tv_nsec);
	printf("addresses %p %p %p %p\n", (void *)&now, malloc(1), malloc(1 << 20), (void *)chance);
}

// processor prints the number of the core, and whether it offers rdrand.
static void processor(void) {
	unsigned a, b, c, d;
	__cpuid(1, a, b, c, d);
	printf("%u %d\n", b >> 24, !!(c & bit_RDRND));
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

// resolve prints the address of a machine and the name of that address, and asks for a name that does not exist.
static void resolve(const char *name) {
	struct addrinfo *found, stream = {.ai_flags = AI_ADDRCONFIG, .ai_socktype = SOCK_STREAM};
	char address[64] = "", back[64] = "";
	if (getaddrinfo(name, "80", &stream, &found)) exit(1);
	getnameinfo(found->ai_addr, found->ai_addrlen, address, sizeof address, 0, 0, NI_NUMERICHOST);
	getnameinfo(found->ai_addr, found->ai_addrlen, back, sizeof back, 0, 0, NI_NAMEREQD);
	printf("%s %s %d\n", address, back, getaddrinfo("unknown", "80", &stream, &found) != 0);
}

static void outcome(int result) { puts(result < 0 ? strerror(errno) : "done"); }

// stranger begins as root, and tries as another user what only the owner may do.
static void stranger(void) {
	int set = semget(IPC_PRIVATE, 1, 0644);
	close(open("/tmp/root", O_CREAT, 0666));
	if (fork()) exit(wait(0) < 0);
	setgid(7), setuid(7);
	close(open("/tmp/own", O_CREAT, 0666));
	outcome(unlink("/tmp/root"));
	outcome(rename("/tmp/own", "/tmp/root"));
	outcome(unlink("/tmp/own"));
	outcome(kill(getppid(), SIGKILL));
	outcome(semctl(set, 0, GETVAL));
	outcome(semop(set, &(struct sembuf){0, 1, 0}, 1));
	outcome(semctl(set, 0, IPC_RMID));
	outcome(utimensat(AT_FDCWD, "/tmp/root", 0, 0));
	outcome(utimensat(AT_FDCWD, "/tmp", 0, 0)); // who may write may also set the present time, but no other
	outcome(utimensat(AT_FDCWD, "/tmp", (struct timespec[2]){0}, 0));
}

// listens accepts one connection at port 80, after a while.
static void listens(void) {
	sleep(5);
	int s = socket(AF_INET, SOCK_STREAM, 0);
	bind(s, (void *)&(struct sockaddr_in){AF_INET, htons(80)}, sizeof(struct sockaddr_in));
	listen(s, 1), accept(s, 0, 0), close(s), pause();
}

// dials tries the ports 80 and 81 of the first server in turn, without end.
static void dials(void) {
	for (int i = 0;; i++, sleep(1)) {
		int s = socket(AF_INET, SOCK_STREAM, 0);
		connect(s, (void *)&(struct sockaddr_in){AF_INET, htons(80 + i % 2), inet_addr("10.0.0.1")}, sizeof(struct sockaddr_in));
		close(s);
	}
}

// polls looks at a pipe without waiting, for ten seconds. If it works between two looks, it must not be delayed.
static void polls(int works) {
	int ends[2], rounds = 0;
	pipe(ends);
	struct pollfd readable = {ends[0], POLLIN};
	for (time_t end = time(0) + 10; time(0) < end && rounds < 10000; rounds++) {
		poll(&readable, 1, 0);
		if (works) access("/tmp", R_OK);
	}
	puts(rounds < 10000 ? "delayed" : "not delayed");
}

int main(int count, char **args) {
	if (!strcmp(args[1], "chance")) chance();
	if (!strcmp(args[1], "race")) race(count > 2 ? 10000 : 0);
	if (!strcmp(args[1], "escape")) escape(args[2], atoi(args[3]));
	if (!strcmp(args[1], "crowd")) crowd(atoi(args[2]));
	if (!strcmp(args[1], "hold")) hold();
	if (!strcmp(args[1], "resolve")) resolve(args[2]);
	if (!strcmp(args[1], "stranger")) stranger();
	if (!strcmp(args[1], "unknown-once")) outcome(syscall(499));
	if (!strcmp(args[1], "polls")) polls(count > 2);
	if (!strcmp(args[1], "processor")) processor();
	if (!strcmp(args[1], "unknown")) while (syscall(499) < 0) {}
	if (!strcmp(args[1], "listens")) listens();
	if (!strcmp(args[1], "dials")) dials();
	if (!strcmp(args[1], "retries")) for (int left = atoi(args[2]); left-- && syscall(499) < 0;) sleep(1);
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
