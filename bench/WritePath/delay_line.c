/* delay_line DEVICE MICROSECONDS: each packet that is routed to a TUN device comes back from it after that time.
 * It does the work of netem, which not every kernel has. */
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

enum { CAPACITY = 1024, MTU = 9000, SECOND_NS = 1000000000 };

static struct packet {
    int64_t due_ns;
    ssize_t length;
    char bytes[MTU];
} ring[CAPACITY];

static int64_t now_ns(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * SECOND_NS + now.tv_nsec;
}

int main(int count, char **arguments) {
    if (count != 3) errx(2, "usage: delay_line DEVICE MICROSECONDS");
    int64_t delay_ns = atol(arguments[2]) * 1000;
    struct ifreq request = {.ifr_flags = IFF_TUN | IFF_NO_PI};
    strncpy(request.ifr_name, arguments[1], IFNAMSIZ - 1);
    int device = open("/dev/net/tun", O_RDWR | O_NONBLOCK);
    if (device < 0 || ioctl(device, TUNSETIFF, &request) < 0) err(1, "%s", arguments[1]);
    prctl(PR_SET_TIMERSLACK, 1);

    for (uint64_t taken = 0, returned = 0;;) {
        for (; taken - returned < CAPACITY; taken++) {
            struct packet *next = &ring[taken % CAPACITY];
            if ((next->length = read(device, next->bytes, MTU)) < 0) break;
            next->due_ns = now_ns() + delay_ns;
        }

        int64_t wait_ns = 0;
        for (; returned < taken; returned++) {
            struct packet *oldest = &ring[returned % CAPACITY];
            if ((wait_ns = oldest->due_ns - now_ns()) > 0) break;
            if (write(device, oldest->bytes, oldest->length) < 0) err(1, "write");
        }

        struct pollfd input = {.fd = device, .events = taken - returned < CAPACITY ? POLLIN : 0};
        struct timespec timeout = {wait_ns / SECOND_NS, wait_ns % SECOND_NS};
        ppoll(&input, 1, returned < taken ? &timeout : NULL, NULL);
    }
}
