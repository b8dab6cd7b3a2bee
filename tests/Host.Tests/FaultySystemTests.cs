using System;
using System.Globalization;
using System.IO;
using Hexad.Processes;
using Xunit;

namespace Hexad.Host.Tests;

/// <summary>The real program on both hosts, with a preloaded library that lets syncs fail and plays a suspend.</summary>
public sealed class FaultySystemTests : IDisposable
{
    // Each fault holds while a file of its name exists in the directory FAULTS.
    private const string Source = """
        #define _GNU_SOURCE
        #include <dlfcn.h>
        #include <errno.h>
        #include <string.h>
        #include <sys/stat.h>
        #include <sys/syscall.h>
        #include <time.h>
        #include <unistd.h>

        /* The runtime looks its imports up in the C library itself, past what is preloaded. */
        void *dlopen(const char *name, int flags)
        {
            void *(*next)(const char *, int) = dlsym(RTLD_NEXT, "dlopen");
            return next(name && strcmp(name, "libc.so.6") == 0 ? FAULTS "/faults.so" : name, flags);
        }

        int fsync(int fd)
        {
            struct stat about;
            int isFolder = fstat(fd, &about) == 0 && S_ISDIR(about.st_mode);
            if (access(isFolder ? FAULTS "/folders" : FAULTS "/files", F_OK) != 0) return 0;
            errno = access(FAULTS "/stale", F_OK) == 0 ? ESTALE : EIO;
            return -1;
        }

        int fdatasync(int fd) { return fsync(fd); }

        int clock_gettime(clockid_t clock, struct timespec *time)
        {
            int result = syscall(SYS_clock_gettime, clock, time);
            if (clock == CLOCK_BOOTTIME && access(FAULTS "/suspend", F_OK) == 0) time->tv_sec += 3600;
            return result;
        }
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("hexad-faulty-").FullName;
    private ServerProcess? _server;

    private string Library => Path.Combine(_folder, "faults.so");

    private string LogFolder => Path.Combine(_folder, "data", "appendonlydir");

    public void Dispose()
    {
        _server?.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData("native")]
    [InlineData("portable")]
    public void A_failed_sync_is_not_acknowledged_and_the_next_process_writes_new_files(string host)
    {
        ServerProcess server = Start(host, "--appendonly", "yes", "--appendfsync", "always");
        Assert.Equal("OK", server.Ask("SET", "a", "1"));
        string spoiled = Assert.Single(Directory.GetFiles(LogFolder, "*.incr.aof"));
        SetFault("files", true);
        Assert.NotEqual("OK", server.Ask("SET", "b", "1"));
        server.Kill();
        SetFault("files", false);
        server.Start();
        Patience.Until(() => server.Ask("SET", "c", "1") == "OK", "the node accepts writes", explanation: () => server.Log);
        Patience.Until(() => !File.Exists(spoiled), "the increment is deleted", explanation: () => server.Log);
        Assert.Empty(Directory.GetFiles(LogFolder, "*.unsynced"));
        server.Kill();
        server.Start();
        server.AwaitAnswer();
        Assert.Equal(["1", "1", "0"], [server.Ask("GET", "a"), server.Ask("GET", "c"), server.Field("aof_rewrites", "INFO")]);
    }

    [Theory]
    [InlineData("native")]
    [InlineData("portable")]
    public void A_snapshot_fails_with_any_of_its_syncs_and_the_clock_counts_a_suspend(string host)
    {
        ServerProcess server = Start(host, "--stop-writes-on-bgsave-error", "no");
        foreach (string fault in (string[])["files", "folders"])
        {
            SetFault(fault, true);
            Assert.StartsWith("ERR", server.Ask("SAVE"), StringComparison.Ordinal);
            SetFault(fault, false);
            Assert.Equal("OK", server.Ask("SAVE"));
        }

        SetFault("suspend", true);
        Assert.InRange(long.Parse(server.Field("uptime_in_seconds", "INFO"), CultureInfo.InvariantCulture), 3600, long.MaxValue);
    }

    [Fact]
    public void A_sync_that_fails_at_the_start_refuses_writes_until_there_are_new_files()
    {
        ServerProcess server = Start("native", "--appendonly", "yes", "--appendfsync", "always");
        Assert.Equal("OK", server.Ask("SET", "a", "1"));
        string spoiled = Assert.Single(Directory.GetFiles(LogFolder, "*.incr.aof"));
        server.Kill();
        SetFault("files", true);
        server.Start();
        Patience.Until(() => server.Ask("GET", "a") == "1", "the node has loaded its data", explanation: () => server.Log);
        Assert.StartsWith("MISCONF", server.Ask("SET", "b", "1"), StringComparison.Ordinal);
        SetFault("files", false);
        server.Ask("BGREWRITEAOF");
        Patience.Until(() => !File.Exists(spoiled), "the increment is deleted", explanation: () => server.Log);
        Assert.Equal("OK", server.Ask("SET", "b", "1"));
    }

    [Theory]
    [InlineData(false, "Input/output error")]
    [InlineData(true, "Stale file handle")]
    public void A_snapshot_that_cannot_be_synced_replaces_no_backup(bool isStale, string error)
    {
        SetFault("stale", isStale);
        ServerProcess server = Start("native", "--repl-diskless-sync-delay", "0");
        string backup = Path.Combine(_folder, "backup.rdb");
        File.WriteAllText(backup, "earlier");
        SetFault("files", true);
        Outcome outcome = Shell.Run("env", [$"LD_PRELOAD={Library}", SourceTree.Hexad, "cli", "-p", $"{server.Port}", "--rdb", backup]);
        Assert.Contains(error, outcome.Error);
        Assert.Equal((1, "earlier"), (outcome.Code, File.ReadAllText(backup)));
    }

    private ServerProcess Start(string host, params string[] options)
    {
        Assert.SkipUnless(File.Exists("/usr/bin/gcc"), "There is no C compiler (Debian: apt-get install gcc)");
        Outcome built = Shell.Run("/usr/bin/gcc", ["-shared", "-fPIC", $"-DFAULTS=\"{_folder}\"", "-o", Library, "-x", "c", "-"], Source);
        Assert.True(built.Code == 0, built.ToString());
        string[] program = ["env", $"LD_PRELOAD={Library}", $"HEXAD_HOST={host}", SourceTree.Hexad, "server"];
        _server = ServerProcess.At(program, Path.Combine(_folder, "data"), "127.0.0.1", FreePorts.Take(), options);
        _server.Start();
        _server.AwaitAnswer();
        return _server;
    }

    private void SetFault(string name, bool holds)
    {
        if (holds) File.WriteAllText(Path.Combine(_folder, name), "");
        else File.Delete(Path.Combine(_folder, name));
    }
}
