// Prints what calls on files do. The test runs it on real Linux and in the simulator, in an empty folder, and compares.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>
#include <utime.h>

#define SHOW(call) show(#call, (long)(call))
#define PAGE 4096
#define RW (PROT_READ | PROT_WRITE)

static void show(const char *call, long result) {
	printf("%s = %ld %s\n", call, result, result == -1 ? strerror(errno) : "");
}

static int make(const char *name) { return open(name, O_RDWR | O_CREAT, 0644); }

static struct stat stat_of(int fd) {
	struct stat s = {0};
	fstat(fd, &s);
	return s;
}

// TIMES prints which times of a file a call changes. It first waits for the next tick of Linux's coarse clock.
#define DIFFERS(field) (memcmp(&before.field, &after.field, sizeof before.field) != 0)
#define TIMES(fd, call) do { \
	struct stat before = stat_of(fd); \
	usleep(25000); \
	SHOW(call); \
	struct stat after = stat_of(fd); \
	printf("atime %d, mtime %d, ctime %d\n", DIFFERS(st_atim), DIFFERS(st_mtim), DIFFERS(st_ctim)); \
} while (0)

static void show_times(int fd) {
	struct stat s = stat_of(fd);
	printf("%ld.%ld %ld.%ld\n", s.st_atim.tv_sec, s.st_atim.tv_nsec, s.st_mtim.tv_sec, s.st_mtim.tv_nsec);
}

static void file_times(void) {
	int fd = make("t"), dir = open(".", O_RDONLY), memory = memfd_create("t", 0);
	struct timespec both[] = {{1, 2}, {3, 4}}, first[] = {{5, 6}, {0, UTIME_OMIT}}, invalid[] = {{0, -5}, {0, 0}};
	struct timespec neither[] = {{0, UTIME_OMIT}, {0, UTIME_OMIT}}, second[] = {{0, UTIME_OMIT}, {0, UTIME_NOW}};
	struct timeval old[] = {{7, 8}, {9, 10}};
	struct utimbuf oldest = {0, 12};
	TIMES(fd, write(fd, "abc", 3));
	TIMES(fd, write(fd, "", 0));
	TIMES(fd, ftruncate(fd, 2));
	TIMES(fd, fchmod(fd, 0600));
	TIMES(fd, fchown(fd, getuid(), -1));
	TIMES(fd, link("t", "u"));
	TIMES(fd, rename("u", "v"));
	TIMES(fd, unlink("v"));
	TIMES(fd, fsync(fd));
	TIMES(fd, futimens(fd, 0));
	TIMES(fd, futimens(fd, neither));
	TIMES(fd, futimens(fd, invalid));
	TIMES(fd, futimens(fd, second));
	TIMES(fd, futimens(fd, both));
	TIMES(fd, futimens(fd, first));
	show_times(fd);
	SHOW(syscall(SYS_utimes, "t", old));
	show_times(fd);
	SHOW(syscall(SYS_utime, "t", &oldest));
	show_times(fd);
	SHOW(syscall(SYS_futimesat, dir, "t", old));
	show_times(fd);
	struct statvfs system;
	fstatvfs(fd, &system);
	char byte;
	pread(fd, &byte, 1, 0);
	SHOW(stat_of(fd).st_atime > 7 || system.f_flag & ST_NOATIME);
	TIMES(dir, close(make("u")));
	TIMES(fd, rename("u", "t"));
	TIMES(dir, unlink("t"));
	TIMES(fd, fchmod(fd, 0400));
	TIMES(memory, write(memory, "abc", 3));
	TIMES(memory, fchmod(memory, 0400));
	SHOW(stat_of(memory).st_nlink);
}

static int watcher;

#define EVENTS(call) do { call; show_events(#call); } while (0)

static void show_events(const char *call) {
	_Alignas(struct inotify_event) char all[4096];
	int queued = -1;
	unsigned cookie = 0;
	ioctl(watcher, FIONREAD, &queued);
	printf("%s, %d bytes:", call, queued);
	for (long at = 0, end = read(watcher, all, sizeof all); at < end;) {
		struct inotify_event *e = (void *)(all + at);
		printf(" [%d %x %s%s]", e->wd, e->mask, e->len ? e->name : "", cookie && e->cookie == cookie ? " paired" : "");
		cookie = e->cookie;
		at += sizeof *e + e->len;
	}
	puts("");
}

static void watches(void) {
	int fd;
	char small[8];
	watcher = inotify_init1(IN_NONBLOCK);
	mkdir("w", 0755);
	SHOW(inotify_init1(1));
	SHOW(inotify_add_watch(watcher, "missing", IN_OPEN));
	SHOW(inotify_add_watch(watcher, "w", 0));
	SHOW(inotify_add_watch(1, "w", IN_OPEN));
	SHOW(inotify_add_watch(watcher, "w", IN_CREATE));
	SHOW(inotify_add_watch(watcher, "w/.", (IN_ALL_EVENTS & ~IN_CREATE) | IN_MASK_ADD));
	SHOW(inotify_add_watch(watcher, "w", IN_OPEN | IN_MASK_CREATE));
	SHOW(read(watcher, small, sizeof small));
	EVENTS(fd = make("w/f"));
	EVENTS(write(fd, "a", 1); write(fd, "b", 1); SHOW(read(watcher, small, sizeof small)));
	SHOW(inotify_add_watch(watcher, "w/f", IN_OPEN | IN_ONLYDIR));
	SHOW(inotify_add_watch(watcher, "w/f", IN_ALL_EVENTS));
	EVENTS(pread(fd, small, 1, 0));
	EVENTS(ftruncate(fd, 1));
	EVENTS(truncate("w/f", 0));
	EVENTS(fallocate(fd, 0, 0, 9));
	EVENTS(fchmod(fd, 0600));
	EVENTS(futimens(fd, 0));
	EVENTS(close(dup(fd)));
	EVENTS(rename("w/f", "w/sixteen-letters.."));
	EVENTS(close(fd));
	EVENTS(link("w/sixteen-letters..", "w/f"));
	EVENTS(close(open("w/f", O_RDONLY)));
	EVENTS(unlink("w/sixteen-letters.."));
	EVENTS(close(make("new")); rename("new", "w/f"));
	SHOW(inotify_add_watch(watcher, "w/f", IN_DELETE_SELF));
	EVENTS(fd = make("w/f"); unlink("w/f"));
	EVENTS(close(fd));
	EVENTS(symlink("x", "w/l"); mkfifo("w/p", 0600); unlink("w/l"); unlink("w/p"));
	EVENTS(mkdir("w/d", 0755); close(make("w/d/deep")); rename("w/d", "d"));
	EVENTS(inotify_add_watch(watcher, "d", IN_ATTRIB | IN_ONESHOT); chmod("d", 0700); chmod("d/deep", 0700));
	EVENTS(inotify_rm_watch(watcher, inotify_add_watch(watcher, "d", IN_OPEN)));
	SHOW(inotify_rm_watch(watcher, 99));
	EVENTS(rmdir("w"));

	watcher = inotify_init();
	inotify_add_watch(watcher, "d", IN_CREATE);
	if (!fork()) {
		usleep(10000);
		make("d/first");
		usleep(10000);
		_exit(make("d/second") < 0);
	}
	char event[32];
	SHOW(read(watcher, event, sizeof event));
	struct pollfd wanted = {watcher, POLLIN};
	SHOW(poll(&wanted, 1, -1));
	EVENTS(wait(0));
}

static char byte_at(int fd, off_t offset) {
	char byte = -1;
	pread(fd, &byte, 1, offset);
	return byte;
}

// reserved_addresses maps files into memory that was reserved with the given flags.
static void reserved_addresses(const char *program, int reservation) {
	int fd = make("m"), installed = open(program, O_RDONLY);
	unlink("m");
	ftruncate(fd, 4 * PAGE);
	pwrite(fd, "a", 1, PAGE);
	char *at = mmap(0, 16 * PAGE, PROT_NONE, reservation | MAP_ANONYMOUS, -1, 0);
	SHOW(mmap(at, PAGE, RW, MAP_SHARED | MAP_FIXED_NOREPLACE, fd, 0));
	SHOW(mmap(at, PAGE, RW, MAP_PRIVATE | MAP_FIXED, fd, PAGE) == at);
	SHOW(at[0]++);
	SHOW(byte_at(fd, PAGE));

	// A ring buffer has the same pages twice.
	SHOW(mmap(at, 4 * PAGE, PROT_READ, MAP_SHARED | MAP_FIXED, fd, 0) == at);
	SHOW(mmap(at + 4 * PAGE, 4 * PAGE, PROT_READ, MAP_SHARED | MAP_FIXED, fd, 0) == at + 4 * PAGE);
	SHOW(mprotect(at, 8 * PAGE, RW));
	at[PAGE] = 'c';
	SHOW(at[5 * PAGE]);
	SHOW(msync(at, 8 * PAGE, MS_SYNC));
	SHOW(byte_at(fd, PAGE));
	sem_init((sem_t *)at, 1, 0);
	if (!fork()) {
		usleep(10000);
		_exit(sem_post((sem_t *)(at + 4 * PAGE)));
	}
	SHOW(sem_wait((sem_t *)at));
	wait(0);

	SHOW(mmap(at + PAGE, PAGE, RW, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0) == at + PAGE);
	SHOW(at[PAGE]++);
	SHOW(byte_at(fd, PAGE));
	SHOW(mmap(at, PAGE, PROT_READ, MAP_PRIVATE | MAP_FIXED, installed, 0) == at);
	SHOW(at[1]);
	at[2 * PAGE] = 'd';
	SHOW(munmap(at, 16 * PAGE));
	SHOW(msync(at + 2 * PAGE, PAGE, MS_SYNC));
	SHOW(byte_at(fd, 2 * PAGE));

	SHOW(mmap(at, PAGE, RW, MAP_SHARED | MAP_FIXED_NOREPLACE, fd, PAGE) == at);
	SHOW(mmap(at + PAGE, PAGE, RW, MAP_SHARED, fd, 0) == at + PAGE);
	int segment = shmget(IPC_PRIVATE, PAGE, 0600);
	SHOW(shmat(segment, at, 0));
	SHOW(shmat(segment, at + 2 * PAGE, 0) == at + 2 * PAGE);
	shmctl(segment, IPC_RMID, 0);
	SHOW(mmap(0, PAGE, RW, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) == at);
	char *grown = mremap(at, PAGE, 2 * PAGE, MREMAP_MAYMOVE);
	SHOW(grown[PAGE]);
	char *zeros = mmap(0, PAGE, RW, reservation, open("/dev/zero", O_RDWR), 0);
	SHOW(zeros[0]++);
}

// reopen opens a file that has no name, as dlopen does for a library in memory.
static void reopen(int fd) {
	char link[32];
	sprintf(link, "/proc/self/fd/%d", fd);
	write(fd, "x", 1);
	int again = open(link, O_RDONLY);
	close(fd);
	SHOW(lseek(again, 0, SEEK_CUR));
	SHOW(byte_at(again, 0));
}

// overflow causes more events than the queue holds.
static void overflow(void) {
	int fd = make("o"), count = 0;
	watcher = inotify_init1(IN_NONBLOCK);
	inotify_add_watch(watcher, "o", IN_ATTRIB);
	inotify_add_watch(watcher, ".", IN_ATTRIB);
	for (int i = 0; i < 8200; i++) fchmod(fd, 0600);
	static struct inotify_event all[30000];
	long end = read(watcher, all, sizeof all) / sizeof *all;
	for (long i = 0; i < end; i += 1 + all[i].len / sizeof *all) count++;
	printf("%d events, the last is %d %x\n", count, all[end - 1].wd, all[end - 1].mask);
}

int main(int count, char **args) {
	setvbuf(stdout, 0, _IOLBF, 0);
	if (count == 2) {
		overflow();
		return 0;
	}
	if (count == 3) { // a folder to watch, and a command
		watcher = inotify_init1(IN_NONBLOCK);
		inotify_add_watch(watcher, args[1], IN_CREATE | IN_MODIFY | IN_DELETE);
		EVENTS(system(args[2]));
		return 0;
	}
	file_times();
	watches();
	reserved_addresses(args[0], MAP_PRIVATE);
	reserved_addresses(args[0], MAP_SHARED);
	int removed = make("r");
	unlink("r");
	reopen(removed);
	reopen(memfd_create("r", 0));
	puts("done");
}
