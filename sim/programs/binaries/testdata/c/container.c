// Like conformance.c, for what a server finds in a container: clocks, limits, an init and the network's tables.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define SHOW(call) show(#call, (long)(call))

static void show(const char *call, long result) {
	printf("%s = %ld %s\n", call, result, result == -1 ? strerror(errno) : "");
}

static void in_child(void (*part)(void)) {
	int status = -1;
	pid_t child = fork();
	if (!child) {
		part();
		_exit(0);
	}
	waitpid(child, &status, 0);
	SHOW(status & ~0x80);
}

static int has_line(const char *path, const char *part) {
	char line[512];
	int found = 0;
	FILE *f = fopen(path, "r");
	if (!f) return -1;
	while (!found && fgets(line, sizeof line, f)) found = strstr(line, part) != 0;
	fclose(f);
	return found;
}

static long read_clock(int id) {
	struct timespec t;
	clock_gettime(id, &t);
	return t.tv_sec * 1000000000 + t.tv_nsec;
}

static long monotonic(void) { return read_clock(CLOCK_MONOTONIC); }
static long processor(void) { return read_clock(CLOCK_THREAD_CPUTIME_ID); }
static long counter(void) { return __builtin_ia32_rdtsc(); }

static long usage(void) {
	struct rusage u;
	getrusage(RUSAGE_SELF, &u);
	return (u.ru_utime.tv_sec + u.ru_stime.tv_sec) * 1000000000 + (u.ru_utime.tv_usec + u.ru_stime.tv_usec) * 1000;
}

static int calibrates(long (*now)(void), long least) {
	for (long rounds = 16; rounds < 1 << 28; rounds *= 2) {
		long began = now();
		for (volatile long i = 0; i < rounds; i++) {}
		if (now() - began > least) return 1;
	}
	return 0;
}

static void clocks(void) {
	SHOW(calibrates(monotonic, 1000000));
	SHOW(calibrates(processor, 1000000));
	SHOW(calibrates(counter, 1000000));
	SHOW(calibrates(usage, 1000000));
	long began = processor();
	for (int i = 0; i < 100000; i++) monotonic();
	SHOW(processor() - began < 1000000000);
	SHOW(calibrates(monotonic, 1000));
	began = processor();
	usleep(100000);
	SHOW(processor() - began < 50000000);
}

static int set_soft(int resource, rlim_t to) {
	struct rlimit limit;
	getrlimit(resource, &limit);
	limit.rlim_cur = to;
	return setrlimit(resource, &limit);
}

static int listener(struct sockaddr_in *at, int backlog) {
	socklen_t length = sizeof *at;
	int fd = socket(AF_INET, SOCK_STREAM, 0);
	*at = (struct sockaddr_in){.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	bind(fd, (void *)at, length);
	listen(fd, backlog);
	getsockname(fd, (void *)at, &length);
	return fd;
}

static int dial(struct sockaddr_in *to) {
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
	connect(fd, (void *)to, sizeof *to);
	return fd;
}

static int connects(int fd, int ms) { return poll(&(struct pollfd){fd, POLLOUT}, 1, ms); }

static void inherited(void) {
	SHOW(sysconf(_SC_OPEN_MAX));
	SHOW(fcntl(100, F_GETFD));
}

static void descriptors(void) {
	struct sockaddr_in at;
	int server = listener(&at, 5);
	connects(dial(&at), 10000);
	dup2(1, 100);
	SHOW(set_soft(RLIMIT_NOFILE, 30));
	SHOW(has_line("/proc/self/limits", "Max open files            30 "));
	SHOW(dup2(1, 30));
	SHOW(fcntl(1, F_DUPFD, 30));
	for (int i = 0; i < 30; i++) dup(1);
	SHOW(socket(AF_INET, SOCK_STREAM, 0));
	SHOW(accept(server, 0, 0));
	in_child(inherited);
	SHOW(set_soft(RLIMIT_NOFILE, 31));
	SHOW(accept(server, 0, 0));
	SHOW(setrlimit(RLIMIT_NOFILE, &((struct rlimit){41, 40})));
	SHOW(setrlimit(RLIMIT_NOFILE, &((struct rlimit){40, 40})));
	setuid(65534); // unless it is no root anyway
	SHOW(setrlimit(RLIMIT_NOFILE, &((struct rlimit){40, 41})));
	SHOW(set_soft(RLIMIT_NPROC, 1));
	SHOW(fork());
}

static void file_size(void) {
	int fd = creat("limited", 0644);
	signal(SIGXFSZ, SIG_IGN);
	SHOW(set_soft(RLIMIT_CORE, 0));
	SHOW(set_soft(RLIMIT_FSIZE, 3));
	SHOW(write(fd, "hello", 5));
	SHOW(write(fd, "lo", 2));
	SHOW(ftruncate(fd, 4));
	SHOW(truncate("limited", 4));
	SHOW(fallocate(fd, 0, 0, 4));
	signal(SIGXFSZ, SIG_DFL);
	SHOW(write(fd, "lo", 2));
}

static void memory(void) {
	SHOW(set_soft(RLIMIT_STACK, 32 << 20));
	volatile char *deep = alloca(20 << 20);
	for (int i = (20 << 20) - 1; i >= 0; i -= 4096) deep[i] = 1;
	SHOW(set_soft(RLIMIT_AS, 200 << 20));
	SHOW(mmap(0, 300 << 20, PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
	SHOW(mmap(0, 10 << 20, PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) != MAP_FAILED);
}

static void orphans(void) {
	int is = 0, status = 0;
	pid_t reaper = getpid();
	SHOW(prctl(PR_SET_CHILD_SUBREAPER, 1));
	prctl(PR_GET_CHILD_SUBREAPER, &is);
	SHOW(is);
	if (!fork()) {
		pid_t parent = getpid();
		if (!fork()) _exit(1); // it is a zombie when it is adopted
		if (!fork()) {
			while (getppid() == parent) usleep(1000);
			_exit(getppid() == reaper ? 2 : 0);
		}
		usleep(10000);
		_exit(4);
	}
	int sum = 0;
	while (wait(&status) > 0) sum += WEXITSTATUS(status);
	SHOW(sum);
	prctl(PR_SET_NAME, "a name that is too long");
	SHOW(has_line("/proc/self/comm", "a name that is \n"));
}

static void interfaces(void) {
	int fd = socket(AF_INET, SOCK_DGRAM, 0);
	struct ifreq r = {"lo"}, missing = {"missing0"}, first[1] = {0};
	struct ifconf list = {sizeof first, (void *)first};
	char name[IF_NAMESIZE] = "";
	SHOW(ioctl(fd, SIOCGIFCONF, &list));
	if_indextoname(if_nametoindex("lo"), name);
	printf("%s %s %d\n", name, first[0].ifr_name, list.ifc_len);
	int requests[] = {SIOCGIFADDR, SIOCGIFNETMASK, SIOCGIFBRDADDR, SIOCGIFHWADDR, SIOCGIFFLAGS, SIOCGIFMTU, SIOCGIFMETRIC};
	for (int i = 0; i < sizeof requests / sizeof *requests; i++) {
		long value;
		memset(&r.ifr_addr, 0, sizeof r.ifr_addr);
		SHOW(ioctl(fd, requests[i], &r));
		memcpy(&value, &r.ifr_addr, sizeof value);
		SHOW(value);
		SHOW(ioctl(fd, requests[i], &missing));
	}
	SHOW(has_line("/proc/net/dev", "    lo: "));
	SHOW(has_line("/proc/net/route", "Iface\tDestination\t"));
}

static void backlogs(void) {
	struct sockaddr_in at;
	char line[100];
	int server = listener(&at, 1);
	SHOW(connects(dial(&at), 10000));
	SHOW(connects(dial(&at), 10000));
	int third = dial(&at);
	SHOW(connects(third, 100));
	sprintf(line, ": 0100007F:%04X 00000000:0000 0A 00000000:00000002 ", ntohs(at.sin_port));
	SHOW(has_line("/proc/net/tcp", line));
	char link[100] = "";
	long inode = -1;
	sprintf(line, "/proc/self/fd/%d", server);
	readlink(line, link, sizeof link - 1);
	SHOW(sscanf(link, "socket:[%ld]", &inode));
	sprintf(line, " 0 %ld ", inode);
	SHOW(has_line("/proc/net/tcp", line));
	accept(server, 0, 0);
	SHOW(connects(third, 20000));

	struct sockaddr_un name = {AF_UNIX, "backlog.socket"};
	server = socket(AF_UNIX, SOCK_STREAM, 0);
	bind(server, (void *)&name, sizeof name);
	listen(server, 1);
	SHOW(has_line("/proc/net/unix", " backlog.socket\n"));
	for (int i = 0; i < 3; i++) SHOW(connect(socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0), (void *)&name, sizeof name));
	if (!fork()) {
		usleep(10000);
		_exit(accept(server, 0, 0) < 0);
	}
	SHOW(connect(socket(AF_UNIX, SOCK_STREAM, 0), (void *)&name, sizeof name));
	wait(0);
}

int main(void) {
	setvbuf(stdout, 0, _IOLBF, 0);
	in_child(clocks);
	in_child(descriptors);
	in_child(file_size);
	in_child(memory);
	in_child(orphans);
	in_child(interfaces);
	in_child(backlogs);
}
