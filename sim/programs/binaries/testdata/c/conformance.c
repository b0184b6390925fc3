// Prints what system calls do. The test runs it on real Linux and in the simulator, in an empty folder, and compares.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <pwd.h>
#include <semaphore.h>
#include <setjmp.h>
#include <signal.h>
#include <spawn.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/select.h>
#include <sys/sem.h>
#include <sys/sendfile.h>
#include <sys/shm.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#define SHOW(call) show(#call, (long)(call))

static void show(const char *call, long result) {
	printf("%s = %ld %s\n", call, result, result == -1 ? strerror(errno) : "");
}

static int status_of(pid_t child) {
	int status = -1;
	waitpid(child, &status, 0);
	return status & ~0x80; // without the bit for a core dump
}

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static int total;
static __thread int own;
static volatile int flag;

static void *add(void *amount) {
	own = (int)(long)amount;
	usleep(1000);
	pthread_mutex_lock(&lock);
	total += own;
	pthread_cond_broadcast(&changed);
	pthread_mutex_unlock(&lock);
	return amount;
}

static void *raise_flag(void *unused) {
	usleep(1000);
	flag = 1;
	return unused;
}

static int locked_flag(void) {
	pthread_mutex_lock(&lock);
	int seen = flag;
	pthread_mutex_unlock(&lock);
	return seen;
}

static void threads(void) {
	pthread_t all[4];
	for (long i = 0; i < 4; i++) pthread_create(&all[i], 0, add, (void *)(i + 1));
	pthread_mutex_lock(&lock);
	while (total < 10) pthread_cond_wait(&changed, &lock);
	struct timespec soon;
	clock_gettime(CLOCK_REALTIME, &soon);
	SHOW(pthread_cond_timedwait(&changed, &lock, &soon));
	pthread_mutex_unlock(&lock);
	for (int i = 0; i < 4; i++) {
		void *result;
		pthread_join(all[i], &result);
		SHOW(result);
	}
	pthread_create(&all[0], 0, raise_flag, 0);
	while (!flag) {} // this has no system call
	SHOW(pthread_join(all[0], 0));
	flag = 0;
	pthread_create(&all[0], 0, raise_flag, 0);
	while (!locked_flag()) {}
	pthread_join(all[0], 0);
	pthread_attr_t attributes;
	SHOW(pthread_getattr_np(pthread_self(), &attributes));
}

static void processes(char *self) {
	pid_t child = fork();
	if (!child) {
		total = 0;
		_exit(3);
	}
	SHOW(status_of(child));
	SHOW(total);
	SHOW(waitpid(-1, 0, WNOHANG));

	int kept = open("/dev/null", O_RDONLY), closed = open("/dev/null", O_RDONLY | O_CLOEXEC);
	dup2(kept, 50);
	dup3(closed, 51, O_CLOEXEC);
	posix_spawn(&child, self, 0, 0, (char *[]){"other", "child", 0}, (char *[]){"WORD=hello", 0});
	SHOW(status_of(child));
	SHOW(posix_spawn(&child, "./missing", 0, 0, (char *[]){"x", 0}, 0));

	int script = open("script", O_WRONLY | O_CREAT, 0755);
	dprintf(script, "#!/bin/sh -e\nexit $1\n");
	close(script);
	if (!(child = vfork())) execl("./script", "script", "9", (char *)0), _exit(1);
	siginfo_t info;
	SHOW(waitid(P_PID, child, &info, WEXITED | WNOWAIT));
	SHOW(info.si_status);
	SHOW(status_of(child));
	chmod("script", 0644);
	SHOW(execl("./script", "script", (char *)0));

	if (!(child = fork())) setpgid(0, 0), pause();
	setpgid(child, child);
	SHOW(kill(-child, SIGTERM));
	SHOW(status_of(child));
	SHOW(kill(child, 0));
}

static volatile int handled;
static sigjmp_buf back;
static char other_stack[1 << 16];

static void count(int signal) { handled += signal; }

static void recover(int signal, siginfo_t *info, void *context) {
	char here;
	(void)context;
	SHOW(info->si_addr);
	SHOW(&here > other_stack && &here < other_stack + sizeof other_stack);
	siglongjmp(back, signal);
}

static void alarm_soon(void) { setitimer(ITIMER_REAL, &(struct itimerval){.it_value.tv_usec = 100000}, 0); }

static void signals(void) {
	int ends[2];
	char byte;
	pipe(ends);
	sigaction(SIGALRM, &(struct sigaction){.sa_handler = count}, 0);
	alarm_soon();
	SHOW(read(ends[0], &byte, 1));
	sigaction(SIGALRM, &(struct sigaction){.sa_handler = count, .sa_flags = SA_RESTART}, 0);
	pid_t child = fork();
	if (!child) usleep(300000), _exit(write(ends[1], "x", 1));
	alarm_soon();
	SHOW(read(ends[0], &byte, 1));
	SHOW(status_of(child));

	sigset_t set, none, pending;
	sigemptyset(&none), sigemptyset(&set), sigaddset(&set, SIGUSR1);
	signal(SIGUSR1, count);
	sigprocmask(SIG_BLOCK, &set, 0);
	raise(SIGUSR1), raise(SIGUSR1);
	sigpending(&pending);
	SHOW(sigismember(&pending, SIGUSR1));
	SHOW(sigsuspend(&none));
	SHOW(sigtimedwait(&set, 0, &(struct timespec){0, 1000}));
	kill(getpid(), SIGUSR1);
	SHOW(sigwaitinfo(&set, 0));
	struct signalfd_siginfo got;
	int fd = signalfd(-1, &set, SFD_NONBLOCK);
	SHOW(read(fd, &got, sizeof got));
	kill(getpid(), SIGUSR1);
	SHOW(poll(&(struct pollfd){fd, POLLIN}, 1, 1000));
	SHOW(read(fd, &got, sizeof got) + got.ssi_signo);
	timer_t timer;
	timer_create(CLOCK_MONOTONIC, &(struct sigevent){.sigev_value.sival_ptr = &timer, .sigev_signo = SIGUSR1}, &timer);
	timer_settime(timer, 0, &(struct itimerspec){.it_value.tv_nsec = 1000000}, 0);
	siginfo_t info;
	SHOW(sigwaitinfo(&set, &info) + (info.si_value.sival_ptr == &timer));
	SHOW(timer_delete(timer));
	SHOW(handled);

	sigaltstack(&(stack_t){other_stack, 0, sizeof other_stack}, 0);
	sigaction(SIGSEGV, &(struct sigaction){.sa_sigaction = recover, .sa_flags = SA_SIGINFO | SA_ONSTACK | SA_RESETHAND}, 0);
	if (!sigsetjmp(back, 1)) *(volatile int *)24 = 1;

	close(ends[0]);
	if (!(child = fork())) _exit(write(ends[1], "x", 1));
	SHOW(status_of(child));
	signal(SIGPIPE, SIG_IGN);
	SHOW(write(ends[1], "x", 1));
}

static int events_of(int epoll) {
	struct epoll_event event = {0};
	epoll_wait(epoll, &event, 1, 0);
	return (int)event.events;
}

static int polled(int fd) {
	struct pollfd one = {fd, POLLIN | POLLOUT | POLLRDHUP};
	poll(&one, 1, 0);
	return one.revents;
}

static void waiting(void) {
	int epoll = epoll_create1(0), pair[2], unread;
	static char data[1 << 20];
	socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair);
	SHOW(epoll_ctl(epoll, EPOLL_CTL_ADD, pair[0], &(struct epoll_event){EPOLLIN}));
	SHOW(epoll_ctl(epoll, EPOLL_CTL_ADD, pair[0], &(struct epoll_event){EPOLLIN}));
	SHOW(epoll_ctl(epoll, EPOLL_CTL_ADD, open("script", O_RDONLY), &(struct epoll_event){EPOLLIN}));
	SHOW(events_of(epoll));
	write(pair[1], "abc", 3);
	SHOW(events_of(epoll) + 100 * events_of(epoll));
	SHOW(polled(epoll));
	SHOW(ioctl(pair[0], FIONREAD, &unread) + unread);
	epoll_ctl(epoll, EPOLL_CTL_MOD, pair[0], &(struct epoll_event){EPOLLIN | EPOLLONESHOT});
	SHOW(events_of(epoll));
	write(pair[1], "d", 1);
	SHOW(events_of(epoll));
	read(pair[0], data, sizeof data);
	epoll_ctl(epoll, EPOLL_CTL_MOD, pair[0], &(struct epoll_event){EPOLLOUT | EPOLLET});
	SHOW(events_of(epoll));
	SHOW(events_of(epoll));
	while (write(pair[0], data, sizeof data) > 0) {}
	SHOW(events_of(epoll));
	while (read(pair[1], data, sizeof data) > 0) {}
	SHOW(events_of(epoll));
	shutdown(pair[1], SHUT_WR);
	SHOW(polled(pair[0]));
	close(pair[1]);
	SHOW(polled(pair[0]));
	close(pair[0]);
	SHOW(events_of(epoll));

	pipe2(pair, O_NONBLOCK);
	while ((unread = write(pair[1], data, 1000)) == 1000) {}
	SHOW(unread);

	uint64_t value = 2;
	int event = eventfd(0, EFD_NONBLOCK), timer = timerfd_create(CLOCK_MONOTONIC, 0);
	SHOW(read(event, &value, 8));
	write(event, &value, 8), write(event, &value, 8);
	SHOW(polled(event));
	SHOW((read(event, &value, 8), value));
	timerfd_settime(timer, 0, &(struct itimerspec){.it_value.tv_nsec = 1000000}, 0);
	fd_set set;
	FD_ZERO(&set);
	FD_SET(event, &set);
	FD_SET(timer, &set);
	SHOW(select(timer + 1, &set, 0, 0, 0));
	SHOW(FD_ISSET(event, &set) + 2 * FD_ISSET(timer, &set));
	SHOW((read(timer, &value, 8), value));
}

static void memory(void) {
	sem_t *both = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	sem_init(both, 1, 0);
	int segment = shmget(IPC_PRIVATE, 100, 0600), *counter = shmat(segment, 0, 0);
	char name[64], other[64];
	sprintf(name, "/lockstep-conformance-%d", getpid());
	int file = shm_open(name, O_RDWR | O_CREAT | O_EXCL, 0600);
	SHOW(ftruncate(file, 4096));
	sprintf(other, "%s-semaphore", name);
	sem_t *named = sem_open(other, O_CREAT, 0600, 0);
	pid_t child = fork();
	if (!child) {
		strcpy(mmap(0, 4096, PROT_WRITE, MAP_SHARED, shm_open(name, O_RDWR, 0), 0), "shared");
		*counter = 42;
		usleep(1000);
		sem_post(both);
		_exit(sem_wait(named));
	}
	SHOW(sem_wait(both) + *counter);
	struct shmid_ds state;
	SHOW(shmctl(segment, IPC_STAT, &state) + state.shm_nattch);
	SHOW(shmctl(segment, IPC_RMID, 0));
	sem_post(named);
	SHOW(status_of(child));
	char text[8] = "";
	SHOW(pread(file, text, 6, 0));
	puts(text);
	SHOW(flock(file, LOCK_EX) + flock(shm_open(name, O_RDWR, 0), LOCK_EX | LOCK_NB));
	SHOW(shm_unlink(name) + sem_unlink(other));
	SHOW(shm_open(name, O_RDWR, 0));

	char *large = malloc(1 << 20);
	strcpy(large, "moved");
	free(malloc(1 << 20));
	puts(realloc(large, 64 << 20));
}

static int change(int set, int number, int delta, int flags) { return semop(set, &(struct sembuf){number, delta, flags}, 1); }

static void semaphores(void) {
	key_t key = 0x4c000000 + getpid();
	SHOW(semget(key, 1, 0));
	SHOW(semget(key, 0, IPC_CREAT | 0600));
	int set = semget(key, 2, IPC_CREAT | IPC_EXCL | 0600);
	SHOW(semget(key, 2, IPC_CREAT | IPC_EXCL | 0600));
	SHOW(semget(key, 3, 0));
	SHOW(semget(key, 0, 0) == set);
	unsigned short values[2] = {1, 0};
	struct semid_ds state;
	SHOW(semctl(set, 0, SETALL, values));
	SHOW(semctl(set, 0, IPC_STAT, &state) + state.sem_nsems + 10 * (state.sem_otime != 0) + 100 * state.sem_perm.mode);
	state.sem_perm.mode = 0640;
	SHOW(semctl(set, 0, IPC_SET, &state));
	SHOW(semop(set, (struct sembuf[]){{0, -1, 0}, {1, -1, IPC_NOWAIT}}, 2));
	SHOW(semop(set, (struct sembuf[]){{1, 2, 0}, {1, -2, 0}, {1, 0, 0}}, 3));
	SHOW(semctl(set, 0, IPC_STAT, &state) + 10 * (state.sem_otime != 0) + 100 * state.sem_perm.mode);
	SHOW(semctl(set, 0, GETVAL));
	SHOW(change(set, 2, 1, 0));
	SHOW(change(set, 0, 32767, 0));
	SHOW(semctl(set, 0, SETVAL, 32768));
	SHOW(semctl(set, 2, GETVAL));
	SHOW(semtimedop(set, &(struct sembuf){1, -1, 0}, 1, &(struct timespec){0, 1000000}));
	alarm_soon(); // its handler has SA_RESTART
	SHOW(change(set, 1, -1, 0));

	pid_t holder = fork();
	if (!holder) {
		change(set, 0, -1, SEM_UNDO);
		if (!fork()) _exit(0); // this one undoes nothing
		wait(0);
		_exit(change(set, 1, -1, 0));
	}
	SHOW(change(set, 0, 0, 0));
	while (semctl(set, 1, GETNCNT) != 1) usleep(1000);
	SHOW(semctl(set, 0, GETVAL) + 10 * semctl(set, 1, GETZCNT));
	pid_t next = fork();
	if (!next) _exit(change(set, 0, -1, 0));
	while (semctl(set, 0, GETNCNT) != 1) usleep(1000);
	kill(holder, SIGKILL);
	SHOW(status_of(holder) + status_of(next));
	SHOW(semctl(set, 0, GETPID) == next);
	if (!(next = fork())) _exit(change(set, 0, 3, SEM_UNDO) + change(set, 1, 3, SEM_UNDO) + semctl(set, 1, SETVAL, 7));
	SHOW(status_of(next) + semctl(set, 0, GETALL, values) + values[0] + 10 * values[1]);
	if (!(next = fork())) _exit(change(set, 1, 0, 0) < 0 ? errno : 0);
	while (semctl(set, 1, GETZCNT) != 1) usleep(1000);
	SHOW(semctl(set, 0, IPC_RMID));
	SHOW(status_of(next) >> 8);
	SHOW(change(set, 0, 1, 0));
}

static void *hold_both(void *mutexes) {
	pthread_mutex_lock(mutexes);
	pthread_mutex_lock((pthread_mutex_t *)mutexes + 1);
	return 0;
}

static void robust_mutexes(void) {
	pthread_mutex_t *both = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	pthread_mutexattr_t robust;
	pthread_mutexattr_init(&robust);
	SHOW(pthread_mutexattr_setrobust(&robust, PTHREAD_MUTEX_ROBUST));
	pthread_mutexattr_setpshared(&robust, PTHREAD_PROCESS_SHARED);
	enum { THREAD_ENDS, EXITS, IS_KILLED, EXECUTES };
	for (int how = THREAD_ENDS; how <= EXECUTES; how++) {
		pthread_mutex_init(both, &robust), pthread_mutex_init(both + 1, &robust);
		int held[2];
		char byte;
		pipe(held);
		pid_t child = fork();
		if (!child) {
			pthread_t thread;
			if (how == THREAD_ENDS) pthread_create(&thread, 0, hold_both, both), pthread_join(thread, 0);
			else hold_both(both);
			write(held[1], "x", 1);
			usleep(20000); // so that the parent waits
			if (how == EXITS) _exit(0);
			if (how == IS_KILLED) raise(SIGKILL);
			if (how == EXECUTES) execl("/bin/sleep", "sleep", "9999", (char *)0);
			pause();
		}
		read(held[0], &byte, 1);
		SHOW(pthread_mutex_lock(both) + 1000 * pthread_mutex_lock(both + 1));
		pthread_mutex_consistent(both);
		pthread_mutex_unlock(both), pthread_mutex_unlock(both + 1);
		SHOW(pthread_mutex_lock(both) + 1000 * pthread_mutex_lock(both + 1));
		pthread_mutex_unlock(both);
		kill(child, SIGKILL), status_of(child);
	}
}

static int next_signal(int fd) {
	struct signalfd_siginfo got = {0};
	read(fd, &got, sizeof got);
	return got.ssi_signo;
}

static void signal_descriptors(void) {
	sigset_t set;
	sigemptyset(&set), sigaddset(&set, SIGUSR1), sigaddset(&set, SIGUSR2);
	sigprocmask(SIG_BLOCK, &set, 0);
	int fd = signalfd(-1, &set, 0), began[2];
	pipe(began);
	raise(SIGUSR1);
	pid_t child = fork();
	if (!child) {
		SHOW(polled(fd));
		int epoll = epoll_create1(0);
		epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &(struct epoll_event){EPOLLIN});
		write(began[1], "x", 1);
		SHOW(epoll_wait(epoll, &(struct epoll_event){0}, 1, 5000));
		SHOW(polled(fd));
		SHOW(next_signal(fd));
		sigaddset(&set, SIGALRM), sigprocmask(SIG_BLOCK, &set, 0), signalfd(fd, &set, 0);
		alarm_soon();
		usleep(20000); // so that the parent reads first
		SHOW(next_signal(fd));
		_exit(kill(getppid(), SIGUSR2));
	}
	read(began[0], &(char){0}, 1);
	int first = next_signal(fd);
	kill(child, SIGUSR2);
	int second = next_signal(fd);
	SHOW(status_of(child) + first + 100 * second);
}

static long names_of(const char *name) {
	struct stat state;
	return lstat(name, &state) ? -1 : (long)state.st_nlink;
}

static void hard_links(void) {
	int file = open("one", O_RDWR | O_CREAT, 0644);
	SHOW(link("one", "two") + link("two", "three"));
	SHOW(link("one", "two"));
	SHOW(link(".", "here"));
	write(open("two", O_WRONLY), "shared", 7);
	puts(mmap(0, 7, PROT_READ, MAP_SHARED, file, 0));
	SHOW(mmap(0, 7, PROT_READ, MAP_SHARED_VALIDATE | MAP_SYNC, file, 0) == MAP_FAILED && errno == EOPNOTSUPP);
	SHOW(rename("one", "two") + names_of("one"));
	SHOW(unlink("one") + names_of("two"));
	char open_file[32];
	sprintf(open_file, "/proc/self/fd/%d", open("three", O_RDONLY));
	SHOW(linkat(AT_FDCWD, open_file, AT_FDCWD, "four", AT_SYMLINK_FOLLOW) + names_of("two"));
	close(open("other", O_CREAT, 0644));
	SHOW(rename("other", "two") + names_of("two") + 10 * names_of("three"));
}

static void named_pipes(void) {
	static char data[200000];
	struct stat state;
	SHOW(mkfifo("pipe", 0600));
	SHOW(mkfifo("pipe", 0600));
	SHOW(open("pipe", O_WRONLY | O_NONBLOCK));
	int reader = open("pipe", O_RDONLY | O_NONBLOCK);
	SHOW(fstat(reader, &state) + state.st_mode);
	SHOW(polled(reader) + read(reader, data, 1));
	int first = open("pipe", O_WRONLY | O_TRUNC), second = open("pipe", O_WRONLY | O_NONBLOCK);
	SHOW(read(reader, data, 1));
	SHOW(read(first, data, 1));
	SHOW(lseek(reader, 0, SEEK_SET));
	SHOW(write(first, "ab", 2) + write(second, "c", 1) + 100 * polled(reader));
	close(first);
	SHOW(read(reader, data, sizeof data) + 100 * polled(reader));
	SHOW(write(second, data, sizeof data) + polled(second));
	SHOW(write(second, data, 1));
	close(second);
	SHOW(polled(reader));
	second = open("pipe", O_WRONLY);
	close(reader);
	SHOW(write(second, data, 1));
	SHOW(polled(second) & POLLERR);
	close(second);
	int both = open("pipe", O_RDWR | O_NONBLOCK);
	SHOW(read(both, data, 1)); // the bytes went with the last descriptor
	close(both);

	sigaction(SIGALRM, &(struct sigaction){.sa_handler = count}, 0);
	alarm_soon();
	SHOW(open("pipe", O_RDONLY));
	SHOW(open("pipe", O_WRONLY | O_NONBLOCK));
	for (int writer_waits = 0; writer_waits < 2; writer_waits++) {
		pid_t child = fork();
		if (!child) usleep(writer_waits ? 0 : 20000), _exit(write(open("pipe", O_WRONLY), data, sizeof data) != sizeof data);
		usleep(writer_waits ? 20000 : 0);
		long sum = 0, got;
		for (reader = open("pipe", O_RDONLY); (got = read(reader, data, 50000)) > 0;) sum += got;
		SHOW(sum + status_of(child) + close(reader));
	}
	SHOW(system("mkfifo shell && { echo through > shell & cat shell; } > out && read word < out && test $word = through"));
}

static void sockets(void) {
	int on = 1, first = socket(AF_INET, SOCK_STREAM, 0), second = socket(AF_INET, SOCK_STREAM, 0);
	struct sockaddr_in at = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
	socklen_t length = sizeof at;
	setsockopt(first, SOL_SOCKET, SO_REUSEPORT, &on, sizeof on), setsockopt(second, SOL_SOCKET, SO_REUSEPORT, &on, sizeof on);
	bind(first, (void *)&at, length), listen(first, 5), getsockname(first, (void *)&at, &length);
	SHOW(bind(second, (void *)&at, length) + listen(second, 5));
	close(first);
	int client = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
	connect(client, (void *)&at, length);
	SHOW(poll(&(struct pollfd){second, POLLIN}, 1, 5000));
	int server = accept(second, 0, 0), pair[2];
	SHOW(poll(&(struct pollfd){client, POLLOUT}, 1, 5000));
	off_t offset = 2;
	SHOW(sendfile(client, open("script", O_RDONLY), &(off_t){-5}, 7));
	SHOW(sendfile(client, open("script", O_RDONLY), &offset, 7) + offset);

	char control[CMSG_SPACE(sizeof server)] = "", text[8] = "";
	struct msghdr message = {.msg_iov = &(struct iovec){text, 1}, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control};
	*CMSG_FIRSTHDR(&message) = (struct cmsghdr){.cmsg_len = CMSG_LEN(sizeof server), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
	memcpy(CMSG_DATA(CMSG_FIRSTHDR(&message)), &server, sizeof server);
	socketpair(AF_UNIX, SOCK_STREAM, 0, pair);
	SHOW(sendmsg(pair[0], &message, 0) + sendmsg(pair[0], &message, 0));
	message.msg_iov->iov_len = sizeof text;
	close(server);
	memset(control, 0, sizeof control);
	SHOW(recvmsg(pair[1], &message, 0));
	memcpy(&server, CMSG_DATA(CMSG_FIRSTHDR(&message)), sizeof server);
	SHOW(recv(server, text, 7, MSG_WAITALL));
	puts(text);

	close(second);
	client = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
	connect(client, (void *)&at, length);
	poll(&(struct pollfd){client, POLLOUT}, 1, 5000);
	SHOW(polled(client));
	SHOW(getsockopt(client, SOL_SOCKET, SO_ERROR, &on, &length) + on);
}

static void users(void) {
	struct stat state;
	umask(027);
	SHOW(fstat(open("masked", O_CREAT, 0777), &state) + state.st_mode);
	SHOW(state.st_uid == getuid());
	close(open("secret", O_CREAT, 0));
	pid_t child = fork();
	if (!child) {
		chmod(".", 0555);
		if (getuid() == 0) setuid(65534);
		SHOW(open("secret", O_RDONLY));
		SHOW(mkdir("folder", 0755));
		SHOW(unlink("secret"));
		SHOW(chown("secret", 0, 0));
		SHOW(setuid(0));
		_exit(0);
	}
	SHOW(status_of(child));
	chmod(".", 0755);
}

static void folders(void) {
	mkdir("closed", 0700), mkdir("closed/inner", 0700), close(open("closed/file", O_CREAT, 0644)), symlink("closed/file", "into");
	close(open("fixed", O_CREAT, 0444));
	int inner = open("closed/inner", O_RDONLY), listener = socket(AF_UNIX, SOCK_STREAM, 0), was = umask(0);
	struct sockaddr_un at = {AF_UNIX, "socket"};
	bind(listener, (void *)&at, sizeof at), listen(listener, 1);
	umask(was), chmod("closed/inner", 0755), chmod("closed", 0666);
	pid_t child = fork();
	if (!child) {
		if (getuid() == 0) setuid(65534);
		SHOW(open("closed/file", O_RDONLY));
		SHOW(open("closed/missing", O_RDONLY));
		SHOW(open("into", O_RDONLY));
		SHOW(access("closed/..", F_OK));
		SHOW(mkdir("closed/new", 0700));
		SHOW(chdir("closed"));
		SHOW(open("closed", O_RDONLY) > 0);
		SHOW(faccessat(inner, ".", R_OK, 0));
		SHOW(truncate("fixed", 0));
		int client = socket(AF_UNIX, SOCK_STREAM, 0);
		struct ucred peer;
		SHOW(connect(client, (void *)&at, sizeof at));
		SHOW(getsockopt(client, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof peer}) + (peer.pid == getppid()));
		_exit(0);
	}
	SHOW(status_of(child));
	struct ucred peer;
	getsockopt(accept(listener, 0, 0), SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof peer});
	SHOW(peer.pid == child && peer.uid == (getuid() ? getuid() : 65534));
	chmod("closed", 0700);
}

static int option_of(int fd, int level, int name) {
	int value = -1;
	getsockopt(fd, level, name, &value, &(socklen_t){sizeof value});
	return value;
}

static void keep_alive(void) {
	int fd = socket(AF_INET, SOCK_STREAM, 0), options[] = {TCP_KEEPIDLE, TCP_KEEPINTVL, TCP_KEEPCNT, TCP_USER_TIMEOUT};
	SHOW(option_of(fd, SOL_SOCKET, SO_KEEPALIVE));
	SHOW(setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &(int){1}, 4) + option_of(fd, SOL_SOCKET, SO_KEEPALIVE));
	for (int i = 0; i < 4; i++) {
		SHOW(setsockopt(fd, IPPROTO_TCP, options[i], &(int){5 + i}, 4) + option_of(fd, IPPROTO_TCP, options[i]));
		SHOW(setsockopt(fd, IPPROTO_TCP, options[i], &(int){-1}, 4));
	}
}

enum { WAIT = 0, WAKE = 1, COMPARE_REQUEUE = 4 };

static void *wait_at(void *word) { return (void *)syscall(SYS_futex, word, WAIT, 0, 0); }

static void futexes(void) {
	static int first, second;
	SHOW(syscall(SYS_futex, &first, WAIT, 1, 0));
	SHOW(syscall(SYS_futex, &first, WAIT, 0, &(struct timespec){0, 1000}));
	SHOW(syscall(SYS_futex, &first, COMPARE_REQUEUE, 0, 1, &second, 1));
	pthread_t waiter;
	pthread_create(&waiter, 0, wait_at, &first);
	while (!syscall(SYS_futex, &first, COMPARE_REQUEUE, 0, 1, &second, 0)) usleep(1000);
	SHOW(syscall(SYS_futex, &first, WAKE, 1));
	SHOW(syscall(SYS_futex, &second, WAKE, 1));
	pthread_join(waiter, 0);
}

static void waiting_with_signals(void) {
	sigset_t none, set;
	sigemptyset(&none), sigemptyset(&set), sigaddset(&set, SIGUSR1); // it is blocked, and has a handler
	raise(SIGUSR1);
	SHOW(ppoll(0, 0, 0, &none));
	raise(SIGUSR1);
	SHOW(pselect(0, 0, 0, 0, 0, &none));
	raise(SIGUSR1);
	SHOW(epoll_pwait(epoll_create1(0), &(struct epoll_event){0}, 1, -1, &none));
	siginfo_t info;
	struct signalfd_siginfo got;
	SHOW(sigqueue(getpid(), SIGUSR1, (union sigval){7}) + sigwaitinfo(&set, &info));
	SHOW(info.si_value.sival_int + 100 * info.si_code);
	SHOW(sigqueue(getpid(), SIGUSR1, (union sigval){8}) + read(signalfd(-1, &set, 0), &got, sizeof got));
	SHOW(got.ssi_int);

	uint64_t value;
	int event = eventfd(2, EFD_SEMAPHORE | EFD_NONBLOCK), timer = timerfd_create(CLOCK_MONOTONIC, 0);
	for (int i = 0; i < 3; i++) SHOW(read(event, &value, 8) < 0 ? -1 : (long)value);
	timerfd_settime(timer, 0, &(struct itimerspec){{0, 1000000}, {0, 1000000}}, 0);
	usleep(10000);
	SHOW((read(timer, &value, 8), value >= 9));
	close(timer);
}

static void names(void) {
	struct addrinfo *found;
	char host[64] = "";
	SHOW(getaddrinfo("localhost", "80", &(struct addrinfo){.ai_family = AF_INET, .ai_socktype = SOCK_STREAM}, &found));
	SHOW(getnameinfo(found->ai_addr, found->ai_addrlen, host, sizeof host, 0, 0, NI_NUMERICHOST));
	puts(host);
	puts(getpwuid(0)->pw_name);
}

// field_of returns the number after a name in /proc/N/status.
static long field_of(pid_t process, const char *name) {
	char text[8192] = "";
	sprintf(text, "/proc/%d/status", process);
	int fd = open(text, O_RDONLY);
	if (read(fd, text, sizeof text - 1) < 0) return -1;
	close(fd);
	return atol(strstr(text, name) + strlen(name));
}

static int lists(const char *folder, long number) {
	int found = 0;
	DIR *all = opendir(folder);
	for (struct dirent *one; (one = readdir(all));) found += atol(one->d_name) == number;
	return closedir(all), found;
}

static void *look_at_threads(void *unused) {
	SHOW(field_of(getpid(), "\nThreads:"));
	SHOW(lists("/proc/self/task", syscall(SYS_gettid)) + lists("/proc/self/task", getpid()));
	return unused;
}

static void proc(void) {
	pid_t child = fork();
	if (!child) {
		pthread_t second;
		pthread_create(&second, 0, look_at_threads, 0), pthread_join(second, 0);
		int parent, group;
		fscanf(fopen("/proc/self/stat", "r"), "%*d %*s %*c %d %d", &parent, &group);
		SHOW(parent == getppid() && group == getpgrp());
		_exit(0);
	}
	status_of(child);
	if (!(child = fork())) pause();
	SHOW(field_of(child, "\nPPid:") == getpid());
	SHOW(field_of(child, "\nUid:") == getuid());
	SHOW(lists("/proc", child));
	kill(child, SIGKILL), status_of(child);
	SHOW(lists("/proc", child));
	char name[4096] = "";
	readlink("/proc/self/exe", name, sizeof name - 1);
	SHOW(strstr(name, "conformance") != 0);
	SHOW(lists("/proc/self/fd", 50));
	SHOW(sysconf(_SC_NPROCESSORS_ONLN) > 0 && sysconf(_SC_PHYS_PAGES) > 0);
}

int main(int count, char **args) {
	setvbuf(stdout, 0, _IOLBF, 0);
	if (count > 1) {
		printf("%s %s %s %d %d\n", args[0], args[1], getenv("WORD"), fcntl(50, F_GETFD), fcntl(51, F_GETFD));
		return 5;
	}
	threads();
	processes(args[0]);
	signals();
	waiting();
	memory();
	semaphores();
	robust_mutexes();
	signal_descriptors();
	hard_links();
	named_pipes();
	sockets();
	keep_alive();
	futexes();
	waiting_with_signals();
	names();
	proc();
	users();
	folders();
	puts("done");
}
