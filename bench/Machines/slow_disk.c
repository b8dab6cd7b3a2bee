/* With LD_PRELOAD, each sync of a process takes 1 ms longer, as on a cloud's disk.
 * SLOW_DISK can name a file with a struct disk, which a benchmark changes while the process runs. */
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

struct disk {
    int64_t sync_us;
    int64_t write_us_per_mb;
    /* On the monotonic clock. A sync that begins within the stall waits for its end. */
    int64_t stall_start_us, stall_end_us;
    int64_t stalls_writes;
};

static const struct disk cloud_disk = {.sync_us = 1000};
static const volatile struct disk *disk = &cloud_disk;

__attribute__((constructor)) static void map_settings(void) {
    const char *path = getenv("SLOW_DISK");
    if (!path) return;
    int file = open(path, O_RDONLY);
    disk = mmap(NULL, sizeof *disk, PROT_READ, MAP_SHARED, file, 0);
    if (disk == MAP_FAILED) abort();
    close(file);
}

static int64_t rest_of_stall_us(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    int64_t now_us = now.tv_sec * 1000000 + now.tv_nsec / 1000, end_us = disk->stall_end_us;
    return now_us >= disk->stall_start_us && now_us < end_us ? end_us - now_us : 0;
}

static void delay_sync(void) {
    int64_t delay_us = disk->sync_us + rest_of_stall_us();
    if (delay_us > 0) usleep(delay_us);
}

static void delay_write(int file, size_t length) {
    int64_t delay_us = (length * disk->write_us_per_mb >> 20) + (disk->stalls_writes ? rest_of_stall_us() : 0);
    struct stat status;
    if (delay_us > 0 && fstat(file, &status) == 0 && S_ISREG(status.st_mode)) usleep(delay_us);
}

int fsync(int file) {
    delay_sync();
    return syscall(SYS_fsync, file);
}

int fdatasync(int file) {
    delay_sync();
    return syscall(SYS_fdatasync, file);
}

ssize_t write(int file, const void *bytes, size_t length) {
    delay_write(file, length);
    return syscall(SYS_write, file, bytes, length);
}

ssize_t pwrite(int file, const void *bytes, size_t length, off_t offset) {
    delay_write(file, length);
    return syscall(SYS_pwrite64, file, bytes, length, offset);
}

ssize_t pwrite64(int file, const void *bytes, size_t length, off_t offset) __attribute__((alias("pwrite")));

ssize_t pwritev(int file, const struct iovec *parts, int count, off_t offset) {
    size_t length = 0;
    for (int i = 0; i < count; i++) length += parts[i].iov_len;
    delay_write(file, length);
    return syscall(SYS_pwritev, file, parts, count, offset, 0);
}
