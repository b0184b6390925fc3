// Prints the lowest address of each name, how many it has, and the name of that address.
#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>

int main(int argc, char **argv) {
	for (int i = 1; i < argc; i++) {
		struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *all;
		int err = getaddrinfo(argv[i], NULL, &hints, &all);
		if (err != 0) {
			puts(err == EAI_AGAIN ? "again" : err == EAI_NONAME ? "unknown" : gai_strerror(err));
			continue;
		}
		int count = 0;
		struct sockaddr_in *lowest = (struct sockaddr_in *)all->ai_addr;
		for (struct addrinfo *a = all; a != NULL; a = a->ai_next, count++) {
			struct sockaddr_in *one = (struct sockaddr_in *)a->ai_addr;
			if (ntohl(one->sin_addr.s_addr) < ntohl(lowest->sin_addr.s_addr)) lowest = one;
		}
		char name[256] = "";
		getnameinfo((struct sockaddr *)lowest, sizeof *lowest, name, sizeof name, NULL, 0, NI_NAMEREQD);
		printf("%s %d %s\n", inet_ntoa(lowest->sin_addr), count, name);
	}
}
