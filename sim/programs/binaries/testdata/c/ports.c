// Like the image of a database, this listens privately before it opens its port.
#include <netinet/in.h>
#include <unistd.h>

static int listen_at(in_addr_t ip, int port) {
	struct sockaddr_in at = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(ip)}};
	int fd = socket(AF_INET, SOCK_STREAM, 0);
	if (bind(fd, (struct sockaddr *)&at, sizeof at) || listen(fd, 1)) _exit(1);
	return fd;
}

int main(void) {
	int private = listen_at(INADDR_LOOPBACK, 5432);
	sleep(2);
	listen_at(INADDR_ANY, 9999);
	sleep(2);
	close(private);
	listen_at(INADDR_ANY, 5432);
	pause();
}
