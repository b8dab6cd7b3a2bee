/* With LD_PRELOAD, each sync of a process takes 1 ms longer, as on a cloud's disk. */
#include <sys/syscall.h>
#include <unistd.h>

int fsync(int file) { usleep(1000); return syscall(SYS_fsync, file); }

int fdatasync(int file) { usleep(1000); return syscall(SYS_fdatasync, file); }
