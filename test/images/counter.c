// counter increments a key of Redis, and fails if an answer is not greater than the one before.
#include <netdb.h>
#include <signal.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

// increment returns the new value, or 0 if there is no answer.
static long increment(const struct addrinfo *server) {
  struct timeval patience = {.tv_sec = 1};
  char answer[64] = "";
  long value = 0;
  int fd = socket(server->ai_family, SOCK_STREAM, 0);
  setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  if (connect(fd, server->ai_addr, server->ai_addrlen) == 0 && write(fd, "INCR n\r\n", 8) == 8) {
    for (int n = 0; n < 63 && read(fd, answer + n, 1) == 1; n++) {
      if (answer[n] == '\n') {
        sscanf(answer, ":%ld", &value);
        break;
      }
    }
  }
  close(fd);
  return value;
}

int main(int argc, char **argv) {
  struct addrinfo *server;
  if (argc != 3 || getaddrinfo(argv[1], argv[2], NULL, &server) != 0) {
    fputs("give a host that exists, and a port\n", stderr);
    return 2;
  }
  signal(SIGPIPE, SIG_IGN);
  for (long last = 0; last < 300; usleep(30000)) {
    long value = increment(server);
    if (value != 0 && value <= last) {
      fprintf(stderr, "the counter went from %ld to %ld\n", last, value);
      return 1;
    }
    last = value != 0 ? value : last;
  }
  return 0;
}
